// Are the users of a mount selected by that mount, and never by its device, path or name? (G17)

#include "guard/fence_run.h"
#include "guard/mount_users.h"
#include "guard/plan_file.h"
#include "guard_fixtures.h"
#include "util/clock.h"

#include <QProcess>
#include <QScopeGuard>

#include <csignal>
#include <list>
#include <thread>

#include <sched.h>
#include <sys/mount.h>
#include <sys/wait.h>
#include <unistd.h>

using namespace clustd;
using namespace clustd::guard;
using namespace clustd::test;
using namespace std::chrono_literals;
using namespace Qt::Literals::StringLiterals;

class TestMountUsers : public QObject
{
    Q_OBJECT

    /// Runs @p script in the scratch directory, and leaves the shell waiting.
    qint64 startShell(const QString &script, const QStringList &wrapper = {})
    {
        QStringList words = wrapper + QStringList{u"sh"_s, u"-ec"_s, script + u"; echo; read x"_s};
        QProcess &shell = m_shells.emplace_back();
        shell.setWorkingDirectory(QString::fromStdString(m_scratch.path()));
        const QString program = words.takeFirst();
        shell.start(program, words);
        if (!shell.waitForReadyRead(30'000))
            qFatal("The shell has failed: %s", shell.readAllStandardError().constData());
        return shell.processId();
    }

    /// Returns a fork of this process that waits in @p directory.
    static pid_t forkInto(const std::string &directory)
    {
        const std::filesystem::path previous = std::filesystem::current_path();
        std::filesystem::current_path(directory);
        const pid_t pid = fork();
        if (pid == 0) {
            for (;;)
                pause();
        }
        if (pid < 0)
            qFatal("The fork has failed");
        std::filesystem::current_path(previous);
        return pid;
    }

    static QSet<qint64> usersOf(const std::string &path)
    {
        QSet<qint64> pids;
        for (const MountUsers::User &user : MountUsers(path).find())
            pids += user.process.pid;
        return pids;
    }

    ScratchDirectory m_scratch;
    std::list<QProcess> m_shells;
    bool m_hasNamespace = false;

private Q_SLOTS:
    void theRootFileSystemHasNoUsers()
    {
        std::filesystem::create_directory_symlink("/", m_scratch.path("root"));
        QCOMPARE(usersOf("/"), QSet<qint64>());
        QCOMPARE(usersOf(m_scratch.path("root")), QSet<qint64>());
        QCOMPARE(usersOf(m_scratch.path("missing")), QSet<qint64>());
    }

    void theGuardsUnmountSparesAStopCommand_data()
    {
        QTest::addColumn<QByteArray>("work");
        QTest::addColumn<int>("deadlineMs");
        QTest::addColumn<int>("timeoutMs");
        QTest::addColumn<bool>("isStopped");
        QTest::newRow("slow") << QByteArray("sleep 0.5") << 60'000 << 60'000 << true;
        QTest::newRow("killed") << QByteArray("sleep 60") << 1000 << 60'000 << false;
        QTest::newRow("timed out") << QByteArray("sleep 60") << 60'000 << 300 << false;
    }

    /// The command hides the death of its child, and succeeds once the mount is gone.
    void theGuardsUnmountSparesAStopCommand()
    {
        QFETCH(QByteArray, work);
        QFETCH(int, deadlineMs);
        QFETCH(int, timeoutMs);
        QFETCH(bool, isStopped);
        const ScratchDirectory scratch;
        const std::string path = scratch.path("mount");
        std::filesystem::create_directory(path);
        if (unshare(CLONE_NEWNS) != 0
            || mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr) != 0)
            QSKIP("this user cannot create a mount namespace");
        QCOMPARE(mount("none", path.c_str(), "tmpfs", 0, nullptr), 0);
        const auto detach = qScopeGuard([&path] { umount2(path.c_str(), MNT_DETACH); });
        std::filesystem::create_directory(path + "/app");
        const std::vector<std::string> stop{
            "sh", "-c", "(cd $0/app 2>/dev/null && exec " + work.toStdString() + "); true", path};
        const std::vector<std::string> unmount{"sh", "-c",
            "while mountpoint -q $0; do umount $0 2>/dev/null || sleep 0.05; done", path};
        const std::vector environment{std::string(kFenceMountEntry) + path};
        FencePlan plan;
        QVERIFY(plan.run({"app", stop, {}, std::chrono::milliseconds(timeoutMs)}));
        QVERIFY(plan.run({"disk", unmount, environment, 60s}));
        PlanFile plans;
        QVERIFY(plans.open(scratch.path("plans"), 1s));
        FenceRun run;
        run.setPlanFile(plans);
        run.setTurnMax(timeoutMs < deadlineMs ? 10s : 250ms);
        const Instant deadline = clusterNow() + std::chrono::milliseconds(deadlineMs);
        const auto attempt = [&](Instant until, FenceRun::Attempt kind) {
            run.begin(plan, {}, until, clusterNow(), kind);
            while (run.advance(run.reapChildren(), clusterNow()) == FenceRun::State::Running)
                std::this_thread::sleep_for(1ms);
            return run.state() == FenceRun::State::Stopped;
        };
        QVERIFY(
            attempt(deadline, FenceRun::Attempt::First) == isStopped || clusterNow() >= deadline);
        QCOMPARE(plans.takeKilledProcesses().starts_with("disk\t"), deadlineMs < timeoutMs);
        QCOMPARE(attempt(clusterNow() + 60s, FenceRun::Attempt::Retry), isStopped);
        // After the deadline, the last resort has been taken, and a success counts again.
        QVERIFY(attempt(clusterNow(), FenceRun::Attempt::Retry));
        QVERIFY(!std::filesystem::exists(path + "/app"));
    }

    void onlyTheMountAndItsCopiesCount()
    {
        m_hasNamespace = unshare(CLONE_NEWNS) == 0
            && mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr) == 0;
        if (!m_hasNamespace)
            QSKIP("this user cannot create a mount namespace");
        const std::string path = m_scratch.path("a b");
        startShell(u"mkdir -p 'a b' 'a bc' disk/below; : >disk/file; ln -s 'a b' link; cd 'a b'"_s);
        QCOMPARE(usersOf(path), QSet<qint64>());

        startShell(u"mount --bind disk 'a b'; mount -t tmpfs none 'a b/below'; cd disk"_s);
        startShell(u"mount --bind disk 'a bc'; cd 'a bc'"_s);
        startShell(u"mount -t tmpfs none 'a b'; cd 'a b'"_s, {u"unshare"_s, u"-m"_s});
        // The shells that follow are children of an essential process.
        markProcessEssential();
        const pid_t essential = forkInto(path);
        const auto endEssential = qScopeGuard([essential] {
            kill(essential, SIGKILL);
            waitpid(essential, nullptr, 0);
        });
        const auto startNamed = [this](const QString &name) {
            return startShell(u"printf %1 >/proc/$$/comm; cd 'a b'"_s.arg(name));
        };
        const QSet<qint64> users{startNamed(u"clustd"_s), startNamed(u"clustd-runner"_s),
            startNamed(u"umount"_s), startShell(u"cd 'a b'"_s), startShell(u"cd 'a b/below'"_s),
            startShell(u"exec 3<'a b/file'"_s), startShell(u"cd 'a b'"_s, {u"unshare"_s, u"-m"_s})};
        QCOMPARE(usersOf(path), users);
        QCOMPARE(usersOf(m_scratch.path("link")), users);
    }

    void cleanupTestCase()
    {
        for (QProcess &shell : m_shells) {
            shell.closeWriteChannel();
            QVERIFY(shell.waitForFinished());
        }
        for (const char *name : {"a b", "a bc"}) {
            if (m_hasNamespace)
                umount2(m_scratch.path(name).c_str(), MNT_DETACH);
        }
    }
};

QTEST_GUILESS_MAIN(TestMountUsers)
#include "tst_mount_users.moc"
