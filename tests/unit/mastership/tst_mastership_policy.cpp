// When does the role leave this machine, and when is its service started again, without a person's
// word?

#include "mastership/mastership_policy.h"

#include <QTest>

#include <algorithm>

namespace clustd::mastership {

using namespace std::chrono_literals;
using election::HandOverReason;
using election::LastRun;
using election::Phase;

class TestMastershipPolicy : public QObject
{
    Q_OBJECT

private:
    /// An active master of token 5 and two others that could take over, at a time that only moves
    /// by hand.
    struct Machine
    {
        explicit Machine(RoleSettings settings = {}, bool hasQuorum = true)
            : policy({settings, hasQuorum})
        {
            outlook.successors.resize(2);
            outlook.successors[0].id = NodeId{"n2"};
            outlook.successors[1].id = NodeId{"n3"};
            step(TimePassed{});
            step(CleanUpEnded{true, {}});
            outlook.situation.role = election::Role::Master;
            outlook.situation.phase = Phase::Active;
            outlook.situation.token = Term{5};
            step(TimePassed{});
            step(ServiceChecked{});
        }
        Actions step(const PolicyEvent &event) { return last = policy.step(event, outlook, now); }
        Actions after(Duration span)
        {
            now += span;
            return step(TimePassed{});
        }
        Actions dies(const char *driver = "web")
        {
            return step(DriverFailed{driver, "exited", true, true, {}, false});
        }
        Actions doesNotStart()
        {
            return step(DriverFailed{"web", "no such program", false, true, {}, false});
        }
        Actions recovers()
        {
            step(DriverRecovered{"web"});
            return step(ServiceChecked{});
        }
        [[nodiscard]] bool isRestarted() const
        {
            return last.orders.size() == 1 && last.orders[0].kind == ServiceOrder::Kind::Restart;
        }
        [[nodiscard]] bool isHandedOver(HandOverReason reason = HandOverReason::Unhealthy) const
        {
            return last.handOvers.size() == 1 && last.handOvers[0].reason == reason;
        }
        [[nodiscard]] bool isRaised(PolicyAlarm alarm) const
        {
            return std::any_of(
                last.alarms.begin(), last.alarms.end(), [&](const AlarmChange &change) {
                    return change.alarm == alarm && change.isRaised;
                });
        }
        /// All others have tried it since it last worked.
        void allHaveFailed(LastRun how)
        {
            for (election::Successor &successor : outlook.successors)
                successor.lastRun = how;
        }

        MastershipPolicy policy;
        Outlook outlook;
        Instant now{1h};
        Actions last;
    };

    static RoleSettings paused()
    {
        RoleSettings settings;
        settings.isPaused = true;
        return settings;
    }

    static DriverFailed checkFailed(Duration startTook)
    {
        DriverFailed failure{"web", "check exited with code 1", true, true, {}, false};
        failure.startTook = startTook;
        return failure;
    }

private Q_SLOTS:
    void isNotEligibleBeforeItIsKnownThatNothingIsLeft()
    {
        MastershipPolicy policy({});
        const Instant now{1h};
        const Actions first = policy.step(TimePassed{}, {}, now);
        QCOMPARE(first.orders.size(), std::size_t(1));
        QCOMPARE(first.orders[0].kind, ServiceOrder::Kind::CleanUp);
        QVERIFY(!first.self->barred.empty());
        const Actions unsure = policy.step(CleanUpEnded{false, "pid 7 is left"}, {}, now);
        QVERIFY(unsure.alarms.at(0).text.find("pid 7 is left") != std::string::npos);
        QVERIFY(policy.step(TimePassed{}, {}, now + 9s).orders.empty());
        QCOMPARE(policy.step(TimePassed{}, {}, now + 10s).orders.size(), std::size_t(1));
        QVERIFY(policy.step(CleanUpEnded{true, {}}, {}, now + 11s).self->barred.empty());
    }

