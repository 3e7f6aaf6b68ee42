#pragma once

#include "election/cluster_members.h"
#include "election/known_master.h"
#include "election/local_machine.h"
#include "election/mandate.h"
#include "election/outbox.h"
#include "election/replica_tracker.h"
#include "election/step_clock.h"
#include "election/vote_record.h"
#include "support/election_by_hand.h"

namespace clustd::test {

/// The basic components of the election on machine n1, without an engine. The voters n1, n2 and n3
/// are in term 5, and their database tolerates a lag of 100.
struct EngineComponents
{
    explicit EngineComponents(Replication replication = Replication::Asynchronous)
        : stored{Term{5}, std::nullopt,
            std::make_shared<const VoterSet>(
                Epoch{Term{5}, 1}, voters({"n1", "n2", "n3"}), kIdentity, SetPolicy{replication})}
    {
        cluster.initialize(stored.set);
        cluster.updateMembers();
    }

    static SelfChanged machineWithData()
    {
        SelfChanged machine;
        machine.data = DataRules{false, 100, 77};
        return machine;
    }

    [[nodiscard]] DataPosition position(std::uint64_t offset) const
    {
        return {stored.term, offset};
    }

    void advance(Duration span) { clock.advanceTo(clock.now() + span); }

    /// Makes @p id a reachable, eligible peer with a database.
    Peer &hear(const NodeId &id)
    {
        Peer &peer = *cluster.findPeer(id);
        cluster.recordIncarnation(peer, Incarnation{1});
        master.recordContact(peer, false);
        peer.isEligible = true;
        peer.membership.wantsSynchronous = stored.set->isSynchronous();
        return peer;
    }

    void readLocalData(std::uint64_t offset)
    {
        QVERIFY(!local.recordRead({position(offset), true, clock.now()}));
    }

    Mandate becomeMaster()
    {
        master.beginTenure(Term{5});
        Mandate mandate(Term{5}, clock.now(), Lease(n1, timing));
        mandate.phase = Phase::Active;
        mandate.lease.count(n2, clock.now());
        mandate.lease.count(n3, clock.now());
        return mandate;
    }

    const NodeId n1{"n1"};
    const NodeId n2{"n2"};
    const NodeId n3{"n3"};
    const Timing timing = roundTiming();
    const DurableState stored;
    StepClock clock{timing, at(100s)};
    Outbox outbox{stored, false};
    VoteRecord votes{clock, outbox, n1, stored, clock.now()};
    ClusterMembers cluster{clock, outbox, votes, n1, {{n2, n3}, true, {}, stored.set->members()}};
    LocalMachine local{clock, outbox, cluster, machineWithData(), stored.commitment};
    KnownMaster master{clock, outbox, votes, cluster, local, node("n1")};
    ReplicaTracker replicas{clock, outbox, cluster, local, master};
};

} // namespace clustd::test
