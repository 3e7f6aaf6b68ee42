#pragma once

#include "mesh/mesh.h"
#include "node/alarms.h"
#include "node/approvals.h"
#include "node/event_log.h"
#include "node/own_machine.h"
#include "node/setup.h"
#include "serving/control_backend.h"
#include "serving/invitations.h"

#include <QObject>
#include <QSet>

#include <functional>

namespace clustd::node {

/// Gives the configuration to joining machines, and spreads the admissions: signed records that a
/// machine has joined or left. See docs/PROTOCOL.md, Joining. Thread: the cluster thread.
class Joining
{
public:
    /// All arguments except @p setup must outlive this object.
    Joining(const OwnMachine &self, const mesh::Mesh &mesh, EventLog &events, Approvals &approvals,
        const Setup &setup);

    /// Whether @p name identifies a valid join token.
    [[nodiscard]] bool isInvited(const std::string &name) const;
    void invite(
        const serving::Invited &invited, const serving::Asker &asker, const serving::Reply &reply);
    void join(const QString &invitation, const serving::Joiner &joiner,
        const control::ClusterStatus &cluster, const serving::Reply &reply);

    /// Returns the admissions that this machine sends to its peers.
    [[nodiscard]] const QStringList &admissions() const { return m_admissions; }
    /// Replaces this machine's admissions. Returns true if they have changed.
    bool setAdmissions(const QStringList &lines, bool hasKey);
    /// Forwards the new admissions in a peer's status to the runner. The peer may be a non-member
    /// that has the cluster secret, because the runner accepts only signed admissions.
    void hear(const QCborMap &detail);
    /// Updates the alarm `single-voter`: a cluster that is meant to grow cannot fail over yet (S7).
    void tell(const election::View &view, Alarms &alarms) const;

private:
    void decideJoin(const QString &invitation, const serving::Joiner &joiner,
        const control::ClusterStatus &cluster, const Handout &handout, const serving::Reply &reply);
    /// Sends the configuration, unless another machine has used the invitation meanwhile.
    void sendConfig(const QString &invitation, const serving::Joiner &joiner, const QString &id,
        const QCborMap &data, const serving::Reply &reply);
    [[nodiscard]] bool isInvitationUsable(
        const QString &invitation, const serving::Joiner &joiner) const;
    [[nodiscard]] QString joinerAddress(const QString &invitation) const;
    /// Returns why the joining host cannot be given @p loaded, or an empty string if it can.
    [[nodiscard]] QString configRefusal(const config::Loaded &loaded, bool mayBeUnlisted) const;
    /// Replies with @p data plus the field `closed`, which lists the @p ports that accept no
    /// connection.
    void probePortsAndReply(const QString &host, const QList<quint16> &ports, const QCborMap &data,
        const serving::Reply &reply);

    const OwnMachine &m_self;
    const mesh::Mesh &m_mesh;
    EventLog &m_events;
    Approvals &m_approvals;
    const decltype(Setup::handout) m_prepareHandout;
    const std::function<void(const QString &)> m_forwardAdmission;
    serving::Invitations m_invitations;
    QStringList m_admissions;
    QSet<QString> m_forwardedAdmissions;
    /// The earliest time at which a full m_forwardedAdmissions may be emptied.
    Instant m_forwardedResetAllowedAt = Instant::min();
    bool m_hasAdmissionKey = false;
    QObject m_probeParent; ///< The parent of the timers and sockets that probe ports.
};

} // namespace clustd::node
