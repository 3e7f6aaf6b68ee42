// When does the master wait for the crash recovery of its database (R12)?

#include "mastership/mastership_policy.h"

#include <QTest>

namespace clustd::mastership {

using namespace std::chrono_literals;

class TestCrashRecoveryWait : public QObject
{
    Q_OBJECT

    /// An active master with one successor.
    struct Master
    {
        Master()
        {
            outlook.successors.resize(1);
            outlook.situation.phase = election::Phase::Active;
            outlook.situation.token = Term{5};
            step(ServiceChecked{});
        }
        void step(const PolicyEvent &event)
        {
            const Actions actions = policy.step(event, outlook, now);
            restarts += int(actions.orders.size());
            hasHandedOver = hasHandedOver || !actions.handOvers.empty();
            wakeAt = actions.wakeAt;
        }
        /// Steps only when the policy has asked for it.
        void run(Duration span)
        {
            const Instant end = now + span;
            while (wakeAt <= end && !hasHandedOver) {
                now = wakeAt;
                step(TimePassed{});
            }
            now = end;
        }
        void report(CrashRecovery state) { step(CrashRecoveryReported{state, 5min}); }
        void crash(CrashRecovery state = CrashRecovery::Progressing)
        {
            report(state);
            step(DriverFailed{"db", "crashed", true, true, {}, false, 1s});
        }

        MastershipPolicy policy{MastershipPolicy::Options{}};
        Outlook outlook;
        Instant now{1h};
        Instant wakeAt = kNever;
        int restarts = 0;
        bool hasHandedOver = false;
    };

private Q_SLOTS:
    void cutsShortOnlyIfASuccessorHasEveryCommit()
    {
        for (unsigned facts = 0; facts < 8; ++facts) {
            Master master;
            master.outlook.situation.areCommitsProtected = (facts & 1U) != 0;
            master.step(CopiesReported{1, std::vector<std::string>(facts & 2U), {}, 1});
            master.outlook.successors.resize(facts & 4U);
            master.crash();
            master.run(1min);
            QCOMPARE(master.hasHandedOver, facts == 7);
            QCOMPARE(master.restarts, facts == 7 ? 1 : 0);
            QCOMPARE(master.policy.areCommitsAtRisk(), (facts & 3U) != 3);
        }
    }

    void theTimeoutAppliesOnceThereIsASuccessor()
    {
        Master master;
        master.outlook.successors.clear();
        master.crash();
        master.run(1h);
        QCOMPARE(master.restarts, 0);
        master.outlook.successors.resize(1);
        master.run(4s);
        QVERIFY(master.hasHandedOver);
    }

    void restartsAnExitedServerAndThenWaits()
    {
        Master master;
        master.crash(CrashRecovery::AwaitingRestart);
        master.run(10min); // A later driver stops slowly.
        master.report(CrashRecovery::Progressing);
        master.run(299s);
        QCOMPARE(master.restarts, 1);
        QVERIFY(!master.hasHandedOver);
        master.run(4s);
        QVERIFY(master.hasHandedOver);
    }

    void laterDriversGetTheirUsualTimeAfterTheRecovery()
    {
        Master master;
        master.crash(CrashRecovery::AwaitingRestart);
        master.run(1min);
        master.step(DriverRecovered{"db"});
        master.report(CrashRecovery::None);
        master.run(1900ms);
        QVERIFY(!master.hasHandedOver);
        master.run(200ms);
        QVERIFY(master.hasHandedOver);
    }

    void onlyIgnoredDriversAreHandledMeanwhile()
    {
        Master master;
        master.report(CrashRecovery::Progressing);
        master.step(DriverFailed{"app", "does not start", false, true, {}, false});
        master.step(DriverFailed{"exporter", "exited", true, false, {}, false});
        master.run(1min);
        QCOMPARE(master.restarts, 1);
        QVERIFY(!master.hasHandedOver);
        master.report(CrashRecovery::None);
        QVERIFY(master.hasHandedOver);
    }
};

} // namespace clustd::mastership

QTEST_GUILESS_MAIN(clustd::mastership::TestCrashRecoveryWait)
#include "tst_crash_recovery_wait.moc"
