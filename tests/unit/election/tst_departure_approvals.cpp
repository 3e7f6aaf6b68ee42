// When does the master allow a machine to leave the cluster (J4)?

#include "scripted_cluster.h"

using namespace clustd;
using namespace clustd::test;

class TestDepartureApprovals : public QObject
{
    Q_OBJECT

    using Verdict = Approval::Verdict;

    static Approval askToLeave(ScriptedCluster &cluster, const char *name)
    {
        return cluster.hand.step(ApprovalAsked{ApprovalAsked::Command::Leave, NodeId{name}})
            .approval.value();
    }

private Q_SLOTS:
    void theMasterRemainsAsTheOnlyVoterOfThree()
    {
        ScriptedCluster cluster;
        const Approval approval = askToLeave(cluster, "n3");
        QCOMPARE(approval.verdict, Verdict::Approved);
        QCOMPARE(approval.voters, std::vector{NodeId{"n1"}});
        QVERIFY(!approval.isDone);
        QVERIFY(!approval.endsSynchronous);
    }

    void theSuccessorOfALeavingMasterBecomesTheOnlyVoter()
    {
        ScriptedCluster cluster;
        cluster.followers["n2"].isEligible = false;
        cluster.runFor(200ms);
        const Approval approval = askToLeave(cluster, "n1");
        QCOMPARE(approval.verdict, Verdict::Approved);
        QCOMPARE(approval.voters, std::vector{NodeId{"n3"}});
    }

    void theApprovalAnnouncesTheEndOfSynchronousReplication()
    {
        ScriptedCluster cluster(ScriptedCluster::kSynchronous);
        const Approval approval = askToLeave(cluster, "n3");
        QCOMPARE(approval.verdict, Verdict::Approved);
        QVERIFY(approval.endsSynchronous);
    }

    void aDepartureIsDoneOnceTheVoterSetHasChanged()
    {
        ScriptedCluster cluster;
        cluster.membership("n3").isLeaving = true;
        cluster.runFor(200ms);
        QVERIFY(!askToLeave(cluster, "n3").isDone);
        cluster.runFor(2s);
        QVERIFY(askToLeave(cluster, "n3").isDone);
        QCOMPARE(cluster.hand.view().set->members(), voters({"n1"}));
    }

    void aSecondDepartureWaitsForTheFirst()
    {
        ScriptedCluster cluster;
        cluster.membership("n3").isLeaving = true;
        cluster.runFor(200ms);
        Approval approval = askToLeave(cluster, "n2");
        QCOMPARE(approval.verdict, Verdict::Pending);
        QVERIFY2(approval.why.starts_with("n3 is leaving"), approval.why.c_str());
        cluster.runFor(200ms);
        approval = askToLeave(cluster, "n2");
        QCOMPARE(approval.verdict, Verdict::Pending);
        QCOMPARE(approval.why.c_str(), "the voter set is changing");
    }

    void anApprovedMachineCannotTakeOverUntilItsReservationExpires()
    {
        ScriptedCluster cluster;
        QCOMPARE(askToLeave(cluster, "n3").verdict, Verdict::Approved);
        const HandOverAsked trial{1, HandOverReason::Switchover, NodeId{"n3"}, true, true};
        cluster.runFor(1s);
        QCOMPARE(cluster.hand.step(trial).answers.at(0).why.c_str(), "n3 is not eligible");
        cluster.runFor(cluster.hand.timing.failoverWithin);
        QVERIFY(cluster.hand.step(trial).answers.at(0).accepted);
    }

    void aDepartureWaitsDuringASwitchover()
    {
        ScriptedCluster cluster;
        cluster.hand.step(HandOverAsked{1, HandOverReason::Switchover, NodeId{"n2"}, true});
        const Approval approval = askToLeave(cluster, "n3");
        QCOMPARE(approval.verdict, Verdict::Pending);
        QCOMPARE(approval.why.c_str(), "the master is handing over");
    }
};

QTEST_GUILESS_MAIN(TestDepartureApprovals)
#include "tst_departure_approvals.moc"
