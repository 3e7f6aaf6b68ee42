#pragma once

#include "election/name_claims.h"
#include "mastership/election_loop.h"
#include "node/driver_rollout.h"
#include "node/own_machine.h"
#include "serving/control_server.h"

#include <QObject>

#include <deque>

namespace clustd::node {

/// Obtains the master's approval for a membership command (J4: one command at a time). While this
/// machine is master, it also makes those decisions.
///
/// Thread: the cluster thread.
/// Errors: `refused` is final. `busy` and `no-master` mean that no decision came in time.
/// `unsupported` means that there is no quorum election, or that the master runs an earlier
/// release.
class Approvals
{
public:
    /// All arguments must outlive this object. The constructor does not use @p control.
    Approvals(const OwnMachine &self, const DriverRollout &rollout,
        mastership::ElectionLoop &election, serving::ControlServer &control);

    /// Asks the master, and asks again while it cannot decide or an election is likely under way.
    void obtain(const serving::ApprovalRequest &request, const serving::Reply &reply);
    /// Asks the master once.
    void askOnce(const serving::ApprovalRequest &request, const serving::Reply &reply);
    /// Approves or refuses @p request. Fails with `no-master` unless this machine is master.
    void decide(const serving::ApprovalRequest &request, const serving::Reply &reply);

    /// Returns why this machine's configuration forbids a host with @p addresses to take @p name,
    /// or an empty string (J3: a replacement is a new machine).
    [[nodiscard]] QString nameRefusal(const QString &name, const QStringList &addresses) const;
    /// Whether this machine's configuration has an entry for @p name.
    [[nodiscard]] bool isListed(const QString &name) const { return !hostOf(name).isEmpty(); }

private:
    void obtainUntil(
        const serving::ApprovalRequest &request, const serving::Reply &reply, Instant deadline);
    [[nodiscard]] bool expectsMaster() const;
    [[nodiscard]] QString roleRefusal(const QString &name, election::MachineRole role) const;
    void decideJoin(const serving::ApprovalRequest &request, const serving::Reply &reply);
    void replyWithDecision(const election::Approval &approval);
    [[nodiscard]] QString hostOf(const QString &name) const;

    const OwnMachine &m_self;
    const DriverRollout &m_rollout;
    mastership::ElectionLoop &m_election;
    serving::ControlServer &m_control;
    election::NameClaims m_nameClaims;
    /// The election decides the requests in this order.
    std::deque<serving::Reply> m_pendingReplies;
    QObject m_context; ///< Limits timers and connections to the lifetime of this object.
};

} // namespace clustd::node
