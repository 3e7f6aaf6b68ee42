// How long is a named successor awaited and announced (M6)?

#include "election/nominee.h"
#include "engine_components.h"

using namespace clustd;
using namespace clustd::test;

class TestNominee : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void reachableSuccessorIsAwaitedForOnePromise()
    {
        EngineComponents rig;
        Nominee nominee(rig.clock, rig.cluster, rig.local, rig.master);
        const ReleasedIncarnation release{node("n3"), Term{5}};
        nominee.record(rig.n2, false, release);
        nominee.callElection(rig.clock.now() + 1min);
        QVERIFY(!nominee.awaitsSuccessor());
        rig.hear(rig.n2);
        QVERIFY(nominee.awaitsSuccessor());
        rig.advance(rig.timing.promise);
        rig.hear(rig.n2);
        QVERIFY(!nominee.awaitsSuccessor());
    }

    void nominationIsRelayedWithItsReleaseUntilThereIsAMaster()
    {
        EngineComponents rig;
        Nominee nominee(rig.clock, rig.cluster, rig.local, rig.master);
        const ReleasedIncarnation release{node("n3"), Term{5}};
        nominee.record(rig.n2, false, release);
        QVERIFY(nominee.nominationToRelay(release) == Nomination{rig.n2});
        QVERIFY(!nominee.nominationToRelay(ReleasedIncarnation{node("n3"), Term{6}}));
        rig.master.follow(node("n2"), Term{6}, 1s);
        QVERIFY(!nominee.nominationToRelay(release));
    }
};

QTEST_GUILESS_MAIN(TestNominee)
#include "tst_nominee.moc"
