// For which machines, and for how long, does a machine wait after a clean stop (D13)?

#include "election/clean_stop_wait.h"
#include "engine_components.h"

using namespace clustd;
using namespace clustd::test;

namespace {

/// n1 has restarted with its data at offset 1000. It was stopped in term 5.
struct RestartedMachine : EngineComponents
{
    explicit RestartedMachine(
        const char *lastMaster, Replication replication = Replication::Asynchronous)
        : EngineComponents(replication)
        , wait(clock, outbox, votes, cluster, local, master, replicas,
              CleanStop{NodeId{lastMaster}, Term{5}})
    {
        local.beginPublishing();
        const bool isPublished = local.publish({position(1000), true, clock.now()}, std::nullopt);
        QTest::qVerify(isPublished, "isPublished", "", __FILE__, __LINE__);
    }

    void report(const NodeId &id, std::optional<std::uint64_t> offset, Term term = Term{5},
        Phase phase = Phase::None)
    {
        hear(id).service.data = offset ? std::optional(position(*offset)) : std::nullopt;
        NodeStatus status;
        status.term = term;
        status.state = stateText(phase);
        status.set = stored.set;
        wait.recordStatus(id, status);
    }

    void follow(const char *id)
    {
        master.follow(node(id), Term{5}, 1s);
        wait.recordHeartbeat(NodeId{id}, Term{5});
    }

    [[nodiscard]] bool isStillWaiting() { return !wait.update() && wait.isWaiting(); }

    CleanStopWait wait;
};

} // namespace

class TestCleanStopWait : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void theLastMasterMustReportDataThatAreNoNewer()
    {
        RestartedMachine rig("n2");
        rig.report(rig.n2, std::nullopt);
        QVERIFY(rig.isStillWaiting());
        rig.report(rig.n2, 0, Term{5}, Phase::Fencing);
        QVERIFY(rig.isStillWaiting());
        rig.report(rig.n2, 1001);
        QVERIFY(rig.isStillWaiting());
        QVERIFY(rig.wait.awaitedMachines() == std::vector{rig.n2});
        rig.report(rig.n2, 1000);
        QVERIFY(!rig.isStillWaiting());
        QVERIFY(!rig.wait.recordToStore());
    }

    void thePlaceholderAfterAReleaseIsNoPosition()
    {
        RestartedMachine rig("n2");
        NodeStatus status;
        status.term = Term{5};
        status.set = rig.stored.set;
        status.released = ReleasedIncarnation{node("n2"), Term{5}};
        status.service.data = rig.position(0);
        rig.hear(rig.n2).service = status.service;
        rig.wait.recordStatus(rig.n2, status);
        QVERIFY(rig.isStillWaiting());
    }

    void theLastMasterNeedsOnlyAMajority()
    {
        RestartedMachine rig("n1");
        QVERIFY(rig.isStillWaiting());
        rig.report(rig.n2, std::nullopt);
        QVERIFY(!rig.isStillWaiting());
    }

    void afterALaterTermEveryMachineIsAwaited()
    {
        for (const char *lastMaster : {"n1", "n2", "", "removed"}) {
            RestartedMachine rig(lastMaster);
            rig.report(rig.n2, 1000, Term{6});
            QVERIFY(rig.isStillWaiting());
            QVERIFY(rig.wait.awaitedMachines() == std::vector{rig.n3});
            rig.report(rig.n3, 900, Term{6});
            QVERIFY(!rig.isStillWaiting());
        }
    }

    void aRestartAfterAPowerCutAddsNoWait()
    {
        RestartedMachine rig("");
        rig.report(rig.n2, 1000);
        QVERIFY(!rig.isStillWaiting());
    }

    void aRestoredMasterDoesNotSpeakForTheOthers()
    {
        RestartedMachine rig("n2");
        rig.report(rig.n2, 10);
        rig.hear(rig.n2).membership.isLearner = true;
        QVERIFY(rig.isStillWaiting());
    }

    void theTwoMinutesBeginWithAMajority()
    {
        RestartedMachine rig("n2");
        QVERIFY(rig.isStillWaiting());
        rig.advance(1h);
        rig.report(rig.n3, 1000);
        QVERIFY(rig.isStillWaiting());
        rig.advance(119s);
        QVERIFY(rig.isStillWaiting());
        rig.advance(1s);
        QVERIFY(!rig.isStillWaiting());
    }

    void aMachineThatReturnsJustInTimeMayStartItsDatabase()
    {
        RestartedMachine rig("n2");
        rig.report(rig.n3, 1000);
        QVERIFY(rig.isStillWaiting());
        for (const auto span : {119s, 29s}) {
            rig.advance(span);
            rig.report(rig.n2, std::nullopt);
            QVERIFY(rig.isStillWaiting());
        }
        rig.advance(1s);
        rig.report(rig.n2, std::nullopt);
        QVERIFY(!rig.isStillWaiting());
    }

    void synchronousReplicationNeedsNoWait()
    {
        RestartedMachine rig("n2", Replication::Synchronous);
        QVERIFY(!rig.isStillWaiting());
        rig.wait.recordShutdown();
        QVERIFY(!rig.wait.recordToStore());
    }

    void aHeartbeatErasesTheRecordExceptDuringAShutdown()
    {
        RestartedMachine rig("n2");
        rig.follow("n2");
        QVERIFY(!rig.wait.recordToStore());
        rig.wait.recordShutdown();
        rig.follow("n3");
        QVERIFY(rig.wait.recordToStore() == CleanStop({rig.n3, Term{5}}));
    }

    void theWaitResumesOnlyIfAHealthyMasterStopsBeforeReplicationBegins()
    {
        for (const std::string_view end : {"stops", "replicates", "fails", "dies"}) {
            RestartedMachine rig("n2");
            rig.follow("n2");
            rig.hear(rig.n2).service.lastRun = end == "fails" ? LastRun::Died : LastRun::Good;
            if (end == "replicates")
                rig.readLocalData(1000);
            QVERIFY(!rig.isStillWaiting());
            rig.wait.recordRelease({node("n2"), end == "dies" ? kForEver : Term{5}});
            QCOMPARE(rig.isStillWaiting(), end == "stops");
        }
    }

    void aServiceWithoutDataStoresNothing()
    {
        ElectionByHand hand;
        hand.step(HandOverAsked{1, HandOverReason::Shutdown, {}});
        QVERIFY(!hand.situation().cleanStop);
    }
};

QTEST_GUILESS_MAIN(TestCleanStopWait)
#include "tst_clean_stop_wait.moc"