    void aCheckThatFailsAgainAfterAFailbackDelaysTheNextOne()
    {
        RoleSettings settings;
        settings.failback = 5s;
        Machine m(settings);
        const ChecksJudged failed{false, true, {NodeId{"n2"}}, {NodeId{"n1"}}};
        m.outlook.situation.master = NodeId{"n1"};
        QVERIFY(!m.step(failed).isUnhealthy && m.isHandedOver(HandOverReason::FailedCheck));
        m.outlook.situation.master = NodeId{"n2"};
        m.step(ChecksJudged());
        m.now += 5s;
        m.outlook.situation.master = NodeId{"n1"};
        QVERIFY(m.step(failed).isUnhealthy && m.isHandedOver(HandOverReason::FailedCheck));
        QVERIFY(!m.after(1s).isUnhealthy);
    }

    void aStopThatIsKnownNotToWorkIsAnAlarm()
    {
        Machine m;
        m.outlook.situation.phase = Phase::None;
        m.step(CleanUpEnded{true, "web: stop exited with code 127"});
        QVERIFY(m.isRaised(PolicyAlarm::StopBroken));
        QVERIFY(m.policy.self().barred.empty());
        m.after(59s);
        QVERIFY(m.last.orders.empty());
        m.after(1s);
        QCOMPARE(m.last.orders.at(0).kind, ServiceOrder::Kind::CleanUp);
        m.step(CleanUpEnded{true, {}});
        QCOMPARE(m.last.alarms.size(), std::size_t(1));
        QVERIFY(!m.last.alarms[0].isRaised);
    }

    void whatWorkedIsRestartedWhereItIs()
    {
        Machine m;
        for (int death = 0; death < 3; ++death) {
            m.now += 12s;
            m.dies();
            QVERIFY(m.isRestarted());
            QCOMPARE(m.last.orders[0].drivers, std::vector<std::string>{"web"});
            QVERIFY(m.last.handOvers.empty());
            m.recovers();
        }
        // The fourth within a minute.
        m.now += 12s;
        m.dies();
        QVERIFY(m.isHandedOver());
        QVERIFY(m.last.isUnhealthy);
    }

    /// A preferred machine would wait a day for its role because of a server that all lacked.
    void whatFailsEverywhereIsNoFaultOfThisMachine()
    {
        Machine m;
        m.allHaveFailed(LastRun::DidNotStart);
        m.doesNotStart();
        QVERIFY(!m.last.isUnhealthy);
        // Until it could run elsewhere.
        m.outlook.successors[0].lastRun = LastRun::Good;
        m.after(1ms);
        QVERIFY(m.last.isUnhealthy && m.isHandedOver());
    }

    void theBudgetOfRestartsComesBackWithTime()
    {
        Machine m;
        for (int death = 0; death < 20; ++death) {
            m.now += 21s;
            m.dies();
            QVERIFY(m.isRestarted());
            m.recovers();
        }
    }

    /// `timeouts.start` is for the longest start of all; nobody is served meanwhile.
    void aRestartThatDoesNotHelpIsGivenUpWhereOthersCanServe_data()
    {
        QTest::addColumn<int>("startTookMs");
        QTest::addColumn<int>("patienceMs");
        QTest::newRow("starts are quick") << 20 << 2000;
        QTest::newRow("starts take their time") << 5000 << 10'000;
    }
    void aRestartThatDoesNotHelpIsGivenUpWhereOthersCanServe()
    {
        QFETCH(int, startTookMs);
        QFETCH(int, patienceMs);
        const Duration patience = std::chrono::milliseconds(patienceMs);
        Machine m;
        m.step(checkFailed(std::chrono::milliseconds(startTookMs)));
        QVERIFY(m.isRestarted());
        QCOMPARE(m.last.wakeAt, m.now + patience);
        m.after(patience - 1ms);
        QVERIFY(m.last.handOvers.empty());
        m.after(1ms);
        QVERIFY(m.isHandedOver());
        QVERIFY(m.last.isUnhealthy);
    }

