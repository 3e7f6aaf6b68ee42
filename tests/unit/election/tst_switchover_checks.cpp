// Does the master check its successor before and after it stops the service (M7, M8)?

#include "scripted_cluster.h"

using namespace clustd;
using namespace clustd::test;

class TestSwitchoverChecks : public QObject
{
    Q_OBJECT

    static constexpr Term kToken = ScriptedCluster::kToken;

    /// Requests a switchover that may wait for two seconds, and returns the master's answer.
    static Answer requestSwitchover(
        ScriptedCluster &cluster, std::optional<NodeId> to = NodeId{"n2"})
    {
        cluster.runFor(1s); // The followers report their scripted state first.
        HandOverAsked request{1, HandOverReason::Switchover, std::move(to), true};
        request.waitUntil = cluster.now() + 2s;
        Effects effects = cluster.hand.step(request);
        ElectionByHand::add(effects, cluster.runFor(2s));
        return effects.answers.at(0);
    }

    /// In the master's configuration, replaces n2 with a machine that has never connected.
    static void unlistN2(ScriptedCluster &cluster)
    {
        cluster.hand.step(WantedChanged{{NodeId{"n3"}}, false, {"ws://n4:3001"}, {}});
    }

private Q_SLOTS:
    void aLaggingSuccessorIsRefused()
    {
        ScriptedCluster cluster(ScriptedCluster::kAsynchronous);
        cluster.followers["n2"].position = {kToken, 99};
        const Answer answer = requestSwitchover(cluster);
        QVERIFY2(answer.why.starts_with("n2 is behind the master (position 99 of 100)"),
            answer.why.c_str());
        QCOMPARE(cluster.hand.view().phase, Phase::Active);
    }

    void aSuccessorWithDataOfAnEarlierTermIsRefused()
    {
        ScriptedCluster cluster(ScriptedCluster::kAsynchronous);
        cluster.followers["n2"].position = {Term{5}, 500};
        QVERIFY(
            requestSwitchover(cluster).why.starts_with("n2 is not replicating from the master"));
    }

    void aSuccessorThatReportsMissingWritesIsRefused()
    {
        ScriptedCluster cluster(ScriptedCluster::kAsynchronous);
        cluster.membership("n2").lacksOnlyWrites = true;
        QVERIFY(requestSwitchover(cluster).why.starts_with("n2 has not caught up with the master"));
    }

    void aSuccessorThatHasJustStartedIsRefused()
    {
        ScriptedCluster cluster;
        cluster.membership("n2").isInQuietStart = true;
        QCOMPARE(requestSwitchover(cluster).why.c_str(),
            "n2 has just started, and cannot be elected yet");
    }

    void theRefusalNamesTheVotersThatCannotVote()
    {
        ScriptedCluster cluster;
        cluster.membership("n2").isLearner = true;
        cluster.membership("n3").isInQuietStart = true;
        QCOMPARE(requestSwitchover(cluster).why.c_str(),
            "too few voters could elect another master; n2 has not caught up yet; n3 has just "
            "started");
    }

    void theNextReplicaIsChosenIfThePreferredOneLags()
    {
        ScriptedCluster cluster(ScriptedCluster::kAsynchronous);
        cluster.followers["n2"].position = {kToken, 99};
        QCOMPARE(requestSwitchover(cluster, std::nullopt).successor, NodeId{"n3"});
    }

    void anUnlistedVoterIsNoSuccessor()
    {
        ScriptedCluster cluster(ScriptedCluster::kAsynchronous);
        unlistN2(cluster);
        QVERIFY(requestSwitchover(cluster).why.starts_with("n2 is missing from cluster.machines"));
        QCOMPARE(requestSwitchover(cluster, std::nullopt).successor, NodeId{"n3"});
    }

    void anUnlistedVoterMayTakeOverAServiceWithoutData()
    {
        ScriptedCluster cluster;
        unlistN2(cluster);
        QVERIFY(requestSwitchover(cluster).accepted);
    }

    void theRefusalNamesAnUnlistedVoterIfNoOtherIsLeft()
    {
        ScriptedCluster cluster(ScriptedCluster::kAsynchronous);
        unlistN2(cluster);
        cluster.followers["n3"].isReachable = false;
        QVERIFY(requestSwitchover(cluster, std::nullopt).why.starts_with("n2 is missing from"));
    }

