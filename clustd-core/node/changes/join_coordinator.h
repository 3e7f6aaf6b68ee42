#pragma once

#include "mesh/mesh.h"
#include "node/changes/membership_approvals.h"
#include "node/state/alarms.h"
#include "node/state/event_log.h"
#include "node/state/own_machine.h"
#include "node/state/setup.h"
#include "serving/control_backend.h"
#include "serving/invitations.h"

#include <QObject>
#include <QSet>

#include <functional>

namespace clustd::node {

/// Sends the configuration to machines that join the cluster. Also relays admissions, which are
/// signed records that a machine has joined or left. See docs/PROTOCOL.md, Joining. Thread: the
/// cluster thread.
class JoinCoordinator
{
public:
    /// All arguments except @p setup must outlive this object.
    JoinCoordinator(const OwnMachine &self, const mesh::Mesh &mesh, EventLog &events,
        MembershipApprovals &approvals, const Setup &setup);

    /// Returns true if this daemon knows the join token, and the token has not expired.
    /// @param name the token's random identifier
    [[nodiscard]] bool isInvited(const std::string &name) const;
    void handleInviteRequest(
        const serving::Invited &invited, const serving::Asker &asker, const serving::Reply &reply);
    void handleJoinRequest(const QString &invitation, const serving::Joiner &joiner,
        const control::ClusterStatus &cluster, const serving::Reply &reply);

    /// Returns the admissions that this machine sends to its peers.
    [[nodiscard]] const QStringList &admissions() const { return m_admissions; }
    /// Stores @p lines as the admissions to send to peers. Returns true if they have changed.
    /// @param hasKey whether the runner has the join key. The runner cannot verify admissions
    /// without it, so a change makes hear() forward earlier admissions again.
    bool setAdmissions(const QStringList &lines, bool hasKey);
    /// Handles the peer detail received from another machine: forwards its new admissions to the
    /// runner. The sender need not be a member, because the runner verifies every signature.
    void hear(const QCborMap &detail);
    /// Tells @p alarms to raise or clear `single-voter`. This alarm warns that a cluster created by
    /// `clustd init` still has only one voter, and therefore cannot fail over (rule S7).
    void tell(const election::View &view, Alarms &alarms) const;

private:
    void acceptOrRefuseJoin(const QString &invitation, const serving::Joiner &joiner,
        const control::ClusterStatus &cluster, const JoinConfig &handout,
        const serving::Reply &reply);
    /// Sends the configuration to the joining machine. Refuses the join instead if the join token
    /// has expired or another machine has used it.
    /// @param invitation the join token's identifier
    void sendConfig(const QString &invitation, const serving::Joiner &joiner, const QString &id,
        const QCborMap &data, const serving::Reply &reply);
    [[nodiscard]] bool isJoinTokenUsable(
        const QString &invitation, const serving::Joiner &joiner) const;
    [[nodiscard]] QString joinerAddress(const QString &invitation) const;
    /// Returns the reason why the configuration cannot be sent to the joining host, or an empty
    /// string if it can be sent.
    [[nodiscard]] QString configRefusalReason(
        const config::Loaded &loaded, bool mayBeUnlisted) const;
    /// Tries to connect to each of the host's given ports, then sends the reply. The reply consists
    /// of `data` and a field `closed`, which lists the ports that accepted no connection.
    void probePortsAndReply(const QString &host, const QList<quint16> &ports, const QCborMap &data,
        const serving::Reply &reply);

    const OwnMachine &m_self;
    const mesh::Mesh &m_mesh;
    EventLog &m_events;
    MembershipApprovals &m_approvals;
    const decltype(Setup::handout) m_prepareJoinConfigCallback;
    const std::function<void(const QString &)> m_forwardAdmissionToRunner;
    serving::Invitations m_joinTokens;
    QStringList m_admissions;
    QSet<QString> m_forwardedAdmissions;
    /// The earliest time at which a full m_forwardedAdmissions may be cleared. Limits the clearing
    /// to once a minute.
    Instant m_nextAdmissionPurgeAt = Instant::min();
    bool m_hasJoinKey = false;
    QObject m_portProbeOwner; ///< The parent of the timers and sockets that probe ports.
};

} // namespace clustd::node