    void aRestartThatDoesNotHelpHasAllItsTimeWhereNobodyElseCanServe()
    {
        Machine m;
        m.allHaveFailed(LastRun::Died);
        m.step(checkFailed(20ms));
        for (int second = 0; second < 29; ++second) {
            m.after(1s);
            QVERIFY(m.last.handOvers.empty());
            QVERIFY(m.last.orders.empty());
            QVERIFY(m.last.wakeAt >= m.now + 1s);
        }
        // Until a machine comes back that could.
        m.outlook.successors[0].lastRun = LastRun::Good;
        m.after(1s);
        QVERIFY(m.isHandedOver());
    }

    /// What rests on the one that failed is restarted too, and may be what hangs.
    void aRestartLastsUntilAllWorks()
    {
        Machine m;
        m.step(checkFailed(20ms));
        m.step(DriverRecovered{"web"});
        QVERIFY(m.policy.service().isFailing());
        m.after(2s);
        QVERIFY(m.isHandedOver());

        Machine other;
        other.step(checkFailed(20ms));
        other.recovers();
        QVERIFY(!other.policy.service().isFailing());
        other.after(1min);
        QVERIFY(other.last.handOvers.empty());
    }

    /// The daemon was replaced meanwhile.
    void aRestartThatIsUnderWayIsNotOrderedAgain()
    {
        Machine m;
        DriverFailed failure = checkFailed(20ms);
        failure.isRestarting = true;
        m.step(failure);
        QVERIFY(m.last.orders.empty());
        QVERIFY(m.policy.service().isFailing());
        m.after(2s);
        QVERIFY(m.isHandedOver());
    }

    void duringAPauseWhatStopsStaysStopped_data()
    {
        QTest::addColumn<bool>("movesRole");
        QTest::addColumn<bool>("isOutsideRole");
        QTest::newRow("the service") << true << false;
        QTest::newRow("what the service does without") << false << false;
        QTest::newRow("what runs on every machine") << true << true;
    }
    void duringAPauseWhatStopsStaysStopped()
    {
        QFETCH(bool, movesRole);
        QFETCH(bool, isOutsideRole);
        Machine m;
        if (isOutsideRole)
            m.outlook.situation.phase = Phase::None;
        m.step(paused());
        m.step(DriverFailed{"web", "killed by signal 15", true, movesRole, {}, isOutsideRole});
        const auto isHeld = [](const AlarmChange &change) {
            return change.isRaised && change.text.find("clustd resume") != std::string::npos;
        };
        QVERIFY(std::any_of(m.last.alarms.begin(), m.last.alarms.end(), isHeld));
        for (int minute = 0; minute < 60; ++minute) {
            QVERIFY(m.last.orders.empty());
            QVERIFY(m.last.handOvers.empty());
            QVERIFY(m.last.wakeAt > m.now + 1s);
            m.after(1min);
        }
        m.step(RoleSettings{});
        QVERIFY(m.last.orders.empty()); // Somebody may have started it, or it comes back itself.
        QVERIFY(m.last.wakeAt <= m.now + 1s);
        m.after(1s);
        QVERIFY(m.isRestarted());
    }

    void aPauseThatBeginsLaterStopsTheTries()
    {
        Machine m;
        m.allHaveFailed(LastRun::DidNotStart);
        m.doesNotStart();
        m.after(1s);
        QVERIFY(m.isRestarted()); // What has begun is finished.
        m.step(paused());
        m.doesNotStart();
        m.outlook.successors[0].lastRun = LastRun::Good;
        m.after(1h);
        QVERIFY(m.last.orders.empty());
        QVERIFY(m.last.handOvers.empty());
    }

    /// Somebody may have started something by hand where this machine is not master.
    void duringAPauseNothingIsCleanedUpAgain()
    {
        MastershipPolicy policy({paused()});
        const Instant now{1h};
        QCOMPARE(policy.step(TimePassed{}, {}, now).orders.size(), std::size_t(1));
        QVERIFY(policy.step(CleanUpEnded{true, {}}, {}, now).self->barred.empty());
        QVERIFY(policy.step(QuorumRegained{}, {}, now).orders.empty());
        QCOMPARE(policy.step(RoleSettings{}, {}, now + 1h).orders.size(), std::size_t(1));
    }

