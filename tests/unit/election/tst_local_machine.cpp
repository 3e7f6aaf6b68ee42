// Which position does a machine publish (D2), and when is it a learner (J3)?

#include "election/local_machine.h"
#include "engine_components.h"

using namespace clustd;
using namespace clustd::test;

class TestLocalMachine : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void onlyAFreshReadIsPublished()
    {
        EngineComponents rig;
        const DataRead stale{rig.position(10), true, rig.clock.now()};
        rig.advance(1ms);
        rig.local.beginPublishing();
        QVERIFY(!rig.local.publish(stale, std::nullopt));
        QVERIFY(rig.local.publish({rig.position(20), true, rig.clock.now()}, std::nullopt));
        QVERIFY(rig.local.service().data == rig.position(20));
        QVERIFY(rig.local.withholdPosition(std::nullopt));
        QVERIFY(!rig.local.isDataKnown());
    }

    void restoredDatabaseLearnsUntilItsGenerationIsConfirmed()
    {
        EngineComponents rig;
        rig.readLocalData(20);
        DataRead restored{rig.position(10), true, rig.clock.now()};
        restored.generation = 1;
        QVERIFY(rig.local.recordRead(restored));
        QVERIFY(rig.local.withDataState({}).isLearner);
        QVERIFY(rig.local.countedPosition(restored.position).token == Term{});

        Heartbeat heartbeat;
        heartbeat.isCaughtUp = true;
        heartbeat.caughtUpGeneration = 0;
        rig.local.considerCaughtUp(rig.n2, heartbeat);
        QVERIFY(rig.local.isLearner());
        heartbeat.caughtUpGeneration = 1;
        rig.local.considerCaughtUp(rig.n2, heartbeat);
        QVERIFY(!rig.local.isLearner());
        QVERIFY(rig.local.hasOwnData());
    }

    void durableFieldsSurviveARestart()
    {
        EngineComponents rig;
        const Commitment stored{{}, {}, {}, true, false, 3, 77, rig.position(9)};
        const LocalMachine restarted(rig.clock, rig.outbox, rig.cluster, {}, stored);
        QVERIFY(restarted.withDataState({}) == stored);
    }
};

QTEST_GUILESS_MAIN(TestLocalMachine)
#include "tst_local_machine.moc"
