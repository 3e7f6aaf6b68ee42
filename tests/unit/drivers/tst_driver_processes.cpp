// Does a daemon find what a run before it has left, and nothing of a namesake in a container?

#include "drivers/processes/driver_processes.h"
#include "drivers/processes/exiting_processes.h"
#include "drivers/processes/orphans.h"
#include "drivers/processes/process_table.h"
#include "drivers/processes/tool_run.h"
#include "guard/memory_release.h"

#include <QDir>
#include <QFile>
#include <QTemporaryDir>
#include <QTest>

#include <array>

#include <sched.h>
#include <signal.h>
#include <sys/mount.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

using namespace clustd::drivers;
using namespace Qt::Literals::StringLiterals;

namespace {

enum class Sees {
    Same, ///< The state directory of the daemon that looks
    Other, ///< One of its own under the same path
    None ///< Nothing there, as in a sandbox of the driver's
};

/// A process that lives until this object goes.
class Marked
{
public:
    Marked(const QByteArray &mark, const QByteArray &place, Sees sees)
    {
        std::array<int, 2> pipe{};
        if (::pipe2(pipe.data(), O_CLOEXEC) != 0)
            return;
        m_pid = ::fork();
        if (m_pid == 0) {
            const QByteArray hidden
                = sees == Sees::Other ? place : place.left(place.lastIndexOf('/'));
            if (sees != Sees::Same
                && (::unshare(CLONE_NEWNS) != 0
                    || ::mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr) != 0
                    || ::mount("none", hidden.constData(), "tmpfs", 0, nullptr) != 0))
                ::_exit(1);
            const QByteArray entry = QByteArray(DriverProcesses::kMarkName) + '=' + mark + '7';
            ::execle("/bin/sleep", "sleep", "300", nullptr,
                std::array<const char *, 2>{entry.constData(), nullptr}.data());
            ::_exit(1);
        }
        ::close(pipe[1]); // The other end closes when the process has been executed.
        char byte = 0;
        [[maybe_unused]] const ssize_t size = ::read(pipe[0], &byte, 1);
        ::close(pipe[0]);
    }
    ~Marked()
    {
        ::kill(m_pid, SIGKILL);
        ::waitpid(m_pid, nullptr, 0);
    }
    Marked(const Marked &) = delete;
    Marked &operator=(const Marked &) = delete;

    [[nodiscard]] pid_t pid() const { return m_pid; }
    [[nodiscard]] bool isAlive() const { return ::waitpid(m_pid, nullptr, WNOHANG) == 0; }

private:
    pid_t m_pid = -1;
};

/// How many a process finds that none of them descends from, as a new daemon does.
/// @param files that it may have open
int foundByAnother(const ProcessScope &scope, rlim_t files = 100)
{
    const pid_t pid = ::fork();
    if (pid == 0) {
        const rlimit limit{files, files};
        ::setrlimit(RLIMIT_NOFILE, &limit);
        DriverProcesses processes(scope, u"web"_s, {});
        ::_exit(int(processes.find(DriverProcesses::Reach::Machine).size()));
    }
    int status = 0;
    ::waitpid(pid, &status, 0);
    return WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

} // namespace