    void whatIsMissingHereMakesThisMachineTheLastChoice()
    {
        Machine m;
        m.outlook.situation.phase = Phase::None;
        m.step(MachineExamined{"web: not found: /no/such", {}, {"web"}});
        QVERIFY(m.isRaised(PolicyAlarm::CannotServe));
        QVERIFY(m.last.alarms.at(0).drivers == std::vector<std::string>{"web"});
        QCOMPARE(m.last.self->service.lastRun, LastRun::CannotStart);
        QVERIFY2(m.policy.self().barred.empty(), "it must try where nobody else can");
        RoleSettings maintained;
        maintained.maintenance = true;
        m.step(maintained);
        QVERIFY2(!m.last.alarms.at(0).isRaised, "somebody is working on it");
        m.step(RoleSettings{});
        QVERIFY(m.isRaised(PolicyAlarm::CannotServe));
        m.step(MachineExamined{});
        QCOMPARE(m.last.self->service.lastRun, LastRun::Good);
        QVERIFY(!m.last.alarms.at(0).isRaised);
    }

    void anExaminationIsRefutedByAServiceThatWorks()
    {
        Machine m;
        const MachineExamined wrong{"web: not found: /no/such"};
        m.step(wrong);
        m.after(kProvenAfter);
        QVERIFY(!m.last.alarms.at(0).isRaised);
        m.outlook.situation.phase = Phase::None;
        m.step(ServiceEnded{});
        m.step(wrong);
        QCOMPARE(m.policy.self().service.lastRun, LastRun::Good);
        m.step(MachineExamined{"web: another program is missing"});
        QCOMPARE(m.policy.self().service.lastRun, LastRun::CannotStart);
    }

    /// It had its try, and one that has only failed may do better.
    void whereItCannotRunTheRoleDoesNotStay()
    {
        Machine m;
        m.allHaveFailed(LastRun::DidNotStart);
        m.step(MachineExamined{"web: not found: /no/such"});
        m.doesNotStart();
        QVERIFY(m.isHandedOver());
    }

    void whatDoesNotStartGoesToAnotherMachineAtOnce()
    {
        Machine m;
        m.doesNotStart();
        QVERIFY(m.isHandedOver());
        QCOMPARE(m.last.self->service.lastRun, LastRun::DidNotStart);
        QCOMPARE(m.last.self->service.failedIn, Term{5});
    }

    void whereItFailedEverywhereItStaysAndPausesGrow()
    {
        Machine m;
        m.allHaveFailed(LastRun::DidNotStart);
        m.doesNotStart();
        QVERIFY(m.last.handOvers.empty());
        QVERIFY(m.last.orders.empty());
        QVERIFY(m.isRaised(PolicyAlarm::ServiceUnhealthy));
        for (const Duration pause : {1s, 2s, 4s, 8s, 16s, 32s, 60s, 60s}) {
            m.after(pause - 1ms);
            QVERIFY(m.last.orders.empty());
            m.after(1ms);
            QVERIFY(m.isRestarted());
            m.doesNotStart();
            QVERIFY(m.last.handOvers.empty());
        }
    }

    void whereItFailedEverywhereNoNewBudgetComes()
    {
        Machine m;
        m.allHaveFailed(LastRun::Died);
        int restarts = 0;
        const auto countRestarts = [&] {
            // Each comes up and fails its check at once.
            while (m.isRestarted()) {
                ++restarts;
                m.step(DriverRecovered{"web"});
                m.dies();
            }
        };
        m.dies();
        countRestarts();
        QCOMPARE(restarts, 3);
        for (int second = 0; second < 280; ++second) {
            m.after(1s);
            countRestarts();
        }
        // After 1, 2, 4, 8, 16, 32, 60, 60 and 60 s.
        QCOMPARE(restarts, 3 + 9);
    }

