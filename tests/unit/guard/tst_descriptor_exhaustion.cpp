// Does the guard report a failure when it has no file descriptors left?

#include "guard/addresses.h"
#include "guard/fencer.h"
#include "guard/guard_process.h"
#include "guard/runner_child.h"
#include "guard/unit_batch.h"
#include "guard_fixtures.h"

#include <string>
#include <vector>

#include <sys/resource.h>

using namespace clustd;
using namespace clustd::guard;
using namespace clustd::test;
using namespace std::chrono_literals;

class TestDescriptorExhaustion : public QObject
{
    Q_OBJECT

    /// Calls @p action while this process cannot open a descriptor, and returns its result.
    template <typename Action> static auto withoutDescriptors(Action action)
    {
        rlimit previous{};
        getrlimit(RLIMIT_NOFILE, &previous);
        const rlimit none{0, previous.rlim_max};
        if (setrlimit(RLIMIT_NOFILE, &none) != 0)
            qFatal("The descriptor limit cannot be lowered.");
        const auto result = action();
        setrlimit(RLIMIT_NOFILE, &previous);
        return result;
    }

private Q_SLOTS:
    void theRunnerIsNotStarted()
    {
        RunnerChild runner;
        QVERIFY(!withoutDescriptors([&] { return runner.start([](int) { _exit(0); }, {}); }));
        QVERIFY(!runner.isRunning());
        QCOMPARE(runner.pipe(), -1);
    }

    void theFencerIsNotStarted()
    {
        const LeasePage::Owner page = LeasePage::make();
        PlanFile plans;
        const LastResort lastResort;
        Fencer fencer(*page, plans, lastResort);
        QVERIFY(!withoutDescriptors([&] { return fencer.start([] { _exit(0); }, false); }));
        QCOMPARE(fencer.pipe(), -1);
        // The next fencer inherits the plan directory, so the guard need not retry passing it.
        QVERIFY(fencer.passDirectory());
    }

    void theGuardExitsWithAnError()
    {
        GuardOptions options;
        options.wantsRealtime = false;
        const ChildMain runner = [](const GuardClient &, const ChildStart &) { return 0; };
        QCOMPARE(withoutDescriptors([&] { return runGuarded(options, runner); }), 1);
    }

    void aUnitDoesNotCountAsStopped()
    {
        const ScratchDirectory directory;
        const std::vector<std::string> units{"clustd-test.service"};
        const std::vector<std::string> cgroups{directory.path(units.front())};
        FencePlan plan;
        QVERIFY(plan.stopUnits({"web", units, cgroups, false, 0, 0}));
        UnitBatch batch;
        const char *failure = withoutDescriptors([&] {
            batch.begin(plan, FencePlan::StepKind::StopUnits, Instant{2s}, Instant{1s});
            batch.advance(Instant{1s});
            return batch.failure();
        });
        QCOMPARE(failure, "could not be started");
        QCOMPARE(batch.pendingDriver(), "web");
    }

    void anAddressDoesNotCountAsRemoved()
    {
        QVERIFY(withoutDescriptors([] { return removeAddress("lo", "192.0.2.1/32"); }) != 0);
    }

    void thePreviousPlanSurvivesAFailedWrite()
    {
        const ScratchDirectory directory;
        PlanFile plans;
        FencePlan plan;
        QVERIFY(plans.open(directory.path(), 0s));
        QVERIFY(plans.store({Incarnation{1}, Term{7}}, plan));
        QVERIFY(!withoutDescriptors([&] { return plans.store({Incarnation{1}, Term{8}}, plan); }));
        PlanOwner owner;
        QCOMPARE(plans.load(owner, plan), PlanFile::Left::Plan);
        QCOMPARE(owner.token, Term{7});
    }
};

QTEST_GUILESS_MAIN(TestDescriptorExhaustion)
#include "tst_descriptor_exhaustion.moc"
