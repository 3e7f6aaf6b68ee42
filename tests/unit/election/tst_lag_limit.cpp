// Does the floor rise when a replica exceeds max_lag, and only then (D12)?

#include "election/lag_tracker.h"
#include "scripted_cluster.h"

using namespace clustd;
using namespace clustd::test;

class TestLagLimit : public QObject
{
    Q_OBJECT

    static constexpr Term kToken = ScriptedCluster::kToken;

    static DataPosition storedFloor(const ScriptedCluster &cluster)
    {
        return cluster.hand.file().value().set->policy().floor;
    }

    /// Returns the floor for a replica that is off, with a max_lag of 100.
    static std::optional<DataPosition> floorAfter(Term inheritedToken, std::uint64_t offset)
    {
        LagTracker tracker;
        tracker.continueFrom({inheritedToken, 1000});
        tracker.keepSampling(at(0s));
        tracker.recordPrimary({kToken, offset}, at(0s));
        return tracker.findHigherFloor({}, {NodeId{"n2"}}, 100, at(2s));
    }

private Q_SLOTS:
    void aBriefOrSmallLagStoresNothing()
    {
        ScriptedCluster cluster(ScriptedCluster::kAsynchronous);
        const Epoch epoch = cluster.hand.view().set->epoch();
        cluster.primaryPosition = {kToken, 5000};
        cluster.runFor(1500ms);
        cluster.followers["n2"].position = cluster.followers["n3"].position = {kToken, 4990};
        cluster.runFor(1s);
        cluster.followers["n3"].isReachable = false;
        cluster.runFor(20s);
        QVERIFY(cluster.hand.view().set->epoch() == epoch);
    }

    void theFloorStaysBelowAReplicaWithinTheLimit()
    {
        ScriptedCluster cluster(ScriptedCluster::kAsynchronous);
        cluster.followers["n3"].isReachable = false;
        cluster.primaryPosition = {kToken, 5000};
        cluster.followers["n2"].position = {kToken, 4992};
        cluster.runFor(3500ms);
        QVERIFY(storedFloor(cluster) == DataPosition({kToken, 4991}));
        QVERIFY(cluster.hand.view().set->members() == cluster.hand.set->members());
    }

    void synchronousReplicationHasNoFloor()
    {
        ScriptedCluster cluster(ScriptedCluster::kSynchronous);
        cluster.primaryPosition = {kToken, 5000};
        QVERIFY(!cluster.runFor(10s).isDataWanted);
        QVERIFY(storedFloor(cluster) == DataPosition{});
    }

    void withoutALimitTheFloorHoldsOnlyTheToken()
    {
        ScriptedCluster cluster(DataRules{false, kUnlimitedLag, 1});
        cluster.primaryPosition = {kToken, 5000};
        cluster.runFor(3s);
        QVERIFY(storedFloor(cluster) == DataPosition({kToken, 0}));
        QVERIFY(!cluster.runFor(10s).isDataWanted);
    }

    void theTokenWaitsForThePromotionAndBrieflyForReplicas()
    {
        const std::vector replicas{NodeId{"n2"}};
        LagTracker tracker;
        QVERIFY(!tracker.hasTokenSpread(kToken, {}, at(10s)));
        tracker.recordPrimary({kToken, 7}, at(10s));
        QVERIFY(tracker.hasTokenSpread(kToken, {}, at(10s)));
        tracker.recordReplica(replicas[0], {Term{5}, 9});
        tracker.recordPrimary({kToken, 8}, at(11s));
        QVERIFY(!tracker.hasTokenSpread(kToken, replicas, at(11s)));
        QVERIFY(tracker.hasTokenSpread(kToken, replicas, at(12s)));
        tracker.recordReplica(replicas[0], {kToken, 0});
        QVERIFY(tracker.hasTokenSpread(kToken, replicas, at(11s)));
    }

    void aMachineThatMissedTheTenureStaysElectableWhileLittleIsWritten()
    {
        QVERIFY(floorAfter(Term{5}, 1010) == DataPosition({Term{5}, 960}));
        QVERIFY(floorAfter(Term{5}, 1200) == DataPosition({kToken, 1150}));
        // The master of term 5 may have written another branch.
        QVERIFY(floorAfter(Term{4}, 1010) == DataPosition({kToken, 960}));
    }

    void aReplicaInMaintenanceMayBlockAFailoverUnlessAnyLagIsTolerated()
    {
        for (const DataRules &rules : {ScriptedCluster::kSynchronous,
                 ScriptedCluster::kAsynchronous, DataRules{false, kUnlimitedLag, 1}}) {
            ScriptedCluster cluster(rules);
            QVERIFY(cluster.hand.view().blockingVoters.empty());
            NodeStatus status;
            status.term = kToken;
            status.state = "maintenance";
            status.membership = cluster.membership("n2");
            cluster.hand.tell(node("n2"), status);
            QCOMPARE(
                cluster.hand.view().blockingVoters.empty(), rules.candidateLagMax == kUnlimitedLag);
        }
    }
};

QTEST_GUILESS_MAIN(TestLagLimit)
#include "tst_lag_limit.moc"
