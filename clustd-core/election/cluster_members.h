#pragma once

#include "election/mandate.h"
#include "election/outbox.h"
#include "election/peer_table.h"
#include "election/recovery.h"
#include "election/step_clock.h"
#include "election/vote_record.h"

#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace clustd::election {

/// The machines of the cluster: which are configured, which vote, and which are reachable (S1,
/// S3 to S6).
///
/// Questions about the voters require a voter set, which a machine lacks during recovery (V4).
class ClusterMembers
{
public:
    ClusterMembers(const StepClock &clock, Outbox &outbox, const VoteRecord &votes, NodeId self,
        WantedChanged wanted);

    [[nodiscard]] const NodeId &self() const { return m_self; }

    // The configuration
    [[nodiscard]] const WantedChanged &configured() const { return m_wanted; }
    void configure(const WantedChanged &wanted, const std::optional<Recovery> &recovery);
    [[nodiscard]] bool isWitnessByFile(const NodeId &id) const;
    /// Raises an alarm while @p peer is configured with other voters (S4).
    void compareWanted(const Peer &peer);
    /// Does nothing except under the mutations that take the voters from the configuration.
    void applySetFromFile();

    // The voter set
    [[nodiscard]] const SharedVoterSet &set() const { return m_set; }
    /// The previous set, which must agree too while this master's change is in progress (S3).
    [[nodiscard]] const SharedVoterSet &oldSet() const { return m_oldSet; }
    /// The set before a change that this machine began and never saw completed (V4), or null.
    [[nodiscard]] const SharedVoterSet &provenSet() const { return m_provenSet; }
    /// Installs the stored or recovered set. The caller must then call updateMembers().
    void initialize(SharedVoterSet set) { m_set = std::move(set); }
    /// Installs a newer set that a peer has sent (S1).
    void adopt(const SharedVoterSet &set, const NodeId &from);
    /// Copies the cluster id and the policy (J1) from a peer's copy of the same set. An earlier
    /// release may have stored the local copy without them.
    void adoptMissingFields(const VoterSet &set);
    void beginChange(VoterSet next, const std::string &what);
    void completeChange();
    /// Ends any change in progress when the tenure ends. The new set stays in force.
    void abandonChange();
    [[nodiscard]] bool isVoter() const;
    /// Whether a majority of the current set has stored that set (S2, S3).
    [[nodiscard]] bool isSetHeld() const;
    /// Whether this tenure has issued the set. An inherited set can still lose against an unseen
    /// one from an earlier master, even if a majority holds it (Ongaro 2014, figure 3.7).
    [[nodiscard]] bool isSetOfOwnTerm(const Mandate &mandate) const;
    /// Whether @p set belongs to another cluster (S6).
    [[nodiscard]] bool isForeign(const SharedVoterSet &set) const;
    /// Returns true if no master of this cluster has written to the data at @p position (D8). That
    /// is the case if the position's fencing token is 0, or if this cluster has never had a master.
    /// Any token that the data carry before the first master comes from another cluster.
    [[nodiscard]] bool isUnwritten(const DataPosition &position) const;
    /// Whether data at @p position are too old for a master. The floor does not apply to a new
    /// database, about which the first start decides (D8).
    [[nodiscard]] bool isBelowFloor(const std::optional<DataPosition> &position) const;

    // Members and non-members
    [[nodiscard]] const PeerTable &peers() const { return m_peers; }
    [[nodiscard]] const Peer *findPeer(const NodeId &id) const { return m_peers.find(id); }
    [[nodiscard]] Peer *findPeer(const NodeId &id) { return m_peers.find(id); }
    /// Connected machines that receive every broadcast, but whose messages are not trusted.
    [[nodiscard]] const std::vector<NodeId> &nonMembers() const { return m_nonMembers; }
    /// Recomputes the members from the configuration, both voter sets (S3), and every set that was
    /// reported during @p recovery (V4).
    void updateMembers(const std::optional<Recovery> &recovery = std::nullopt);
    void addNonMember(const NodeId &id);
    /// Whether messages from @p who count (S5). A master that was removed from the configuration
    /// counts while it holds the promise, so that editing a file moves no service.
    [[nodiscard]] bool isTrusted(const NodeIncarnation &who) const;
    /// If @p incarnation is new, discards what the peer's previous one has reported.
    void recordIncarnation(Peer &peer, Incarnation incarnation);
    /// When a new incarnation of any peer last appeared.
    [[nodiscard]] Instant newestIncarnationAt() const { return m_newestIncarnationAt; }
    /// Records that the service has worked under @p token on some machine.
    void recordWorked(Term token) { m_peers.noteWorked(token); }

    // Reachability
    [[nodiscard]] bool hears(const NodeId &id) const;
    [[nodiscard]] std::size_t heardVoters() const;
    /// Reports when the quorum is lost or regained.
    void watchQuorum();

    template <typename Body> void sendToAll(const Body &body)
    {
        m_outbox.reserveMessages(m_peers.all().size() + m_nonMembers.size());
        for (const Peer &peer : m_peers.all())
            m_outbox.send({peer.id, {}}, body);
        for (const NodeId &id : m_nonMembers)
            m_outbox.send({id, {}}, body);
    }
    template <typename Body> void sendToVoters(const Body &body)
    {
        for (const Peer &peer : m_peers.all()) {
            if (m_set->contains(peer.id) || (m_oldSet && m_oldSet->contains(peer.id)))
                m_outbox.send({peer.id, {}}, body);
        }
    }

private:
    [[nodiscard]] bool isMember(const NodeId &machine) const;
    /// Adds the cluster id to a set from a master whose release has no such ids.
    [[nodiscard]] SharedVoterSet withClusterId(const SharedVoterSet &set) const;

    const StepClock &m_clock;
    Outbox &m_outbox;
    const VoteRecord &m_votes;

    const NodeId m_self;
    WantedChanged m_wanted;
    SharedVoterSet m_set;
    SharedVoterSet m_oldSet;
    SharedVoterSet m_provenSet;
    PeerTable m_peers;
    std::vector<NodeId> m_nonMembers;
    Instant m_newestIncarnationAt = Instant::min();
    std::optional<bool> m_isQuorumHeard;
};

} // namespace clustd::election
