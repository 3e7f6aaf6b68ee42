// Is a killed process excused only while it does nothing but return its memory? (G15)

#include "guard/cgroup_kill.h"
#include "guard/memory_release.h"
#include "guard/process_scan.h"
#include "guard_fixtures.h"

#include <unistd.h>

using namespace clustd;
using namespace clustd::guard;
using namespace clustd::test;
using namespace std::chrono_literals;

class TestMemoryRelease : public QObject
{
    Q_OBJECT

    static constexpr Instant kBegin{100s};

private Q_SLOTS:
    void aThreadThatWaitsOrHasItsMemoryIsNotFinished()
    {
        const auto isFinished = [](char state, bool isExiting, bool hasMemory) {
            return ProcessStat{
                .state = state, .isKilled = true, .isExiting = isExiting, .hasMemory = hasMemory}
                .isThreadFinished();
        };
        QVERIFY(isFinished('R', true, false));
        QVERIFY(isFinished('Z', true, false));
        QVERIFY(!isFinished('D', true, false));
        QVERIFY(!isFinished('S', true, false));
        QVERIFY(!isFinished('R', true, true));
        QVERIFY(!isFinished('R', false, false));
    }

    void aCgroupWithALiveOrInvisibleMemberMayWork()
    {
        const ScratchDirectory cgroup;
        QVERIFY(isCgroupOnlyReleasingMemory(cgroup.path().c_str()));
        for (const pid_t member : {0, getpid()}) {
            cgroup.write("nested/cgroup.procs", std::to_string(member) + '\n');
            QVERIFY(!isCgroupOnlyReleasingMemory(cgroup.path().c_str()));
        }
        cgroup.write("nested/cgroup.procs", "");
        cgroup.write("cgroup.events", "populated 1\n");
        QVERIFY(!isCgroupOnlyReleasingMemory(cgroup.path().c_str()));
    }

    void aProcessThatHangsFromTheStartIsNeverExcused()
    {
        MemoryReleaseWatch watch;
        QVERIFY(!watch.isSampleDue(kBegin));
        QVERIFY(watch.isSampleDue(kBegin + 10ms));
        watch.recordSample(false, kBegin + 10ms);
        QVERIFY(!watch.isReleasing());
    }

    void interruptionsAddUp()
    {
        MemoryReleaseWatch watch;
        for (const Instant begin : {kBegin, kBegin + 1s}) {
            watch.recordSample(true, begin);
            watch.recordSample(false, begin + 10ms);
            QVERIFY(watch.isReleasing());
            watch.recordSample(false, begin + 70ms);
            QCOMPARE(watch.isReleasing(), begin == kBegin);
        }
    }

    void anEndlessExitIsNotExcused()
    {
        MemoryReleaseWatch watch;
        watch.recordSample(true, kBegin);
        watch.recordSample(true, kBegin + MemoryReleaseWatch::kReleaseTimeout);
        QVERIFY(!watch.isReleasing());
    }
};

QTEST_GUILESS_MAIN(TestMemoryRelease)
#include "tst_memory_release.moc"
