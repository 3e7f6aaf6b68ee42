#pragma once

#include "mastership/election_loop.h"
#include "mesh/mesh.h"
#include "node/alarms.h"
#include "node/own_machine.h"
#include "node/peer_detail.h"
#include "node/stranger_watch.h"

#include <map>

namespace clustd::node {

/// Keeps the latest status of each other machine, received over its link or through etcd, and
/// tracks which machines are reachable. Thread: the cluster thread.
class Peers : public QObject
{
    Q_OBJECT
public:
    /// All references must outlive this object.
    Peers(const OwnMachine &self, const mesh::Mesh &mesh, const mastership::ElectionLoop &election,
        Alarms &alarms);

    [[nodiscard]] const std::map<NodeId, HeardPeer> &all() const { return m_peers; }
    /// Returns the latest status of @p machine, or null if it has sent none.
    [[nodiscard]] const HeardPeer *find(const NodeId &machine) const;
    [[nodiscard]] bool isUp(const NodeId &machine) const;
    /// Whether the election treats @p machine as a member (S5: only members are listened to).
    [[nodiscard]] bool counts(const election::NodeIncarnation &machine) const
    {
        return m_election.counts(machine);
    }
    /// Returns the configured machines and the other members, with the state of the link to each.
    [[nodiscard]] std::vector<mesh::PeerView> machines() const;
    /// Returns the master that is shown to users and to which their requests are directed.
    [[nodiscard]] std::optional<NodeId> master(const election::View &view) const;

    /// Records a status message from @p machine.
    /// @param writtenAt when it was sent, by the sender's clock; invalid means now
    void take(const election::NodeIncarnation &machine, const wire::NodeStatusMessage &message,
        const QDateTime &writtenAt = {});
    void noteHeartbeat(const NodeId &machine);
    /// Records that the entry of @p machine in etcd has expired.
    void expire(const NodeId &machine);

    /// Updates the alarms about peers. Call it about once a second.
    void look();
    /// Compares `access.revoked` with each peer's list. Call it after a reload.
    void compareAccess();

Q_SIGNALS:
    /// Emitted for each status message from a member.
    void heard(const clustd::NodeId &machine);
    /// Emitted before heard() if the message contains a PeerDetail.
    void detailHeard(const clustd::NodeId &machine);
    /// Emitted when the state of @p machine changes, or when its etcd entry appears or expires.
    void changed(const clustd::NodeId &machine);

private:
    [[nodiscard]] bool isNonMember(const election::NodeIncarnation &machine) const;
    [[nodiscard]] std::vector<mesh::PeerView> machinesOnEtcd() const;
    void checkNonMembers();
    void checkPreferredNames();
    void checkMissedApply();
    void compareAccess(const NodeId &machine, const PeerDetail &detail);

    const OwnMachine &m_self;
    const mesh::Mesh &m_mesh;
    const mastership::ElectionLoop &m_election;
    Alarms &m_alarms;
    const bool m_usesEtcd; ///< If true, the machines have no links to each other.
    std::map<NodeId, HeardPeer> m_peers;
    StrangerWatch m_nonMemberWatch;
};

} // namespace clustd::node
