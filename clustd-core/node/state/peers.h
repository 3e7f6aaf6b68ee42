#pragma once

#include "mastership/election_loop.h"
#include "mesh/mesh.h"
#include "node/state/alarms.h"
#include "node/state/own_machine.h"
#include "node/state/peer_detail.h"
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

    [[nodiscard]] const std::map<NodeId, HeardPeer> &all() const { return m_statusByMachine; }
    /// Returns the latest status of @p machine, or null if it has sent none.
    [[nodiscard]] const HeardPeer *find(const NodeId &machine) const;
    [[nodiscard]] bool isUp(const NodeId &machine) const;
    /// Whether the election treats the machine as a cluster member. The election ignores messages
    /// from non-members (rule S5).
    [[nodiscard]] bool counts(const election::NodeIncarnation &machine) const
    {
        return m_election.counts(machine);
    }
    /// Returns the machines in the configuration file, with the state of the link to each. Also
    /// includes connected cluster members that the file does not list. If etcd elects the master,
    /// returns the machines registered in etcd instead.
    [[nodiscard]] std::vector<mesh::PeerView> machinesWithLinkState() const;
    /// Returns the machine that users are shown as master. Client requests for the master are
    /// directed to that machine.
    [[nodiscard]] std::optional<NodeId> displayedMaster(const election::View &view) const;

    /// Returns the digests of this machine's listed files, and then those of each reachable peer.
    [[nodiscard]] std::vector<files::MachineDigests> fileDigests() const;

    /// Records a status message from another machine.
    /// @param writtenAt the time at which the message was sent, by the sender's clock; if it is
    /// invalid, the current time is used
    void take(const election::NodeIncarnation &machine, const wire::NodeStatusMessage &message,
        const QDateTime &writtenAt = {});
    void noteHeartbeat(const NodeId &machine);
    /// No peer counts as up while etcd is unreachable, because the entries may be out of date.
    void setEtcdReachable(bool isReachable) { m_isEtcdReachable = isReachable; }
    /// Records that the entry of @p machine in etcd has expired.
    void expire(const NodeId &machine);
    /// Forgets the turn in the last status of an absent @p machine. Returns whether there was one.
    bool forgetTurnOf(const NodeId &machine);

    /// Updates the alarms about peers. Call it about once a second.
    void look();
    /// Compares this machine's `access.revoked` list with each peer's list, and raises an alarm if
    /// they differ. Call it after a reload.
    void compareAccess();

Q_SIGNALS:
    /// Emitted for each status message from a member.
    void statusReceived(const clustd::NodeId &machine);
    /// Emitted before statusReceived() if a peer's status message includes the optional details (a
    /// PeerDetail).
    void detailHeard(const clustd::NodeId &machine);
    /// Emitted when the state of @p machine changes, or when its etcd entry appears or expires.
    void changed(const clustd::NodeId &machine);

private:
    [[nodiscard]] bool isNonMember(const election::NodeIncarnation &machine) const;
    [[nodiscard]] std::vector<mesh::PeerView> machinesRegisteredInEtcd() const;
    void updateNonMemberAlarms();
    void checkPreferredMachinesExist();
    void checkLocalConfigOutdated();
    void compareAccess(const NodeId &machine, const PeerDetail &detail);

    const OwnMachine &m_self;
    const mesh::Mesh &m_mesh;
    const mastership::ElectionLoop &m_election;
    Alarms &m_alarms;
    /// True if etcd elects the master. The machines then have no direct connections to each other.
    const bool m_usesEtcd;
    bool m_isEtcdReachable = true;
    std::map<NodeId, HeardPeer> m_statusByMachine;
    StrangerWatch m_nonMemberTracker;
};

} // namespace clustd::node
