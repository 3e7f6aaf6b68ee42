// When are commits protected (J1), and when has a replica caught up (J2)?

#include "election/replica_tracker.h"
#include "engine_components.h"

using namespace clustd;
using namespace clustd::test;

class TestReplicaTracker : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void commitsAreProtectedOnceThePrimaryConfirmsTheRule()
    {
        EngineComponents rig(Replication::Synchronous);
        const Mandate mandate = rig.becomeMaster();
        rig.replicas.updateCommitRule(&mandate);
        QCOMPARE(rig.replicas.commitRule()->requiredAckCount, 1U);
        QVERIFY(!rig.replicas.areCommitsProtected(mandate));
        const ReplicationSeen report{1, {rig.n2}, *rig.replicas.commitRule()};
        QVERIFY(rig.replicas.recordReport(report));
        QVERIFY(!rig.replicas.recordReport(report));
        QVERIFY(rig.replicas.areCommitsProtected(mandate));
        rig.replicas.beginTenure();
        QVERIFY(!rig.replicas.areCommitsProtected(mandate));
    }

    void firstBarrierToleratesNoLag()
    {
        EngineComponents rig;
        Mandate mandate = rig.becomeMaster();
        rig.hear(rig.n2).reached = rig.position(899);
        mandate.barriers.recordPrimaryPosition(rig.position(1000), rig.clock.now());
        QVERIFY(!rig.replicas.hasCaughtUp(mandate, rig.n2));
        rig.hear(rig.n2).reached = rig.position(900);
        QVERIFY(rig.replicas.hasCaughtUp(mandate, rig.n2));
        QVERIFY(!rig.replicas.hasReachedFirstBarrier(mandate, rig.n2));
        rig.hear(rig.n2).reached = rig.position(1000);
        QVERIFY(rig.replicas.hasReachedFirstBarrier(mandate, rig.n2));
    }
};

QTEST_GUILESS_MAIN(TestReplicaTracker)
#include "tst_replica_tracker.moc"
