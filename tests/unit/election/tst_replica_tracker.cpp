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
        rig.replicas.beginTenure(ReplicaTracker::Win::Ordinary);
        QVERIFY(!rig.replicas.areCommitsProtected(mandate));
    }

    void aReportThatListsAReplicaIsNotApprovedForCommittingAlone()
    {
        EngineComponents rig(Replication::Synchronous);
        Mandate mandate = rig.becomeMaster();
        rig.replicas.beginTenure(ReplicaTracker::Win::ReplacedData);
        rig.replicas.updateCommitRule(&mandate);
        QVERIFY(!rig.replicas.membersWithDueRoles(mandate));
        QVERIFY(rig.replicas.recordReport({1, {}}));
        const auto members = rig.replicas.membersWithDueRoles(mandate);
        QVERIFY(members);
        const VoterSet before = *rig.cluster.set();
        rig.cluster.beginChange(
            VoterSet({mandate.token, 9}, *members, before.identity(), before.policy()), {});
        QCOMPARE(rig.replicas.aloneSince(mandate), 0U);
        rig.cluster.completeChange();
        QCOMPARE(rig.replicas.aloneSince(mandate), 1U);
        QVERIFY(rig.replicas.recordReport({2, {rig.n2}, *rig.replicas.commitRule()}));
        QCOMPARE(rig.replicas.aloneSince(mandate), 0U);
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