    void aMachineWhereItAtLeastCameUpIsBetter()
    {
        Machine m;
        m.allHaveFailed(LastRun::Died);
        m.doesNotStart();
        QVERIFY(m.isHandedOver());
    }

    void whenAMachineIsRepairedTheRoleGoesThere()
    {
        Machine m;
        m.allHaveFailed(LastRun::DidNotStart);
        m.doesNotStart();
        QVERIFY(m.last.handOvers.empty());
        m.outlook.successors[1].lastRun = LastRun::Good;
        std::swap(m.outlook.successors[0], m.outlook.successors[1]);
        m.after(500ms);
        QVERIFY(m.isHandedOver());
    }

    void whereItFailsEverywhereTheOthersHaveTheirTurn()
    {
        Machine m;
        m.allHaveFailed(LastRun::DidNotStart);
        m.outlook.successors[0].failedIn = Term{4};
        m.outlook.successors[1].failedIn = Term{3};
        m.doesNotStart();
        m.after(ServiceWatch::kTurnOfOthers - 1s);
        m.doesNotStart();
        QVERIFY(m.last.handOvers.empty());
        m.after(1s);
        QVERIFY(m.isHandedOver());
        QCOMPARE(m.last.handOvers[0].to, std::optional(NodeId{"n3"}));
    }

    void whatWorkedInBetweenDeservesNoPause()
    {
        Machine m;
        m.outlook.successors.clear();
        for (int death = 0; death < 30; ++death) {
            m.now += 12s;
            m.dies();
            QVERIFY(m.isRestarted());
            m.recovers();
        }
    }

    void toHaveStartedIsNotToWork()
    {
        Machine m;
        m.outlook.successors.clear();
        int restarts = 0;
        // It comes up, fails its first check, and so on: for ten minutes.
        for (int second = 0; second < 600; ++second) {
            m.after(1s);
            restarts += m.isRestarted() ? 1 : 0;
            if (m.isRestarted())
                m.step(DriverRecovered{"web"});
            else if (m.policy.service().vital().isEmpty())
                restarts += (m.dies(), m.isRestarted()) ? 1 : 0;
        }
        QVERIFY2(restarts < 30, QByteArray::number(restarts));
    }

    void aRefusedHandOverIsAskedForAgainAndTheServiceRestartedMeanwhile()
    {
        Machine m;
        m.doesNotStart();
        QVERIFY(m.isHandedOver());
        m.step(HandOverAnswered{HandOverReason::Unhealthy, {}, false, "the cluster is paused"});
        QVERIFY(m.last.handOvers.empty());
        QVERIFY(m.isRaised(PolicyAlarm::ServiceUnhealthy));
        QVERIFY(m.last.alarms[0].text.find("the cluster is paused") != std::string::npos);
        m.after(1s);
        QVERIFY(m.isHandedOver());
        m.step(HandOverAnswered{HandOverReason::Unhealthy, {}, false, "the cluster is paused"});
        QVERIFY(m.isRestarted());
    }

    /// `run_on: all`: it runs here whoever is master.
    void whatRunsOutsideOfTheRoleIsRestartedAndOrdersThisMachineLast()
    {
        Machine m;
        m.outlook.situation.phase = Phase::None;
        const DriverFailed failure{"web", "exited", true, true, {}, true};
        m.step(failure);
        QVERIFY(m.isRestarted());
        QVERIFY(m.isRaised(PolicyAlarm::ServiceIgnored));
        // It may still be elected: the others may be worse.
        QVERIFY(!m.policy.self().unhealthy);
        QCOMPARE(m.policy.self().service.lastRun, LastRun::Died);
        QCOMPARE(election::lastRunSince(m.policy.self().service, Term{99}), LastRun::Died);
        m.recovers();
        QCOMPARE(m.policy.self().service.lastRun, LastRun::Good);

        // On the master it is a part of the service, and what is down stays known after that.
        m.outlook.situation.phase = Phase::Active;
        m.step(failure);
        QVERIFY(m.policy.self().unhealthy);
        m.outlook.situation.phase = Phase::None;
        m.step(ServiceEnded{});
        QVERIFY(!m.policy.self().unhealthy);
        m.after(60s);
        QVERIFY(m.policy.service().vital().names() == std::vector<std::string>{"web"});
    }

