// Does the guard kill the right processes, all of them, and no other?

#include "guard/cgroup_kill.h"
#include "guard/limit_mark.h"
#include "guard/mark_scan.h"
#include "guard/memory_release.h"
#include "guard/process_scan.h"
#include "util/clock.h"

#include <QDir>
#include <QFile>
#include <QTemporaryDir>
#include <QTest>

#include <array>
#include <limits>
#include <thread>

#include <fcntl.h>
#include <linux/capability.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

using namespace Qt::Literals::StringLiterals;
using namespace clustd::guard;

namespace {

/// Advances @p scan until the marked processes are gone. Returns false if the search fails.
bool finishMarkScan(MarkScan &scan)
{
    const clustd::Instant finishBy = clustd::clusterNow() + std::chrono::milliseconds(400);
    int status = 0;
    do {
        scan.advance(finishBy, clustd::clusterNow());
        poll(nullptr, 0, 1);
        if (const pid_t child = scan.child(); child != 0 && waitpid(child, &status, WNOHANG) > 0)
            scan.childReaped(child, status);
    } while (status == 0 && !scan.killOnce(Awaited::Exit));
    return scan.killOnce(Awaited::Exit);
}

bool runMarkScan(std::string_view mark, std::uint64_t since)
{
    MarkScan scan;
    scan.begin(mark, since);
    return finishMarkScan(scan);
}

/// The scan leaves its own descendants alone, so it runs beside the test's other children.
bool killMarked(std::string_view mark, std::uint64_t since)
{
    const pid_t pid = fork();
    if (pid == 0)
        _exit(runMarkScan(mark, since) ? 0 : 1);
    int status = -1;
    return waitpid(pid, &status, 0) == pid && status == 0;
}

/// A process of ours that sleeps until it is killed.
class Sleeper
{
public:
    /// @param mark an environment entry it is executed with
    /// @param user whose it is, where this test may choose
    explicit Sleeper(const char *mark = "NONE=", const char *name = "sleep", uid_t user = getuid())
    {
        std::array<int, 2> pipe{};
        if (::pipe2(pipe.data(), O_CLOEXEC) != 0)
            return;
        m_pid = fork();
        if (m_pid == 0) {
            setpgid(0, 0);
            const std::array<const char *, 3> argv{name, "300", nullptr};
            const std::array<const char *, 2> env{mark, nullptr};
            if (user != getuid() && (setgid(user) != 0 || setuid(user) != 0))
                _exit(1);
            execve("/bin/sleep", const_cast<char *const *>(argv.data()),
                const_cast<char *const *>(env.data()));
            _exit(1);
        }
        // The other end closes when the process has been executed.
        close(pipe[1]);
        char byte = 0;
        [[maybe_unused]] const ssize_t size = read(pipe[0], &byte, 1);
        close(pipe[0]);
        // The kernel sets up the new environment only after it has closed the pipe.
        const std::string environment = "/proc/" + std::to_string(m_pid) + "/environ";
        QTRY_VERIFY(readWhole(environment.c_str(), {&byte, 1}) != 0);
    }
    ~Sleeper()
    {
        if (m_pid > 0) {
            kill(m_pid, SIGKILL);
            waitpid(m_pid, nullptr, 0);
        }
    }
    Sleeper(const Sleeper &) = delete;
    Sleeper &operator=(const Sleeper &) = delete;

    [[nodiscard]] pid_t pid() const { return m_pid; }
    [[nodiscard]] std::uint64_t start() const { return readProcessStat(m_pid).value().start; }
    [[nodiscard]] bool isAlive() const
    {
        const auto stat = readProcessStat(m_pid);
        return stat && !stat->isDead();
    }

private:
    pid_t m_pid = -1;
};

} // namespace

