// Do database servers restart one at a time (J6)?

#include "election/restart_turns.h"
#include "engine_components.h"

using namespace clustd;
using namespace clustd::test;

class TestRestartTurns : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void turnPassesOnWhenTheRestartHasFinished()
    {
        EngineComponents rig;
        RestartTurns turns(rig.clock, rig.outbox, rig.cluster, rig.local, rig.master);
        rig.hear(rig.n3).membership.restart = PlannedRestart::Waiting;
        turns.assignRestartTurn();
        rig.hear(rig.n2).membership.restart = PlannedRestart::Waiting;
        turns.assignRestartTurn();
        QVERIFY(turns.isTurnOf(rig.n3));
        rig.hear(rig.n3).membership.restart = PlannedRestart::None;
        turns.assignRestartTurn();
        QVERIFY(turns.isTurnOf(rig.n2));
        turns.endTenure();
        QVERIFY(!turns.isTurnOf(rig.n2));
    }

    void followerWaitsForItsTurn()
    {
        EngineComponents rig;
        RestartTurns turns(rig.clock, rig.outbox, rig.cluster, rig.local, rig.master);
        rig.master.follow(node("n2"), Term{5}, 1s);
        SelfChanged machine = rig.local.state();
        machine.isRestartDue = true;
        QVERIFY(rig.local.update(machine, false));
        turns.trackRestart(false);
        QVERIFY(!turns.mayRestart());
        Heartbeat heartbeat;
        heartbeat.mayRestart = true;
        turns.recordHeartbeat(heartbeat);
        QVERIFY(turns.mayRestart());
    }
};

QTEST_GUILESS_MAIN(TestRestartTurns)
#include "tst_restart_turns.moc"
