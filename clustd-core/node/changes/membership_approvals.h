#pragma once

#include "election/join_name_reservations.h"
#include "mastership/election_loop.h"
#include "node/state/own_machine.h"
#include "serving/control_server.h"

#include <QObject>

#include <deque>

namespace clustd::node {

/// Obtains the master's approval for a command that changes the membership, such as `join` or
/// `leave`. The master allows one such command at a time (rule J4). On the master, this class also
/// approves or refuses the requests.
///
/// Error codes:
/// - `refused`: the master has rejected the request, and retrying does not help.
/// - `busy`, `no-master`: no decision was made in time.
/// - `unsupported`: `cluster.election` is not `quorum`.
///
/// Thread: the cluster thread.
class MembershipApprovals
{
public:
    /// All arguments must outlive this object. @p control may be constructed later, because this
    /// constructor only stores the reference.
    MembershipApprovals(const OwnMachine &self, mastership::ElectionLoop &election,
        serving::ControlServer &control);

    /// Asks the master to approve the request. Retries for a few seconds if the master cannot
    /// decide yet, or if an election is probably in progress.
    void requestApprovalWithRetries(
        const serving::ApprovalRequest &request, const serving::Reply &reply);
    /// Asks the master to approve the request, without retrying.
    void requestApprovalWithoutRetry(
        const serving::ApprovalRequest &request, const serving::Reply &reply);
    /// Approves or refuses @p request. Fails with `no-master` unless this machine is master.
    void decideAsMaster(const serving::ApprovalRequest &request, const serving::Reply &reply);

    /// Returns an error message if the configuration lists @p name at an address that is not among
    /// the joining host's @p addresses. Otherwise returns an empty string. No host may take over
    /// another machine's identity: even a replacement must join as a new machine (rule J3).
    [[nodiscard]] QString nameConflictError(
        const QString &name, const QStringList &addresses) const;
    /// Whether this machine's configuration has an entry for @p name.
    [[nodiscard]] bool isMachineConfigured(const QString &name) const
    {
        return !configuredHostAddress(name).isEmpty();
    }
    /// The settled number of this cluster (rule S6), or 0 if there is none.
    [[nodiscard]] quint64 clusterNumber() const;
    /// Frees the names and roles of machines that have joined and were then removed from the
    /// configuration. Call it about once a second.
    void updateReservations();

private:
    void requestUntilDeadline(
        const serving::ApprovalRequest &request, const serving::Reply &reply, Instant deadline);
    [[nodiscard]] bool isMasterExpectedSoon() const;
    void decideJoin(const serving::ApprovalRequest &request, const serving::Reply &reply);
    void replyWithDecision(const election::Approval &approval);
    [[nodiscard]] QString configuredHostAddress(const QString &name) const;

    const OwnMachine &m_self;
    mastership::ElectionLoop &m_election;
    serving::ControlServer &m_controlServer;
    election::JoinNameReservations m_joinNameReservations;
    /// The replies to the requests that the election has not decided yet, in the order in which it
    /// will decide them.
    std::deque<serving::Reply> m_pendingReplies;
    /// The context object for timers and signal connections, so that they end when this object is
    /// destroyed.
    QObject m_callbackContext;
};

} // namespace clustd::node