class TestProcessScan : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void aProcessWhoseMainThreadHasEndedIsAlive()
    {
        const pid_t pid = fork();
        if (pid == 0) {
            std::thread([] { poll(nullptr, 0, 300'000); }).detach();
            syscall(SYS_exit, 0); // Of this thread alone
        }
        QTRY_COMPARE(readProcessStat(pid).value().state, 'Z');
        QVERIFY(!readProcessStat(pid)->isDead());
        const std::uint64_t start = readProcessStat(pid)->start;
        QVERIFY(!isOnlyReleasingMemory(pid));
        QVERIFY(!killProcessOnce(pid, start, Awaited::EndOfWork));
        QTRY_VERIFY(killProcessOnce(pid, start));
        QTRY_VERIFY(readProcessStat(pid)->isDead()); // Not reaped yet
        QVERIFY(isOnlyReleasingMemory(pid));
        QCOMPARE(waitpid(pid, nullptr, 0), pid);
    }

    void statIsReadWhateverTheName()
    {
        std::array<char, 16> before{};
        prctl(PR_GET_NAME, before.data());
        prctl(PR_SET_NAME, "a) Z 1 (b) c");
        const auto stat = readProcessStat(getpid());
        prctl(PR_SET_NAME, before.data());
        QVERIFY(stat);
        QCOMPARE(stat->pid, getpid());
        QCOMPARE(stat->parent, getppid());
        QCOMPARE(stat->group, getpgrp());
        QCOMPARE(stat->state, 'R');
        QVERIFY(stat->start > 0);
        QVERIFY(!readProcessStat(std::numeric_limits<pid_t>::max()));
    }

    void processIsKilledOnlyIfItIsTheSame()
    {
        const Sleeper sleeper;
        QVERIFY(killProcessOnce(sleeper.pid(), sleeper.start() + 1)); // that one is gone
        QVERIFY(sleeper.isAlive());
        QVERIFY(!killProcessOnce(sleeper.pid(), sleeper.start()));
        QTRY_VERIFY(!sleeper.isAlive());
        QVERIFY(killProcessOnce(sleeper.pid(), sleeper.start()));
    }

    void groupIsKilledOnlyIfItsLeaderIsTheSame()
    {
        const Sleeper sleeper;
        QVERIFY(killGroupOnce(sleeper.pid(), sleeper.start() + 1));
        QVERIFY(sleeper.isAlive());
        QVERIFY(!killGroupOnce(sleeper.pid(), sleeper.start()));
        QTRY_VERIFY(!sleeper.isAlive());
        QVERIFY(killGroupOnce(sleeper.pid(), sleeper.start()));
    }

    void onlyTheMarkedAreKilled()
    {
        const Sleeper other("CLUSTD_GUARD=feed");
        const Sleeper longer("CLUSTD_GUARD=feedbeef");
        const Sleeper marked("CLUSTD_GUARD=beef");
        QVERIFY(killMarked("CLUSTD_GUARD=beef", marked.start() + 1)); // too young
        QVERIFY(marked.isAlive());
        QVERIFY(killMarked("CLUSTD_GUARD=beef", marked.start()));
        QVERIFY(!marked.isAlive());
        QVERIFY(killMarked("CLUSTD_GUARD", other.start()));
        QVERIFY(other.isAlive());
        QVERIFY(longer.isAlive());
    }

    /// The kernel shows an empty environment during exec.
    void theLimitMarksAProcessWithoutEnvironment()
    {
        const Sleeper other;
        const Sleeper marked;
        for (const auto &[sleeper, mark] :
            {std::pair(&other, "CLUSTD_GUARD=feed"), std::pair(&marked, "CLUSTD_GUARD=beef")}) {
            const rlimit limit{limitMarkFor(mark), RLIM_INFINITY};
            QCOMPARE(prlimit(sleeper->pid(), RLIMIT_RSS, &limit, nullptr), 0);
        }
        QVERIFY(killMarked("CLUSTD_GUARD=beef", other.start()));
        QVERIFY(!marked.isAlive());
        QVERIFY(other.isAlive());
    }

    void theDriversLimitIsReadWithoutPrivileges()
    {
        const pid_t marked = fork();
        if (marked == 0) {
            setDriverLimitMark(limitMarkFor("web"));
            const pid_t reader = fork();
            if (reader == 0) {
                const bool isReady = getuid() != 0 || setuid(65534) == 0;
                _exit(isReady && readDriverLimitMark(getppid()) == limitMarkFor("web") ? 0 : 1);
            }
            int status = -1;
            _exit(waitpid(reader, &status, 0) == reader && status == 0 ? 0 : 1);
        }
        int status = -1;
        QCOMPARE(waitpid(marked, &status, 0), marked);
        QCOMPARE(status, 0);
        QCOMPARE(readDriverLimitMark(1), LimitMark{0});
        QCOMPARE(readDriverLimitMark(marked), LimitMark{0});
    }

    /// A named pipe stands in for an environment whose memory lock is never released.
    void anUnrelatedProcessDoesNotBlockTheSearch()
    {
        const Sleeper blocker;
        const Sleeper marked("CLUSTD_GUARD=beef");
        const QTemporaryDir directory;
        const std::string pipe = directory.filePath(u"pipe"_s).toStdString();
        const std::string environment = "/proc/" + std::to_string(blocker.pid()) + "/environ";
        QCOMPARE(mkfifo(pipe.c_str(), 0600), 0);
        constexpr int kCannotMount = 77;
        const pid_t judge = fork();
        if (judge == 0) {
            if (unshare(CLONE_NEWNS) != 0
                || mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr) != 0
                || mount(pipe.c_str(), environment.c_str(), nullptr, MS_BIND, nullptr) != 0)
                _exit(kCannotMount);
            _exit(runMarkScan("CLUSTD_GUARD=beef", blocker.start()) ? 0 : 1);
        }
        int status = 0;
        QCOMPARE(waitpid(judge, &status, 0), judge);
        if (WEXITSTATUS(status) == kCannotMount)
            QSKIP("this user cannot mount over a file of /proc");
        QCOMPARE(status, 0);
        QVERIFY(!marked.isAlive());
        QVERIFY(blocker.isAlive());
    }

    void aRepeatedSearchFindsAProcessThatHasStartedSince()
    {
        const Sleeper foreign;
        const pid_t judge = fork();
        if (judge == 0) {
            MarkScan scan;
            scan.begin("CLUSTD_GUARD=f00d", foreign.start());
            const bool isClean = finishMarkScan(scan);
            raise(SIGSTOP);
            scan.repeatForNewProcesses();
            _exit(isClean && finishMarkScan(scan) ? 0 : 1);
        }
        int status = -1;
        QCOMPARE(waitpid(judge, &status, WUNTRACED), judge);
        const Sleeper marked("CLUSTD_GUARD=f00d");
        kill(judge, SIGCONT);
        QCOMPARE(waitpid(judge, &status, 0), judge);
        QCOMPARE(status, 0);
        QVERIFY(!marked.isAlive() && foreign.isAlive());
    }

    /// Root in clustd's unit may neither trace others nor read their files.
    void theMarkIsSeenOfAnotherUsersProcess()
    {
        if (getuid() != 0)
            QSKIP("only root can start one");
        const Sleeper marked("CLUSTD_GUARD=beef", "sleep", 65534);
        const std::uint64_t start = marked.start();
        const pid_t judge = fork();
        if (judge == 0) {
            __user_cap_header_struct head{_LINUX_CAPABILITY_VERSION_3, 0};
            std::array<__user_cap_data_struct, 2> rights{};
            syscall(SYS_capget, &head, rights.data());
            for (const int right : {CAP_SYS_PTRACE, CAP_DAC_OVERRIDE, CAP_DAC_READ_SEARCH}) {
                rights[0].effective &= ~(1U << unsigned(right));
                rights[0].permitted &= ~(1U << unsigned(right));
            }
            const bool isWeak = syscall(SYS_capset, &head, rights.data()) == 0;
            const bool isReadable = openOfProcess(marked.pid(), "environ", O_RDONLY) >= 0;
            const bool isFound = isReadable && runMarkScan("CLUSTD_GUARD=beef", start);
            // As it was before, and with root's name
            const bool isSame
                = prctl(PR_GET_DUMPABLE) == 1 && open("/root", O_RDONLY | O_DIRECTORY) >= 0;
            _exit(isWeak && isSame ? int(isFound) : 100);
        }
        int status = 0;
        QCOMPARE(waitpid(judge, &status, 0), judge);
        QVERIFY(WIFEXITED(status));
        QCOMPARE(WEXITSTATUS(status), 1);
        QTRY_VERIFY(!marked.isAlive());
    }

    void whatHidesItsMarkIsFoundByItsParent()
    {
        std::array<int, 2> pipe{};
        QCOMPARE(::pipe(pipe.data()), 0);
        const pid_t parent = fork();
        if (parent == 0) {
            dup2(pipe[1], STDOUT_FILENO);
            const std::array<const char *, 4> argv{
                "sh", "-c", "env -i /bin/sleep 300 & echo $!; wait", nullptr};
            const std::array<const char *, 3> env{
                "CLUSTD_GUARD=beef", "PATH=/usr/bin:/bin", nullptr};
            execve("/bin/sh", const_cast<char *const *>(argv.data()),
                const_cast<char *const *>(env.data()));
            _exit(1);
        }
        std::array<char, 16> text{};
        QVERIFY(read(pipe[0], text.data(), text.size() - 1) > 0);
        close(pipe[0]);
        close(pipe[1]);
        const pid_t child = QByteArray(text.data()).trimmed().toInt();
        const std::uint64_t start = readProcessStat(parent).value().start;
        QVERIFY(killMarked("CLUSTD_GUARD=beef", start));
        QCOMPARE(waitpid(parent, nullptr, 0), parent);
        const auto isGone = [child] {
            const auto stat = readProcessStat(child);
            return !stat || stat->isDead();
        };
        QTRY_VERIFY(isGone());
    }

    void whatCannotBeLookedAtIsNotGone()
    {
        const Sleeper sleeper;
        const std::uint64_t start = sleeper.start();
        rlimit before{};
        QCOMPARE(getrlimit(RLIMIT_NOFILE, &before), 0);
        const rlimit none{0, before.rlim_max};
        QCOMPARE(setrlimit(RLIMIT_NOFILE, &none), 0);
        const bool isProcessGone = killProcessOnce(sleeper.pid(), start);
        const bool isGroupGone = killGroupOnce(sleeper.pid(), start);
        const bool areMarkedGone = killMarked("CLUSTD_GUARD=beef", start);
        const std::size_t below = killDescendantsOnce(sleeper.pid());
        setrlimit(RLIMIT_NOFILE, &before);
        QVERIFY(!isProcessGone && !isGroupGone);
        QVERIFY(!areMarkedGone && below > 0);
        QVERIFY(sleeper.isAlive());
    }

    void descendantsAreKilled()
    {
        const Sleeper first;
        const Sleeper second;
        QVERIFY(killDescendantsOnce() >= 2);
        QTRY_VERIFY(!first.isAlive());
        QTRY_VERIFY(!second.isAlive());
        QCOMPARE(killDescendantsOnce(), std::size_t{0}); // dead ones do not count
    }

    void missingCgroupIsEmpty() { QVERIFY(killCgroupOnce("/sys/fs/cgroup/no/such/group")); }

    void listedProcessesAreKilled()
    {
        const QTemporaryDir directory;
        QFile list(directory.filePath(u"cgroup.procs"_s));
        QVERIFY(list.open(QIODevice::WriteOnly));
        const Sleeper first;
        const Sleeper second;
        list.write(
            QByteArray::number(first.pid()) + '\n' + QByteArray::number(second.pid()) + '\n');
        list.close();
        QVERIFY(!killCgroupOnce(qPrintable(directory.path())));
        QTRY_VERIFY(!first.isAlive());
        QTRY_VERIFY(!second.isAlive());
        QVERIFY(list.resize(0));
        QVERIFY(killCgroupOnce(qPrintable(directory.path())));
    }

    void cgroupIsKilledWithAllBelow()
    {
        const QString mount = unifiedHierarchy();
        const QString group = mount + u"/clustd-test-%1"_s.arg(getpid());
        if (mount.isEmpty() || !QDir().mkdir(group))
            QSKIP("no cgroup v2 that this user may write to");
        QVERIFY(QDir().mkdir(group + u"/below"_s));
        {
            const Sleeper sleeper;
            QFile procs(group + u"/below/cgroup.procs"_s);
            QVERIFY(procs.open(QIODevice::WriteOnly | QIODevice::Unbuffered));
            QVERIFY(procs.write(QByteArray::number(sleeper.pid())) > 0);
            procs.close();
            killCgroupOnce(qPrintable(group));
            QTRY_VERIFY(!sleeper.isAlive());
        }
        QTRY_VERIFY(killCgroupOnce(qPrintable(group)));
        // The kernel frees a cgroup a moment after its last process. QTRY asks once more after a
        // success.
        QTRY_VERIFY(!QDir(group + u"/below"_s).exists() || QDir().rmdir(group + u"/below"_s));
        QTRY_VERIFY(!QDir(group).exists() || QDir().rmdir(group));
    }

private:
    static QString unifiedHierarchy()
    {
        QFile mounts(u"/proc/self/mounts"_s);
        if (!mounts.open(QIODevice::ReadOnly))
            return {};
        for (const QByteArray &line : mounts.readAll().split('\n')) {
            const QList<QByteArray> fields = line.split(' ');
            if (fields.size() > 2 && fields[2] == "cgroup2")
                return QString::fromUtf8(fields[1]);
        }
        return {};
    }
};

QTEST_APPLESS_MAIN(TestProcessScan)
#include "tst_process_scan.moc"
