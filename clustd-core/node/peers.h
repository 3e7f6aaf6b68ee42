#pragma once

#include "mastership/election_loop.h"
#include "mesh/mesh.h"
#include "node/alarms.h"
#include "node/own_machine.h"
#include "node/peer_detail.h"
#include "node/stranger_watch.h"

#include <map>

namespace clustd::node {

/// What the other machines say of themselves, over their links or through etcd, and who of them is
/// there. Thread: the cluster thread.
class Peers : public QObject
{
    Q_OBJECT
public:
    /// All outlive this.
    Peers(const OwnMachine &self, const mesh::Mesh &mesh, const mastership::ElectionLoop &election,
        Alarms &alarms);

    [[nodiscard]] const std::map<NodeId, HeardPeer> &all() const { return m_peers; }
    /// Null: it has said nothing yet.
    [[nodiscard]] const HeardPeer *find(const NodeId &machine) const;
    [[nodiscard]] bool isUp(const NodeId &machine) const;
    /// S5
    [[nodiscard]] bool counts(const election::NodeIncarnation &machine) const
    {
        return m_election.counts(machine);
    }
    /// Those of the file and those of this cluster, with what is known of the way to them.
    [[nodiscard]] std::vector<mesh::PeerView> machines() const;
    /// Whom people and their orders go by.
    [[nodiscard]] std::optional<NodeId> master(const election::View &view) const;

    /// @param writtenAt by the clock of the sender; invalid: now
    void take(const election::NodeIncarnation &machine, const wire::NodeStatusMessage &message,
        const QDateTime &writtenAt = {});
    void noteHeartbeat(const NodeId &machine);
    /// The machine's word has expired on etcd.
    void expire(const NodeId &machine);

    /// To be called every second or so.
    void look();
    /// Compares `access.revoked` with that of the others, after a reload.
    void compareAccess();

Q_SIGNALS:
    /// The machine counts, and has said something.
    void heard(const clustd::NodeId &machine);
    /// With what people see of it, and the pause; before heard().
    void detailHeard(const clustd::NodeId &machine);
    /// The machine has another state than before, or is there again, or no longer.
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
    const bool m_usesEtcd; ///< They have no links with each other
    std::map<NodeId, HeardPeer> m_peers;
    StrangerWatch m_nonMemberWatch;
};

} // namespace clustd::node
