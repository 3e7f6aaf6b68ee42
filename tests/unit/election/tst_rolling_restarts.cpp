// Do the database servers restart one at a time, and the primary last (J6)?

#include "scripted_cluster.h"

using namespace clustd;
using namespace clustd::test;

class TestRollingRestarts : public QObject
{
    Q_OBJECT

    /// Returns the restart state that the machine announces to its peers.
    static PlannedRestart setRestartDue(ElectionByHand &hand, bool isDue)
    {
        SelfChanged machine;
        machine.data = ScriptedCluster::kAsynchronous;
        machine.isRestartDue = isDue;
        return sentTo<NodeStatus>("n2", hand.step(machine)).membership.value().restart;
    }

    static void followMaster(ElectionByHand &hand, bool grantsTurn)
    {
        NodeStatus status;
        status.membership.emplace();
        hand.tell(node("n2"), status);
        Heartbeat heartbeat{Term{5}, 1, hand.set};
        heartbeat.mayRestart = grantsTurn;
        hand.tell(node("n2"), heartbeat);
    }

    static void reportDatabase(ElectionByHand &hand, bool isReplicating)
    {
        hand.step(DataRead{{Term{5}, 100}, true, hand.at(hand.now()), 0, isReplicating});
        hand.persisted();
    }

    static PlannedRestart announcedState(ElectionByHand &hand)
    {
        return sent<NodeStatus>(hand.step(PeerUp{node("n2")})).at(0).membership.value().restart;
    }

private Q_SLOTS:
    void replicasRestartOneAtATimeBeforeThePrimary()
    {
        ScriptedCluster cluster(ScriptedCluster::kAsynchronous);
        setRestartDue(cluster.hand, true);
        cluster.membership("n2").restart = PlannedRestart::Waiting;
        cluster.membership("n3").restart = PlannedRestart::Waiting;
        for (const char *current : {"n2", "n3"}) {
            for (const auto next : {PlannedRestart::UnderWay, PlannedRestart::None}) {
                cluster.runFor(3s);
                for (const auto &[name, follower] : cluster.followers)
                    QCOMPARE(follower.lastHeartbeat.mayRestart, name == current);
                QVERIFY(!cluster.hand.situation().mayRestart);
                cluster.membership(current).restart = next;
            }
        }
        cluster.runFor(400ms);
        QVERIFY(cluster.hand.situation().mayRestart);
    }

    void thePrimaryWaitsForLateRequestsFromReplicas()
    {
        ScriptedCluster cluster(ScriptedCluster::kAsynchronous);
        setRestartDue(cluster.hand, true);
        cluster.runFor(cluster.hand.timing.failoverWithin - 50ms);
        QVERIFY(!cluster.hand.situation().mayRestart);
        cluster.runFor(400ms);
        QVERIFY(cluster.hand.situation().mayRestart);
    }

    void aReplicaKeepsItsTurnUntilItReplicatesAgain()
    {
        ElectionByHand hand;
        followMaster(hand, false);
        QCOMPARE(setRestartDue(hand, true), PlannedRestart::Waiting);
        QVERIFY(!hand.situation().mayRestart);
        followMaster(hand, true);
        QVERIFY(hand.situation().mayRestart);
        QCOMPARE(setRestartDue(hand, false), PlannedRestart::UnderWay);
        hand.setNow(100ms);
        reportDatabase(hand, false);
        QCOMPARE(announcedState(hand), PlannedRestart::UnderWay);
        reportDatabase(hand, true);
        QCOMPARE(announcedState(hand), PlannedRestart::None);
    }

    void aServerThatDoesNotReplicateNeedsNoTurn()
    {
        ElectionByHand hand;
        followMaster(hand, false);
        setRestartDue(hand, true);
        reportDatabase(hand, true);
        QVERIFY(!hand.situation().mayRestart);
        reportDatabase(hand, false);
        QVERIFY(hand.situation().mayRestart);
    }

    void aReplicaNeedsNoTurnAfterAFailoverTimeWithoutAMaster()
    {
        ElectionByHand hand;
        followMaster(hand, false);
        setRestartDue(hand, true);
        reportDatabase(hand, true);
        hand.wakeUntil(2s);
        QVERIFY(!hand.situation().master);
        QVERIFY(!hand.situation().mayRestart);
        hand.wakeUntil(hand.timing.promise + hand.timing.failoverWithin);
        QVERIFY(hand.situation().mayRestart);
    }
};

QTEST_GUILESS_MAIN(TestRollingRestarts)
#include "tst_rolling_restarts.moc"
