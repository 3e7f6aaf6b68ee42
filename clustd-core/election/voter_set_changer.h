#pragma once

#include "election/cluster_members.h"
#include "election/local_machine.h"
#include "election/mandate.h"
#include "election/outbox.h"
#include "election/replica_tracker.h"
#include "election/step_clock.h"
#include "election/vote_record.h"
#include "util/random.h"

#include <string>
#include <utility>
#include <vector>

namespace clustd::election {

/// Plans and issues the master's changes of the voter set: its members (S2, J5), the cluster id
/// (S6), the replication mode (J1) and the floor (D12).
class VoterSetChanger
{
public:
    VoterSetChanger(StepClock &clock, const Outbox &outbox, const VoteRecord &votes,
        ClusterMembers &cluster, LocalMachine &local, ReplicaTracker &replicas);

    // Members
    /// S2, J4: the members that the set should have. A departure comes first, and does not depend
    /// on the configuration files.
    /// @param departing a machine to treat as if it were leaving
    [[nodiscard]] std::vector<Member> desiredMembers(const NodeId *departing = nullptr) const;
    /// S7, J5: two voters stop whenever one of them does, so @p aim becomes a single voter unless
    /// three are ready. A set that was configured with two stays as it is.
    [[nodiscard]] std::vector<Member> withoutPair(Mandate &mandate, std::vector<Member> aim);
    /// Issues a set that is one change nearer to @p aim. Returns false if no step is safe now.
    [[nodiscard]] bool stepTowards(Mandate &mandate, const std::vector<Member> &aim);
    /// Call this for each acknowledgement. Returns true if stepTowards() has waited for one (J5).
    [[nodiscard]] bool endWaitForPartner() { return std::exchange(m_awaitsPartner, false); }

    // Changes that keep the members
    /// Gives the cluster an id in two steps, each of which is a new set. A proposed id may be lost
    /// with its master. Once a majority has stored it, every later master knows it, so it is
    /// confirmed. Returns true if a set was issued.
    [[nodiscard]] bool considerIdentity(const Mandate &mandate, Random &random);
    /// Switches to asynchronous replication by issuing a new voter set. The set records a *floor*:
    /// the minimum data position of every later master.
    ///
    /// Writes that were committed before the master decided to switch must still survive a
    /// failover. The floor is therefore a position read from the primary after that decision. This
    /// function issues no set until that position is available.
    void endSynchronous(Mandate &mandate);
    /// Issues the same voters with a higher floor if a replica has fallen behind, or if the token
    /// floor is due. The primary does not wait for that set.
    void considerFloor(Mandate &mandate);
    /// Returns true if the service tolerates any lag, and the floor lacks this tenure's token.
    [[nodiscard]] bool isTokenFloorDue(const Mandate &mandate) const;
    /// Records that a peer holds a newer set from a previous master, which must be overridden (S2).
    void requestReissue() { m_isReissueDue = true; }
    /// Returns true if a set was issued.
    [[nodiscard]] bool reissueIfDue(const Mandate &mandate);

    /// S3: until a majority of the new set holds it, the old one must agree to everything as well.
    void issueSet(const Mandate &mandate, std::vector<Member> members, const std::string &what);
    void issueSet(const Mandate &mandate, std::vector<Member> members, Identity identity,
        SetPolicy policy, const std::string &what);
    void endTenure();

private:
    void considerTokenFloor(const Mandate &mandate);
    [[nodiscard]] bool isAnswering(const Mandate &mandate, const NodeId &id) const;
    /// S2, J2: whether @p member may enter the set, or stop being a witness in it.
    [[nodiscard]] bool isReadyToVote(Mandate &mandate, const Member &member);
    [[nodiscard]] bool hasLeaseIn(const Mandate &mandate, const VoterSet &set) const;

    StepClock &m_clock;
    const Outbox &m_outbox;
    const VoteRecord &m_votes;
    ClusterMembers &m_cluster;
    LocalMachine &m_local;
    ReplicaTracker &m_replicas;

    bool m_isReissueDue = false;
    bool m_awaitsPartner = false;
};

} // namespace clustd::election