    void anIgnoredDriverIsRestartedAndTheRoleStays()
    {
        Machine m;
        const DriverFailed failure{"mail", "exited", true, false, {}, false};
        for (int death = 0; death < 3; ++death) {
            m.step(failure);
            QVERIFY(m.isRestarted());
            QVERIFY(m.last.handOvers.empty());
        }
        QVERIFY(!m.policy.service().isFailing());
        m.step(failure);
        QVERIFY(m.last.orders.empty());
        m.after(1s);
        QVERIFY(m.isRestarted());
        m.step(DriverRecovered{"mail"});
        QVERIFY(!m.last.alarms.empty());
        QVERIFY(!m.last.alarms[0].isRaised);
    }

    void afterAStallNothingIsBegunBeforeAMajorityHasAnswered()
    {
        Machine m;
        m.step(Stalled{});
        m.doesNotStart();
        QVERIFY(m.last.handOvers.empty());
        m.step(LeaseRenewed{m.now - 1ms});
        QVERIFY(m.last.handOvers.empty());
        m.step(LeaseRenewed{m.now});
        QVERIFY(m.isHandedOver());
    }

    void withoutGuardOrStorageTheRoleGoes_data()
    {
        QTest::addColumn<bool>("isGuard");
        QTest::newRow("the guard does not respond") << true;
        QTest::newRow("the disk takes no writes") << false;
    }
    void withoutGuardOrStorageTheRoleGoes()
    {
        QFETCH(bool, isGuard);
        Machine m;
        const HandOverReason reason = isGuard ? HandOverReason::Unguarded : HandOverReason::Storage;
        if (isGuard)
            m.step(GuardSilenceChanged{true});
        else
            m.step(StorageChanged{"full"});
        QVERIFY(!m.last.self->barred.empty());
        QCOMPARE(m.isHandedOver(reason), isGuard);
        m.after(kStorageHandOverDelay);
        QVERIFY(m.isHandedOver(reason));
        m.step(HandOverAnswered{reason, {}, false, "no other machine"});
        QVERIFY(m.last.handOvers.empty());
        QVERIFY(m.last.wakeAt <= m.now + 1s);
        m.after(1s);
        QVERIFY(m.isHandedOver(reason));
        if (isGuard)
            m.step(GuardSilenceChanged{false});
        else
            m.step(StorageChanged{});
        m.after(10s);
        QVERIFY(m.last.handOvers.empty());
        QVERIFY(m.policy.self().barred.empty());
    }

    void aDiskFaultThatOthersShareMovesNothing()
    {
        Machine m;
        m.step(StorageChanged{"read-only"});
        QVERIFY(m.after(6s).handOvers.empty());
        m.step(OtherVotersJudged{false});
        QVERIFY(m.after(1min).handOvers.empty());
        m.step(OtherVotersJudged{true});
        QVERIFY(m.after(6s).handOvers.empty());
        const auto successors = std::exchange(m.outlook.successors, {});
        QVERIFY(m.after(1min).handOvers.empty());
        m.outlook.successors = successors;
        QVERIFY(m.after(1s).handOvers.empty());
        m.after(kStorageHandOverDelay);
        QVERIFY(m.isHandedOver(HandOverReason::Storage));
    }

    /// The next plan may be given months later.
    void aRefusedPlanIsShownForAMinute_data()
    {
        QTest::addColumn<bool>("hasWatchdog");
        QTest::newRow("it may have come too late") << false;
        QTest::newRow("the device may still be missing") << true;
    }