class TestDriverProcesses : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    /// G15
    void theFrozenStateReplacesASampleOnlyForTheMembersOfACrowd()
    {
        const pid_t member = ::getppid();
        recordKilledWhileFrozen(QList<pid_t>(kCrowdMin, member));
        QVERIFY(!dismissIfOnlyReleasingMemory({member}, {}));
        recordKilledWhileFrozen(QList<pid_t>(kCrowdMin + 1, member));
        QVERIFY(!dismissIfOnlyReleasingMemory({member, ::getpid()}, {}));
        QCOMPARE(dismissIfOnlyReleasingMemory({member}, {}),
            !clustd::guard::mayWriteToSharedMount(member));
        QTRY_VERIFY(!areKilledWhileFrozen({member}));
    }

    void aWarningIsNotTheReason()
    {
        const QString warning = u"WARNING: Error loading config file: permission denied"_s;
        const QString reason = u"Error response from daemon: no such device"_s;
        QCOMPARE(reasonIn({warning, reason, u"Error: failed to start"_s}, {}), reason);
        QCOMPARE(reasonIn({warning}, u"took too long"_s), u"took too long"_s);
    }

    void leftoversAreTheirOwners_data()
    {
        QTest::addColumn<int>("sees");
        QTest::addColumn<int>("found");
        QTest::newRow("of a run before") << int(Sees::Same) << 1;
        QTest::newRow("of a run before, in a sandbox") << int(Sees::None) << 1;
        QTest::newRow("of a namesake in a container") << int(Sees::Other) << 0;
    }

    void leftoversAreTheirOwners()
    {
        QFETCH(int, sees);
        QFETCH(int, found);
        if (sees != int(Sees::Same) && ::geteuid() != 0)
            QSKIP("mount namespaces need root");
        const QTemporaryDir above;
        const QString place = above.filePath(u"state"_s);
        QVERIFY(QDir().mkdir(place));
        const ProcessScope scope{u"test"_s, u"n1"_s, place};
        const Marked one(scope.mark(u"web"_s), QFile::encodeName(place), Sees(sees));
        QVERIFY(one.isAlive());
        QCOMPARE(foundByAnother(scope), found);
    }

    void aCommandIsFoundBeforeItHasItsSession()
    {
        const ProcessScope scope{u"test"_s, u"n1"_s, {}};
        const Marked child(scope.mark(u"other"_s), {}, Sees::Same);
        DriverProcesses processes(scope, u"starting"_s, {});
        QVERIFY(processes.find(DriverProcesses::Reach::Descendants).isEmpty());
        processes.noteSession(child.pid());
        QCOMPARE(processes.find(DriverProcesses::Reach::Machine).size(), 1);
        processes.kill(DriverProcesses::Reach::Descendants);
        QTRY_VERIFY(!child.isAlive());
    }

    void anOrphanWithoutEnvironmentBelongsToItsDriver()
    {
        adoptOrphans();
        const ProcessScope scope{u"test"_s, u"n1"_s, {}};
        ChildSpec spec;
        spec.argv = {u"/bin/sh"_s, u"-c"_s, u"env -i /usr/bin/setsid /bin/sleep 300 &"_s};
        spec.environment
            = {QByteArray(DriverProcesses::kMarkName) + '=' + scope.mark(u"web"_s) + '7'};
        ChildProcess command;
        QVERIFY(command.start(spec));
        QTRY_VERIFY(!command.isRunning());
        const auto namesOf = [&scope](const QString &driver) {
            return toText(
                DriverProcesses(scope, driver, {}).find(DriverProcesses::Reach::Descendants));
        };
        QTRY_VERIFY(namesOf(u"web"_s).startsWith(u"sleep"_s));
        QCOMPARE(namesOf(u"other"_s), QString());
        DriverProcesses(scope, u"web"_s, {}).kill(DriverProcesses::Reach::Descendants);
        QTRY_COMPARE(namesOf(u"web"_s), QString());
    }

    /// If the trees were incomplete, each search would read every process of the host.
    void theTreesOfOtherDriversAreNotRead()
    {
        const Marked skipped({}, {}, Sees::Same);
        const Marked read({}, {}, Sees::Same);
        const ProcessTrees trees
            = readProcessTrees({.skipsChild = [&](pid_t pid) { return pid != read.pid(); }});
        QVERIFY(trees.isComplete);
        QCOMPARE(trees.all.size(), 2);
        QVERIFY(trees.all.contains(::getpid()) && trees.all.contains(read.pid()));
    }

    void whatCannotBeLookedAtIsNotGone()
    {
        const ProcessScope scope{u"test"_s, u"n1"_s, {}};
        QCOMPARE(foundByAnother(scope), 0);
        QCOMPARE(foundByAnother(scope, 0), 1);
    }

    void namesakesHaveControlGroupsOfTheirOwn()
    {
        ProcessScope one{u"test"_s, u"n1"_s, u"/var/lib/clustd"_s};
        one.placeId = "8:1";
        ProcessScope other = one;
        other.placeId = "8:2";
        QCOMPARE(one.mark(u"web"_s), other.mark(u"web"_s));
        QVERIFY(one.cgroupName(u"web"_s) != other.cgroupName(u"web"_s));
    }

    void aToolMayBeginBeforeTheLastOneHasGone()
    {
        ToolRun tool;
        QStringList answers;
        const auto run = [&](const QStringList &argv) {
            ChildSpec spec;
            spec.argv = argv;
            tool.start(spec, argv.last(), std::chrono::seconds(60),
                [&answers, argv](const clustd::Result<QStringList> &lines) {
                    answers += lines ? lines->join(u' ') : u"no "_s + argv.last();
                });
        };
        run({u"/bin/sleep"_s, u"60"_s});
        tool.cancel();
        run({u"/bin/echo"_s, u"here"_s});
        QTRY_COMPARE(answers.size(), 2);
        QVERIFY2(answers.contains(u"no 60"_s) && answers.contains(u"here"_s),
            qPrintable(answers.join(u',')));
    }
};

QTEST_GUILESS_MAIN(TestDriverProcesses)
#include "tst_driver_processes.moc"
