// Which machines are trusted, reachable and addressed (S3, S5, S6)?

#include "election/cluster_members.h"
#include "engine_components.h"

using namespace clustd;
using namespace clustd::test;

class TestClusterMembers : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void removedVoterCountsUntilTheChangeIsComplete()
    {
        EngineComponents rig;
        rig.cluster.configure({{rig.n2}, true, {}, voters({"n1", "n2"})}, std::nullopt);
        rig.cluster.beginChange(
            VoterSet({Term{5}, 2}, voters({"n1", "n2"}), kIdentity), "remove n3");
        QVERIFY(rig.cluster.isTrusted(node("n3")));
        rig.cluster.completeChange();
        QVERIFY(!rig.cluster.isTrusted(node("n3")));
        QVERIFY(rig.cluster.nonMembers() == std::vector{rig.n3});
    }

    void abandonedChangeRemembersThePreviousSet()
    {
        EngineComponents rig;
        rig.cluster.beginChange(
            VoterSet({Term{5}, 2}, voters({"n1", "n2"}), kIdentity), "remove n3");
        rig.cluster.abandonChange();
        QVERIFY(!rig.cluster.oldSet());
        QVERIFY(rig.cluster.provenSet() == rig.stored.set);
        rig.cluster.adopt(voterSet({Term{6}, 3}, voters({"n2"}), {}), rig.n2);
        QVERIFY(!rig.cluster.provenSet());
        QVERIFY(rig.cluster.set()->identity() == kIdentity);
    }

    void lossOfTheQuorumIsReportedOnce()
    {
        EngineComponents rig;
        rig.hear(rig.n2);
        rig.cluster.watchQuorum();
        rig.advance(3 * rig.timing.heartbeat + 1ms);
        rig.cluster.watchQuorum();
        rig.cluster.watchQuorum();
        const Effects effects = rig.outbox.takeEffects();
        QVERIFY(effects.notices.size() == 1 && effects.notices[0].kind == EventKind::QuorumLost);
    }

    void broadcastsReachABoundedNumberOfNonMembers()
    {
        EngineComponents rig;
        for (int i = 0; i < 40; ++i)
            rig.cluster.addNonMember(NodeId{"x" + std::to_string(i)});
        rig.cluster.sendToAll(Recover{});
        QCOMPARE(rig.outbox.takeEffects().send.size(), std::size_t(2 + 16));
        rig.cluster.sendToVoters(Recover{});
        QCOMPARE(rig.outbox.takeEffects().send.size(), std::size_t(2));
    }
};

QTEST_GUILESS_MAIN(TestClusterMembers)
#include "tst_cluster_members.moc"