    void aSuccessorThatIsUnlistedDuringTheStopIsReplaced()
    {
        ScriptedCluster cluster(ScriptedCluster::kAsynchronous);
        QVERIFY(requestSwitchover(cluster).accepted);
        unlistN2(cluster);
        cluster.runFor(50ms);
        cluster.hand.step(ServiceStopped{kToken});
        cluster.hand.persisted(); // The machine that has never connected raises the floor (D12).
        QCOMPARE(sentTo<Released>("n3", cluster.runFor(400ms)).successor, NodeId{"n3"});
    }

    void theSwitchoverIsCancelledIfOnlyAnUnlistedVoterRemains()
    {
        ScriptedCluster cluster(ScriptedCluster::kAsynchronous);
        unlistN2(cluster);
        QVERIFY(requestSwitchover(cluster, NodeId{"n3"}).accepted);
        cluster.followers["n3"].isReachable = false;
        cluster.runFor(1s);
        cluster.hand.step(ServiceStopped{kToken});
        const Effects effects = cluster.runFor(3200ms);
        QVERIFY(effects.moveCancelled);
        QVERIFY(sent<Released>(effects).empty());
    }

    void theMasterStepsDownOnceTheSuccessorHasTheLastWrite()
    {
        ScriptedCluster cluster(ScriptedCluster::kAsynchronous);
        QVERIFY(requestSwitchover(cluster).accepted);
        cluster.primaryPosition = {kToken, 101};
        cluster.runFor(50ms);
        cluster.hand.step(ServiceStopped{kToken});
        QVERIFY(sent<Released>(cluster.runFor(1s)).empty());
        cluster.followers["n2"].position = cluster.primaryPosition;
        QCOMPARE(sentTo<Released>("n2", cluster.runFor(400ms)).successor, NodeId{"n2"});
    }

    void theSwitchoverIsCancelledIfTheLastWriteNeverArrives()
    {
        ScriptedCluster cluster(ScriptedCluster::kAsynchronous);
        QVERIFY(requestSwitchover(cluster).accepted);
        cluster.primaryPosition = {kToken, 101};
        cluster.runFor(50ms);
        cluster.hand.step(ServiceStopped{kToken});
        const Effects effects = cluster.runFor(3200ms);
        QVERIFY(effects.moveCancelled.value_or("").starts_with(
            "n2 is behind the master (position 100 of 101)"));
        QVERIFY(sent<Released>(effects).empty());
        QVERIFY(!sent<PreVote>(effects).empty());
    }

    void theStopSaysWhetherTheServiceMayStay()
    {
        const auto mayStayHere = [](ScriptedCluster &&cluster, HandOverReason reason) {
            cluster.runFor(1s);
            HandOverAsked request{1, reason, std::nullopt, true};
            request.waitUntil = cluster.now() + 2s;
            Effects effects = cluster.hand.step(request);
            ElectionByHand::add(effects, cluster.runFor(2s));
            return effects.service.at(0).mayStayHere;
        };
        QVERIFY(!mayStayHere(ScriptedCluster(), HandOverReason::Switchover));
        QVERIFY(mayStayHere(ScriptedCluster(), HandOverReason::NewData));
        QVERIFY(mayStayHere(
            ScriptedCluster(ScriptedCluster::kAsynchronous), HandOverReason::Switchover));
    }

    void aStopSaysWhetherTheMoveIsAutomatic()
    {
        for (const HandOverReason reason :
            {HandOverReason::Switchover, HandOverReason::Unhealthy}) {
            ScriptedCluster cluster;
            cluster.runFor(1s);
            HandOverAsked request{1, reason, std::nullopt, true};
            request.waitUntil = cluster.now() + 2s;
            Effects effects = cluster.hand.step(request);
            ElectionByHand::add(effects, cluster.runFor(2s));
            QCOMPARE(effects.service.at(0).isAutomatic, reason == HandOverReason::Unhealthy);
        }
    }

    void noSuccessorIsNamedIfTheLeaseEndsDuringTheFinalCheck()
    {
        ScriptedCluster cluster(ScriptedCluster::kAsynchronous);
        QVERIFY(requestSwitchover(cluster).accepted);
        cluster.primaryPosition = {kToken, 101};
        cluster.runFor(50ms);
        cluster.hand.step(ServiceStopped{kToken});
        cluster.followers["n2"].isReachable = false;
        cluster.followers["n3"].isReachable = false;
        const Effects effects = cluster.runFor(cluster.hand.timing.lease);
        QVERIFY(!sentTo<Released>("n2", effects).successor);
        QVERIFY(!hasCommand(effects, ServiceCommand::Kind::Fence));
    }
};

QTEST_GUILESS_MAIN(TestSwitchoverChecks)
#include "tst_switchover_checks.moc"
