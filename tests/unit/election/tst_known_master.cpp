// When does a follower give up its master (V5, V6, U6)?

#include "election/known_master.h"
#include "engine_components.h"

using namespace clustd;
using namespace clustd::test;

class TestKnownMaster : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void masterIsLostAtTheTimeout()
    {
        EngineComponents rig;
        rig.master.follow(node("n2"), Term{5}, 1s);
        QVERIFY(rig.master.nextDeadline() == rig.clock.now() + 1s);
        rig.advance(999ms);
        rig.master.checkTimeout();
        QVERIFY(rig.master.isFollowing());
        rig.advance(1ms);
        rig.master.checkTimeout();
        QVERIFY(!rig.master.current());
    }

    void releaseMustCoverTheIncarnationAndTheTerm()
    {
        EngineComponents rig;
        rig.master.follow(node("n2"), Term{5}, 1s);
        rig.master.handleRelease({node("n2"), Term{4}});
        rig.master.handleRelease({node("n2", 2), Term{5}});
        QVERIFY(rig.master.isFollowing());
        rig.master.handleRelease({node("n2"), Term{5}});
        QVERIFY(!rig.master.current());
    }

    void masterGetsTimeToResumeAfterANetworkOutage()
    {
        EngineComponents rig;
        rig.master.follow(node("n2"), Term{5}, 1s);
        rig.advance(1s);
        rig.hear(rig.n3);
        QVERIFY(rig.master.awaitsLastMaster());
        for (int i = 0; i < 5; ++i) {
            rig.advance(rig.timing.promise / 5);
            rig.hear(rig.n3);
        }
        QVERIFY(!rig.master.awaitsLastMaster());
    }
};

QTEST_GUILESS_MAIN(TestKnownMaster)
#include "tst_known_master.moc"