    void aRefusedPlanIsShownForAMinute()
    {
        QFETCH(bool, hasWatchdog);
        Machine machine;
        MastershipPolicy policy({{}, true, hasWatchdog});
        const Actions refused
            = policy.step(PlanRefused{"not stored"}, machine.outlook, machine.now);
        QCOMPARE(refused.alarms.size(), 1U);
        QVERIFY(policy.step(TimePassed{}, machine.outlook, machine.now + 59s).alarms.empty());
        const Actions later = policy.step(TimePassed{}, machine.outlook, machine.now + 60s);
        QCOMPARE(later.alarms.size(), hasWatchdog ? 0U : 1U);
        QVERIFY(hasWatchdog || !later.alarms[0].isRaised);
    }

    void aPreferredMachineGetsTheRoleBack()
    {
        Machine m({false, 100, 30s, false});
        m.outlook.successors[1].priority = 200;
        m.after(1s);
        m.after(29s - 1ms);
        QVERIFY(m.last.handOvers.empty());
        m.after(1s);
        QVERIFY(m.isHandedOver(HandOverReason::Failback));
        QCOMPARE(m.last.handOvers[0].to, std::optional(NodeId{"n3"}));
    }

    void theEndOfAMaintenanceForgives()
    {
        Machine m;
        m.doesNotStart();
        m.outlook.situation.phase = Phase::None;
        m.step(ServiceEnded{});
        QCOMPARE(m.policy.self().service.lastRun, LastRun::DidNotStart);
        m.step(RoleSettings{true, 100, {}, false});
        m.step(RoleSettings{false, 100, {}, false});
        QCOMPARE(m.policy.self().service.lastRun, LastRun::Good);
    }

    void twoThatDieTogetherCostOneRestartEach()
    {
        Machine m;
        for (int death = 0; death < 3; ++death) {
            m.dies("a");
            QVERIFY(m.isRestarted());
            m.dies("b");
            QVERIFY(m.isRestarted());
            m.step(DriverRecovered{"a"});
            m.step(DriverRecovered{"b"});
        }
        m.dies("a");
        QVERIFY(m.isHandedOver());
    }

    /// A moment that has passed and is not acted on would wake the daemon for ever.
    void sleepsWhereNothingIsToBeDone_data()
    {
        QTest::addColumn<int>("phase");
        QTest::newRow("follower") << int(Phase::None);
        QTest::newRow("master") << int(Phase::Active);
        QTest::newRow("handing over") << int(Phase::Stopping);
        QTest::newRow("fencing") << int(Phase::Fencing);
    }
    void sleepsWhereNothingIsToBeDone()
    {
        QFETCH(int, phase);
        Machine m;
        m.allHaveFailed(LastRun::DidNotStart);
        m.step(CleanUpEnded{true, "web: stop exited with code 127"});
        m.doesNotStart();
        m.step(GuardSilenceChanged{true});
        m.step(StorageChanged{"full"});
        m.outlook.situation.phase = Phase(phase);
        for (int minute = 0; minute < 10; ++minute) {
            m.after(1min);
            QVERIFY(m.last.wakeAt >= m.now + 1s);
        }
    }

    void looksForARepairedMachineOnceASecond()
    {
        Machine m;
        m.allHaveFailed(LastRun::DidNotStart);
        m.step(checkFailed(1s));
        const Instant end = m.now + 10min;
        for (int steps = 0; m.now < end && steps < 1000; ++steps) {
            if (m.isRestarted()) {
                m.doesNotStart();
            } else if (m.isHandedOver()) {
                m.step(HandOverAnswered{HandOverReason::Unhealthy, {}, false, "nobody is left"});
            } else {
                QCOMPARE(m.last.wakeAt, m.now + 1s);
                m.after(1s);
            }
        }
        QCOMPARE(m.now, end);
    }

    void aStopThatFailedIsTriedAgain()
    {
        Machine m;
        m.outlook.situation.phase = Phase::Stopping;
        m.step(ServiceNotStopped{});
        m.after(1s);
        QCOMPARE(m.last.orders.size(), std::size_t(1));
        QCOMPARE(m.last.orders[0].kind, ServiceOrder::Kind::StopAgain);
    }
};

} // namespace clustd::mastership

QTEST_GUILESS_MAIN(clustd::mastership::TestMastershipPolicy)
#include "tst_mastership_policy.moc"
