// Does a suspended service stay frozen until it is killed (G9, G10)? Ordinary files stand in for
// the cgroup interface.

#include "guard/fence_run.h"
#include "guard/process_scan.h"
#include "guard_fixtures.h"

#include <sys/wait.h>

using namespace clustd;
using namespace clustd::guard;
using namespace clustd::test;
using namespace std::chrono_literals;

class TestFrozenCgroup : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void theEventsFileDecidesWhetherACgroupIsFrozen()
    {
        const ScratchDirectory cgroup;
        cgroup.write("cgroup.freeze", "1");
        QVERIFY(!isCgroupFrozen(cgroup.path()));
        cgroup.write("cgroup.events", "populated 1\nfrozen 0\n");
        QVERIFY(!isCgroupFrozen(cgroup.path()));
        cgroup.write("cgroup.events", "populated 1\nfrozen 1\n");
        QVERIFY(isCgroupFrozen(cgroup.path()));
    }

    void theParentIsThawedOnlyIfTheChildIsFrozenItself()
    {
        const ScratchDirectory cgroup;
        cgroup.write("cgroup.freeze", "1");
        cgroup.write("clustd-frozen/cgroup.freeze", "0");
        QVERIFY(!thawAroundFrozenChild(cgroup.path()));
        QCOMPARE(cgroup.read("cgroup.freeze"), "1");
        cgroup.write("clustd-frozen/cgroup.freeze", "1");
        QVERIFY(thawAroundFrozenChild(cgroup.path()));
        QCOMPARE(cgroup.read("cgroup.freeze"), "0");
        QCOMPARE(cgroup.read("clustd-frozen/cgroup.freeze"), "1");
    }

    void aCgroupWithAnUnreadableProcessListStaysFrozen()
    {
        const ScratchDirectory cgroup;
        cgroup.write("cgroup.freeze", "1");
        QVERIFY(std::filesystem::create_directory(cgroup.path("cgroup.procs")));
        QVERIFY(!killCgroupOnce(cgroup.path()));
        QCOMPARE(cgroup.read("cgroup.freeze"), "1");
    }

    void aFrozenServiceIsKilledAfterTheStopCommand()
    {
        const ScratchDirectory cgroup;
        cgroup.write("cgroup.freeze", "1");
        cgroup.write("clustd-frozen/cgroup.freeze", "1");
        cgroup.write("clustd-frozen/cgroup.kill", "");
        const std::vector<std::string> command{"cp", "cgroup.freeze", "seen-by-command"};
        const std::vector<std::string> environment{"PWD=" + cgroup.path()};
        FencePlan plan;
        QVERIFY(plan.killCgroup(cgroup.path()));
        QVERIFY(plan.run({"service", command, environment, 1s, true}));

        // The clock stands still, so the command cannot time out.
        const Instant now(100s);
        FenceRun run;
        run.begin(plan, {}, kNever, now);
        QCOMPARE(run.advance(true, now), FenceRun::State::Running);
        int status = 0;
        const pid_t child = wait(&status);
        run.childReaped(child, status);
        QCOMPARE(cgroup.read("seen-by-command"), "0");
        QCOMPARE(cgroup.read("clustd-frozen/cgroup.kill"), "");
        run.advance(true, now);
        QCOMPARE(run.advance(true, now), FenceRun::State::Stopped);
        QCOMPARE(cgroup.read("clustd-frozen/cgroup.kill"), "1");
    }
};

QTEST_GUILESS_MAIN(TestFrozenCgroup)
#include "tst_frozen_cgroup.moc"
