// Does a fence keep waiting for a child that is not a hung health check (G11)?

#include "guard/fence_run.h"
#include "guard/plan_file.h"
#include "guard/process_scan.h"
#include "guard_fixtures.h"

#include <sys/wait.h>

using namespace clustd;
using namespace clustd::guard;
using namespace clustd::test;
using namespace std::chrono_literals;

class TestUnreapedChildren : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void aProcessWithoutChildrenHasNoHungChecks() { QVERIFY(!areAllChildrenHungChecks()); }

    void aHurriedFenceStopsWaitingEarlier()
    {
        const FencePlan plan;
        const Instant start(100s);
        for (const bool isHurried : {false, true}) {
            FenceRun run;
            run.begin(plan, {}, kNever, start);
            if (isHurried)
                run.hurryFrom(start + 200ms);
            QCOMPARE(run.advance(false, start + 200ms), FenceRun::State::Running);
            // Only an attempt that has left its first wait can fail in the next step.
            QCOMPARE(run.advance(false, start + 1h) == FenceRun::State::Failed, isHurried);
        }
    }

    void theFenceFailsUntilTheChildIsReaped()
    {
        const pid_t child = fork();
        if (child == 0)
            _exit(0);
        QVERIFY(child > 0);
        siginfo_t info{};
        QCOMPARE(waitid(P_PID, static_cast<id_t>(child), &info, WEXITED | WNOWAIT), 0);
        QVERIFY(!areAllChildrenHungChecks());

        const FencePlan plan;
        const Instant start(100s);
        FenceRun run;
        run.begin(plan, {}, kNever, start);
        QCOMPARE(run.advance(false, start + 1h), FenceRun::State::Running);
        QCOMPARE(run.advance(false, start + 2h), FenceRun::State::Failed);

        const ScratchDirectory directory;
        PlanFile plans;
        QVERIFY(plans.open(directory.path(), 0s));
        noteFailure(plans, "guard", run);
        QVERIFY(
            troubleOn(directory.path()).value().what.ends_with("a process that survives SIGKILL"));

        // The failed attempt stays failed, and the next one succeeds.
        QVERIFY(run.reapChildren());
        QCOMPARE(run.advance(true, start + 3h), FenceRun::State::Failed);
        run.begin(plan, {}, kNever, start + 3h);
        QCOMPARE(run.advance(true, start + 3h), FenceRun::State::Stopped);
    }
};

QTEST_GUILESS_MAIN(TestUnreapedChildren)
#include "tst_unreaped_children.moc"
