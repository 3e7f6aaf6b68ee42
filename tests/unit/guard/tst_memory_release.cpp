// Is a killed process excused only while it does nothing but return its memory? (G15)

#include "guard/cgroup_kill.h"
#include "guard/memory_release.h"
#include "guard/mount_lines.h"
#include "guard/process_scan.h"
#include "guard_fixtures.h"
#include "util/file_system_types.h"

#include <QDir>
#include <QScopeGuard>

#include <csignal>

#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/wait.h>
#include <unistd.h>

using namespace clustd;
using namespace clustd::guard;
using namespace clustd::test;
using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

class TestMemoryRelease : public QObject
{
    Q_OBJECT

    static constexpr Instant kBegin{100s};

    static bool isHostShared()
    {
        bool isShared = false;
        forEachMountLine(getpid(), [&](const MountLine &mount) {
            isShared = isShared || (mount.isWritable && isSharedType(mount.type));
        });
        return isShared;
    }

    /// Mounts a FUSE file system privately, becomes as slow to exit as a large process, and stops.
    [[noreturn]] static void becomeLargeProcess(const std::string &directory, bool isReadOnly)
    {
        const std::string options = "rootmode=40000,user_id=0,group_id=0,fd="
            + std::to_string(open("/dev/fuse", O_RDWR | O_CLOEXEC));
        constexpr std::size_t kBytes = 1U << 25U;
        const int memory = memfd_create("heap", 0);
        if (unshare(CLONE_NEWNS) != 0
            || mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr) != 0
            || mount("test", directory.c_str(), "fuse.test", isReadOnly ? MS_RDONLY : 0,
                   options.c_str())
                != 0
            || ftruncate(memory, kBytes) != 0)
            _exit(1);
        for (int i = 0; i < 200; ++i) {
            if (mmap(nullptr, kBytes, PROT_READ, MAP_SHARED | MAP_POPULATE, memory, 0)
                == MAP_FAILED)
                break;
        }
        raise(SIGSTOP);
        _exit(0);
    }

private Q_SLOTS:
    void aProcessThatCanWriteToASharedMountIsRunning_data()
    {
        QTest::addColumn<bool>("isReadOnly");
        QTest::newRow("a writable mount") << false;
        QTest::newRow("a read-only mount") << true;
    }
    void aProcessThatCanWriteToASharedMountIsRunning()
    {
        QFETCH(bool, isReadOnly);
        const ScratchDirectory directory;
        const pid_t pid = fork();
        if (pid == 0)
            becomeLargeProcess(directory.path(), isReadOnly);
        int status = 0;
        QCOMPARE(waitpid(pid, &status, WUNTRACED), pid);
        if (!WIFSTOPPED(status))
            QSKIP("this user cannot mount a FUSE file system");
        kill(pid, SIGKILL);
        // Only the process itself sees this mount, so a sample counts while its table is readable.
        bool wasExcused = false;
        while (waitpid(pid, nullptr, WNOHANG) == 0) {
            wasExcused = wasExcused
                || (isOnlyReleasingMemory(pid) && forEachMountLine(pid, [](const MountLine &) {}));
            poll(nullptr, 0, 1);
        }
        QCOMPARE(wasExcused, isReadOnly && !isHostShared());
    }

    void onlyAThreadThatWasKilledWhileFrozenMayKeepItsMemory_data()
    {
        QTest::addColumn<char>("state");
        QTest::addColumn<bool>("isKilled");
        QTest::addColumn<quint64>("killedFrozenAt");
        QTest::addColumn<bool>("isExcused");
        QTest::newRow("it waits for a CPU") << 'R' << true << 6ULL << true;
        QTest::newRow("it sleeps uninterruptibly") << 'D' << true << 6ULL << false;
        QTest::newRow("it was not killed") << 'R' << false << 6ULL << false;
        QTest::newRow("it has started since") << 'R' << true << 5ULL << false;
        QTest::newRow("it was not frozen") << 'R' << true << 0ULL << false;
    }
    void onlyAThreadThatWasKilledWhileFrozenMayKeepItsMemory()
    {
        QFETCH(char, state);
        QFETCH(bool, isKilled);
        QFETCH(quint64, killedFrozenAt);
        QFETCH(bool, isExcused);
        const ProcessStat process{
            .pid = getpid(), .state = state, .threads = 1, .start = 5, .isKilled = isKilled};
        QCOMPARE(isOnlyReleasingMemory(process, killedFrozenAt), isExcused && !isHostShared());
    }

    void aKillRecordsOnlyATrustworthyReport_data()
    {
        QTest::addColumn<bool>("hasChild");
        QTest::addColumn<bool>("sparesOne");
        QTest::newRow("all are killed") << false << false;
        QTest::newRow("the cgroup has a child") << true << false;
        QTest::newRow("a clean-up is spared") << false << true;
    }
    void aKillRecordsOnlyATrustworthyReport()
    {
        QFETCH(bool, hasChild);
        QFETCH(bool, sparesOne);
        QString cgroup;
        forEachMountLine(getpid(), [&cgroup](const MountLine &mount) {
            if (mount.type == "cgroup2")
                cgroup = QString::fromUtf8(mount.mountPoint) + u"/clustd-test-"_s
                    + QString::number(getpid());
        });
        if (cgroup.isEmpty() || !QDir().mkpath(cgroup + (hasChild ? u"/child"_s : QString())))
            QSKIP("this user cannot create a cgroup");
        const QByteArray directory = QFile::encodeName(cgroup);
        const auto cleanUp = qScopeGuard([&] {
            killCgroupOnce(directory.constData());
            while (wait(nullptr) > 0) { }
            QDir().rmdir(cgroup + u"/child"_s);
            QDir().rmdir(cgroup);
        });
        pid_t last = 0;
        for (int i = 0; i < 12; ++i) {
            last = fork();
            if (last == 0)
                _exit(pause());
            QFile members(cgroup + u"/cgroup.procs"_s);
            QVERIFY(
                members.open(QIODevice::WriteOnly) && members.write(QByteArray::number(last)) > 0);
        }
        // As in a suspension, so that the report does not depend on the load of the host.
        QFile freezer(cgroup + u"/cgroup.freeze"_s);
        QVERIFY(
            freezer.open(QIODevice::WriteOnly | QIODevice::Unbuffered) && freezer.write("1") == 1);
        QTRY_VERIFY(isCgroupFrozen(directory.constData()));
        killCgroupOnce(directory.constData(), sparesOne ? SparedCleanUp{1, last} : SparedCleanUp{});
        QCOMPARE(readKilledFrozenTime(directory.constData()) != 0, !hasChild && !sparesOne);
        QFile thawed(freezer.fileName());
        QVERIFY(thawed.open(QIODevice::ReadOnly) && thawed.read(1) == "0");
        QCOMPARE(readProcessStat(last).value_or(ProcessStat{}).isEnding, !sparesOne);
    }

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
