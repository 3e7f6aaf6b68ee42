// Does a planned move wait for a successor that has every write (M7, M8)?

#include "election/move_checker.h"
#include "engine_components.h"

using namespace clustd;
using namespace clustd::test;

class TestMoveChecker : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void successorMustReachTheBarrier()
    {
        EngineComponents rig;
        DataJudge judge(rig.clock, rig.votes, rig.cluster, rig.local, rig.replicas);
        MoveChecker checker(rig.clock, rig.cluster, rig.local, rig.replicas, judge);
        Mandate mandate = rig.becomeMaster();
        rig.hear(rig.n2).reached = rig.position(999);
        const PendingMove move{{1, HandOverReason::Switchover, rig.n2, true}, rig.clock.now()};
        mandate.barriers.recordPrimaryPosition(rig.position(1000), rig.clock.now());
        QVERIFY(checker.judge(mandate, move).isTemporary);
        rig.hear(rig.n2).reached = rig.position(1000);
        QVERIFY(checker.judge(mandate, move).successor == rig.n2);
    }

    void successorsRestartDelaysTheMoveButNeverBlocksIt()
    {
        EngineComponents rig;
        DataJudge judge(rig.clock, rig.votes, rig.cluster, rig.local, rig.replicas);
        MoveChecker checker(rig.clock, rig.cluster, rig.local, rig.replicas, judge);
        Mandate mandate = rig.becomeMaster();
        rig.hear(rig.n2).reached = rig.position(1000);
        PendingMove move{{1, HandOverReason::Switchover, rig.n2, true}, rig.clock.now()};
        mandate.barriers.recordPrimaryPosition(rig.position(1000), rig.clock.now());
        for (const auto restart :
            {PlannedRestart::Waiting, PlannedRestart::UnderWay, PlannedRestart::None}) {
            rig.hear(rig.n2).membership.restart = restart;
            move.request.waitUntil = rig.clock.now() + kSuccessorTimeout;
            QCOMPARE(checker.judge(mandate, move).isTemporary, restart != PlannedRestart::None);
            move.request.waitUntil = rig.clock.now();
            QVERIFY(checker.judge(mandate, move).successor == rig.n2);
        }
    }

    void cancellationBlocksOnlyAutomaticMoves()
    {
        EngineComponents rig;
        DataJudge judge(rig.clock, rig.votes, rig.cluster, rig.local, rig.replicas);
        MoveChecker checker(rig.clock, rig.cluster, rig.local, rig.replicas, judge);
        Mandate mandate = rig.becomeMaster();
        rig.hear(rig.n2).reached = rig.position(999);
        PendingMove move{{1, HandOverReason::Failback, rig.n2}, rig.clock.now()};
        mandate.barriers.recordPrimaryPosition(rig.position(999), rig.clock.now());
        checker.recordCancellation();
        QVERIFY(!checker.judge(mandate, move).successor);
        move.request.byPerson = true;
        QVERIFY(checker.judge(mandate, move).successor == rig.n2);
    }

    void finalCheckWaitsOnlyUntilTheTimeout()
    {
        EngineComponents rig;
        DataJudge judge(rig.clock, rig.votes, rig.cluster, rig.local, rig.replicas);
        MoveChecker checker(rig.clock, rig.cluster, rig.local, rig.replicas, judge);
        Mandate mandate = rig.becomeMaster();
        rig.hear(rig.n2).reached = rig.position(999);
        mandate.handOver = HandOver{HandOverReason::Switchover, rig.n2};
        mandate.finalCheck = FinalCheck{rig.clock.now()};
        rig.readLocalData(1000);
        QVERIFY(checker.judgeAfterStop(mandate).isTemporary);
        rig.advance(kSuccessorTimeout);
        rig.hear(rig.n2);
        const MoveVerdict verdict = checker.judgeAfterStop(mandate);
        QVERIFY(!verdict.isTemporary);
        QVERIFY(verdict.obstacle.starts_with("n2 is behind the master"));
    }
};

QTEST_GUILESS_MAIN(TestMoveChecker)
#include "tst_move_checker.moc"
