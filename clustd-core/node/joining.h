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

/// How another machine gets the configuration, and how all hear that it has joined or left:
/// docs/PROTOCOL.md, Joining. Thread: the cluster thread.
class Joining
{
public:
    /// All outlive this, but for @p setup.
    Joining(const OwnMachine &self, const mesh::Mesh &mesh, EventLog &events, Approvals &approvals,
        const Setup &setup);

    /// Whether a machine may come under @p name.
    [[nodiscard]] bool isInvited(const std::string &name) const;
    void invite(
        const serving::Invited &invited, const serving::Asker &asker, const serving::Reply &reply);
    void join(const QString &invitation, const serving::Joiner &joiner,
        const control::ClusterStatus &cluster, const serving::Reply &reply);

    /// What this machine tells the others.
    [[nodiscard]] const QStringList &admissions() const { return m_admissions; }
    /// False: they are the same as before.
    bool setAdmissions(const QStringList &lines, bool hasKey);
    /// From any machine with the secret, strangers too: the runner believes only what is signed.
    void hear(const QCborMap &detail);
    /// S7: says that nobody can take over yet, where the cluster is meant to grow.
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
    /// Empty: it can join.
    [[nodiscard]] QString configRefusal(const config::Loaded &loaded, bool mayBeUnlisted) const;
    /// Answers with @p data and `closed`: those of @p ports to which no connection can be made.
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
    Instant m_forwardedResetAllowedAt = Instant::min(); ///< A full set is emptied no sooner.
    bool m_hasAdmissionKey = false;
    QObject m_probeParent; ///< Their parent
};

} // namespace clustd::node
