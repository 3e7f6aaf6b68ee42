// Does a replica count only once it has the writes that it needs (J1, J2, J3)?

#include "scripted_cluster.h"

using namespace clustd;
using namespace clustd::test;

class TestReplicaCatchUp : public QObject
{
    Q_OBJECT

    static constexpr Term kToken = ScriptedCluster::kToken;

    /// Describes a learner whose data directory belongs to this cluster.
    static ElectionByHand::Setup learnerAmong(std::vector<Member> members)
    {
        ElectionByHand::Setup setup;
        setup.stored
            = DurableState{Term{5}, std::nullopt, voterSet(setup.epoch, std::move(members)),
                Commitment{roundTiming().promise, kByVotes, {}}};
        setup.stored->commitment.isLearner = true;
        setup.stored->commitment.dataDirectoryHash
            = ScriptedCluster::kAsynchronous.dataDirectoryHash;
        return setup;
    }

    static void addDatabase(ElectionByHand &hand)
    {
        SelfChanged machine;
        machine.data = ScriptedCluster::kAsynchronous;
        hand.step(machine);
    }

    static void reportPosition(ElectionByHand &hand, const char *name, DataPosition position)
    {
        NodeStatus status;
        status.service.data = position;
        hand.tell(node(name), status);
    }

private Q_SLOTS:
    void aLearnerMustReachTheFirstBarrierWithoutTolerance()
    {
        ScriptedCluster cluster(ScriptedCluster::kAsynchronous);
        ScriptedCluster::Follower &learner = cluster.followers["n3"];
        cluster.membership("n3").isLearner = true;
        cluster.membership("n3").dataGeneration = 4;
        learner.position = {kToken, 99};
        cluster.runFor(1s);
        cluster.primaryPosition = {kToken, 5000};
        cluster.runFor(10s);
        QVERIFY(!learner.lastHeartbeat.isCaughtUp);

        // The target stays the same although the primary has advanced.
        learner.position = {kToken, 100};
        cluster.runFor(400ms);
        QVERIFY(learner.lastHeartbeat.isCaughtUp);
        QCOMPARE(learner.lastHeartbeat.caughtUpGeneration, std::uint64_t{4});
    }

    void synchronousReplicationEndsOnlyWithAFreshPositionAsTheFloor()
    {
        ScriptedCluster cluster(ScriptedCluster::kSynchronous);
        QVERIFY(cluster.hand.situation().areCommitsProtected);
        cluster.primaryPosition.reset();
        cluster.machine.data = ScriptedCluster::kAsynchronous;
        cluster.hand.step(cluster.machine);
        cluster.membership("n2").wantsSynchronous = false;
        cluster.membership("n3").wantsSynchronous = false;
        cluster.runFor(1s);
        QVERIFY(cluster.hand.view().set->isSynchronous());
        QVERIFY(!cluster.hand.situation().areCommitsProtected);

        cluster.primaryPosition = {kToken, 250};
        cluster.runFor(1s);
        QCOMPARE(cluster.hand.view().set->policy(),
            (SetPolicy{Replication::Asynchronous, {kToken, 250}}));
        QVERIFY(!cluster.hand.situation().commitRule);
    }

    void theOnlyVoterComparesRestoredDataWithEveryStandby()
    {
        ElectionByHand hand(learnerAmong(voters({"n1"})));
        addDatabase(hand);
        hand.wakeUntil(5s);
        hand.step(DataRead{{Term{5}, 100}, true, hand.at(hand.now())});
        reportPosition(hand, "n2", {Term{5}, 100});
        QCOMPARE(hand.view().whyNotEligible.c_str(), "n3 has not reported its data position yet");
        reportPosition(hand, "n3", {Term{5}, 101});
        QCOMPARE(hand.view().whyNotEligible.c_str(), "n3 has newer data");
        reportPosition(hand, "n3", {Term{5}, 100});
        QCOMPARE(hand.view().whyNotEligible.c_str(), "");
    }
};

QTEST_GUILESS_MAIN(TestReplicaCatchUp)
#include "tst_replica_catch_up.moc"
