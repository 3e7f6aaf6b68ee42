// Does one attempt at a plan kill what it names, run its commands as it says, and tell what failed?

#include "guard/fence_run.h"
#include "guard/guard_process.h"
#include "guard/plan_file.h"
#include "guard/process_scan.h"
#include "util/clock.h"

#include <QDir>
#include <QFile>
#include <QProcess>
#include <QScopeGuard>
#include <QTemporaryDir>
#include <QTest>

#include <list>
#include <optional>

#include <signal.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

using namespace clustd;
using namespace clustd::guard;
using namespace std::chrono_literals;
using namespace Qt::Literals::StringLiterals;

namespace {

/// A shell that is no descendant of this process, the first of a session of its own.
pid_t stranger(const QString &folder, const QByteArray &script)
{
    static int number = 0;
    const QString file = u"%1/pid-%2"_s.arg(folder).arg(++number);
    const QByteArray line = "setsid sh -c 'echo $$ >" + file.toLocal8Bit() + ".new; mv "
        + file.toLocal8Bit() + ".new " + file.toLocal8Bit() + "; " + script
        + "' </dev/null >/dev/null 2>&1 &";
    if (::system(line.constData()) != 0) // NOLINT(concurrency-mt-unsafe): one thread
        return 0;
    QFile told(file);
    if (QTest::qWaitFor([&told] { return told.open(QIODevice::ReadOnly); }, 10'000))
        return static_cast<pid_t>(told.readAll().trimmed().toLongLong());
    return 0;
}

bool isAlive(pid_t pid)
{
    const std::optional<ProcessStat> stat = readProcessStat(pid);
    return stat && !stat->isDead();
}

} // namespace

class TestFenceRun : public QObject
{
    Q_OBJECT

private:
    /// Drives one attempt to its end, for twenty seconds at most.
    FenceRun::State carryOut(Duration left = 10s, const Orphans &orphans = {})
    {
        m_run.begin(m_plan, orphans, clusterNow() + left, clusterNow());
        return goOn();
    }
    FenceRun::State goOn()
    {
        const Instant end = clusterNow() + 20s;
        FenceRun::State state = m_run.state();
        while (state == FenceRun::State::Running && clusterNow() < end) {
            state = m_run.advance(m_run.reapChildren(), clusterNow());
            const timespec pause{0, 1'000'000};
            nanosleep(&pause, nullptr);
        }
        return state;
    }
    void addShell(const char *name, const QByteArray &script, Duration timeout = 5s,
        bool isRequired = true, const std::vector<std::string> &env = {})
    {
        m_argv.push_back({"sh", "-c", script.toStdString()});
        QVERIFY(m_plan.run({name, m_argv.back(), env, timeout, isRequired}));
    }
    [[nodiscard]] QString path(const QString &name) const { return m_folder.filePath(name); }
    [[nodiscard]] QByteArray read(const QString &name) const
    {
        QFile file(path(name));
        return file.open(QIODevice::ReadOnly) ? file.readAll() : QByteArray();
    }
    [[nodiscard]] QByteArray culprit() const
    {
        return {m_run.culprit().data(), qsizetype(m_run.culprit().size())};
    }

    QTemporaryDir m_folder;
    FencePlan m_plan;
    std::list<std::vector<std::string>> m_argv;
    FenceRun m_run;

private Q_SLOTS:
    void closesTheStartGateFirstAndLast()
    {
        const QByteArray permit = path(u"permit"_s).toLocal8Bit();
        QVERIFY(QFile(path(u"permit"_s)).open(QIODevice::WriteOnly));
        addShell("a dying runner", "test ! -e " + permit + " && : >" + permit);
        m_run.setStartPermit(permit.constData());
        const FenceRun::State state = carryOut();
        m_run.setStartPermit("");
        QCOMPARE(state, FenceRun::State::Stopped);
        QVERIFY(!QFile::exists(path(u"permit"_s)));
    }

    void onlyAPlanDeletesAManualStartPermit()
    {
        const QByteArray permit = path(u"manual-permit"_s).toLocal8Bit();
        QFile file(QString::fromLocal8Bit(permit));
        QVERIFY(file.open(QIODevice::WriteOnly) && file.putChar('m') && file.flush());
        m_run.setStartPermit(permit.constData());
        carryOut();
        const bool hasSurvived = file.exists();
        addShell("a service", "true");
        carryOut();
        m_run.setStartPermit("");
        QVERIFY(hasSurvived);
        QVERIFY(!file.exists());
    }

    void init()
    {
        QVERIFY(m_folder.isValid());
        m_plan.clear();
        m_run.clear();
    }

    void anEmptyPlanIsCarriedOut() { QCOMPARE(carryOut(), FenceRun::State::Stopped); }

    void commandsRunInOrderWithWhatTheyMayKnow()
    {
        qputenv("NOTIFY_SOCKET", "the guard's");
        qputenv("WATCHDOG_USEC", "the guard's");
        qputenv("CLUSTD_TERM", "an older one");
        const QByteArray file = path(u"said"_s).toLocal8Bit();
        const QByteArray say = "echo \"$0 $CLUSTD_TERM ${NOTIFY_SOCKET-none} ${WATCHDOG_USEC-none} "
                               "${HOME:+home} $((CLUSTD_DEADLINE_MS > 0)) $(cat)\" >>"
            + file;
        addShell("first", "sleep 0.05; " + say, 5s, true, {"CLUSTD_TERM=7"});
        addShell("second", say, 5s, true, {"CLUSTD_TERM=8"});
        QCOMPARE(carryOut(), FenceRun::State::Stopped);
        QCOMPARE(read(u"said"_s), QByteArray("sh 7 none none home 1 \nsh 8 none none home 1 \n"));
        for (const char *name : {"NOTIFY_SOCKET", "WATCHDOG_USEC", "CLUSTD_TERM"})
            qunsetenv(name);
    }

    /// A stop command may start something that goes on, such as a job of the service manager.
    void commandsAreNotProtectedAsTheGuardIs()
    {
        const mode_t before = umask(077);
        signal(SIGUSR1, SIG_IGN);
        addShell("web", "umask > " + path(u"umask"_s).toLocal8Bit() + "; kill -USR1 $$");
        QCOMPARE(carryOut(), FenceRun::State::Failed); // ended by the signal that is ignored here
        signal(SIGUSR1, SIG_DFL);
        umask(before);
        QCOMPARE(read(u"umask"_s), QByteArray("0022\n"));
    }

    void aCommandThatFailsFailsTheFence_data()
    {
        QTest::addColumn<QByteArray>("script");
        QTest::addColumn<bool>("isRequired");
        QTest::addColumn<FenceRun::State>("state");
        const auto failed = FenceRun::State::Failed;
        QTest::newRow("an exit code") << QByteArray("exit 3") << true << failed;
        QTest::newRow("a signal") << QByteArray("kill -SEGV $$") << true << failed;
        QTest::newRow("no end") << QByteArray("sleep 300") << true << failed;
        QTest::newRow("no such program") << QByteArray("exec /nowhere/at-all") << true << failed;
        QTest::newRow("not required") << QByteArray("exit 3") << false << FenceRun::State::Stopped;
    }

    void aCommandThatFailsFailsTheFence()
    {
        QFETCH(QByteArray, script);
        QFETCH(bool, isRequired);
        QFETCH(FenceRun::State, state);
        addShell("bad", script, 200ms, isRequired);
        addShell("good", "touch " + path(u"good"_s).toLocal8Bit());
        QCOMPARE(carryOut(), state);
        QCOMPARE(culprit(), state == FenceRun::State::Failed ? QByteArray("bad") : QByteArray());
        // The others are stopped all the same.
        QVERIFY(QFile::remove(path(u"good"_s)));
    }

    void aProgramThatIsNotThereFails()
    {
        m_argv.push_back({"/nowhere/at-all"});
        QVERIFY(m_plan.run({"gone", m_argv.back(), {}, 1s, true}));
        QCOMPARE(carryOut(), FenceRun::State::Failed);
        QCOMPARE(culprit(), QByteArray("gone"));
    }

    /// The first command ends only after the second has failed once and then succeeded beside it.
    void aHungCommandIsNotKilledAndHoldsUpNoOther()
    {
        const QByteArray log = path(u"hung"_s).toLocal8Bit();
        addShell("hangs",
            "echo hangs >>" + log + "; until grep -q works " + log + "; do sleep 0.02; done", 1h);
        addShell("flaky",
            "if grep -q fails " + log + "; then echo works; else echo fails; false; fi >>" + log,
            1h);
        QCOMPARE(carryOut(1s), FenceRun::State::Stopped);
        QStringList lines = QString::fromUtf8(read(u"hung"_s)).split(u'\n', Qt::SkipEmptyParts);
        lines.sort();
        QCOMPARE(lines, (QStringList{u"fails"_s, u"hangs"_s, u"works"_s}));
    }

    /// The hung commands end only after the last one has run, and the deadline is an hour away.
    void aTurnEndsLongBeforeTheDeadline()
    {
        const QByteArray log = path(u"turns"_s).toLocal8Bit();
        const QByteArray hang = "until grep -qs unmount " + log + "; do sleep 0.02; done; ";
        addShell("route", hang, 1h);
        addShell("database", hang + "echo demote >>" + log, 1h, false);
        addShell("database", "echo stop >>" + log, 1h);
        addShell("disk", "echo unmount >>" + log, 1h);
        m_run.setTurnMax(20ms);
        const FenceRun::State state = carryOut(1h);
        m_run.setTurnMax(Duration::max());
        QCOMPARE(state, FenceRun::State::Stopped);
        QCOMPARE(read(u"turns"_s), "unmount\ndemote\nstop\n");
    }

    void aRetryRepeatsOnlyFailuresAndCallsToServiceManagers()
    {
        const QByteArray log = path(u"retried"_s).toLocal8Bit();
        const std::vector<std::string> stop{"CLUSTD_ACTION=fence"};
        addShell("good", "echo demote >>" + log + "; false", 1h, false, stop);
        addShell("good", "echo stop >>" + log, 1h, true, stop);
        addShell("docker", "echo docker >>" + log, 1h);
        addShell("bad", "echo bad >>" + log + "; false", 1h, true, stop);
        QCOMPARE(carryOut(1h), FenceRun::State::Failed);
        m_run.begin(m_plan, {}, kNever, clusterNow(), FenceRun::Attempt::Retry);
        QCOMPARE(goOn(), FenceRun::State::Failed);
        const QByteArray all = "demote\nstop\ndocker\nbad\n";
        QCOMPARE(read(u"retried"_s), all + "docker\nbad\n");
        QCOMPARE(carryOut(1h), FenceRun::State::Failed);
        QCOMPARE(read(u"retried"_s), all + "docker\nbad\n" + all);
    }

    /// A mount that SIGKILL does not end succeeds after all, behind the back of the command that
    /// found nothing to unmount.
    void whatWasStuckUndoesNoCommand()
    {
        // As the kernel shows a cgroup in which one does not die.
        const QString cgroup = path(u"stuck"_s);
        QVERIFY(QDir().mkpath(cgroup));
        const auto write = [&cgroup](const QString &name, const QByteArray &text) {
            QFile file(cgroup + u'/' + name);
            return file.open(QIODevice::WriteOnly) && file.write(text) == text.size();
        };
        QVERIFY(write(u"cgroup.events"_s, "populated 1\n"));
        QVERIFY(m_plan.killCgroup(cgroup.toStdString()));
        const QByteArray mounted = path(u"mounted"_s).toLocal8Bit();
        const QByteArray events = (cgroup + u"/cgroup.events"_s).toLocal8Bit();
        addShell("disk",
            "rm -f " + mounted + "; grep -q 1 " + events + " || exit 0; touch " + mounted
                + "; echo populated 0 > " + events,
            5s, true, {"CLUSTD_ACTION=fence"});
        QCOMPARE(carryOut(), FenceRun::State::Stopped);
        QVERIFY(!QFile::exists(path(u"mounted"_s)));
    }

    /// G15. The first process of a PID namespace cannot finish its exit while another is not
    /// reaped.
    void aSlowExitIsAwaitedButIsNotRunning()
    {
        if (QProcess::execute(u"unshare"_s, {u"-rp"_s, u"true"_s}) != 0)
            QSKIP("this user cannot create a PID namespace");
        QFile pidFile(path(u"init"_s));
        const pid_t parent = stranger(m_folder.path(),
            "exec unshare -rp sh -c \"sleep 300 & init=\\$!; sleep 300 & echo \\$init >"
                + QFile::encodeName(pidFile.fileName()) + "; exec sleep 300\"");
        QVERIFY(parent > 0);
        {
            const auto endParent = qScopeGuard([parent] { kill(-parent, SIGKILL); });
            QTRY_VERIFY(QFile::symLinkTarget(u"/proc/%1/exe"_s.arg(parent)).endsWith(u"sleep"));
            QVERIFY(pidFile.open(QIODevice::ReadOnly));
            const pid_t init = pidFile.readAll().trimmed().toInt();
            QVERIFY(m_plan.killProcess(init, readProcessStat(init).value().start));
            m_run.begin(m_plan, {}, kNever, clusterNow());
            QTRY_VERIFY(m_run.advance(true, clusterNow()) == FenceRun::State::Running
                && m_run.isServiceDownForGood());
            QCOMPARE(m_run.advance(true, clusterNow() + 1min), FenceRun::State::Running);
        }
        QCOMPARE(goOn(), FenceRun::State::Stopped);
    }

    void whatIsNamedIsKilledThoughItIsNoDescendant()
    {
        const pid_t leader = stranger(m_folder.path(), "sleep 300 & sleep 301");
        const pid_t lone = stranger(m_folder.path(), "exec sleep 300");
        const pid_t bystander = stranger(m_folder.path(), "exec sleep 300");
        QVERIFY(leader > 0 && lone > 0 && bystander > 0);
        QVERIFY(m_plan.killGroup(leader));
        QVERIFY(m_plan.killProcess(lone, readProcessStat(lone)->start));
        // Started later than the one that is meant: another process, which got its number.
        QVERIFY(m_plan.killProcess(bystander, readProcessStat(bystander)->start - 1));
        QVERIFY(!m_plan.killProcess(1, 0));
        QVERIFY(m_plan.killCgroup("/sys/fs/cgroup/clustd-that-is-not-there"));
        QVERIFY(m_plan.removeAddress("clustd-none", "192.0.2.1/32"));
        QCOMPARE(carryOut(), FenceRun::State::Stopped);
        QVERIFY(!isAlive(leader));
        QVERIFY(!isAlive(lone));
        QVERIFY(isAlive(bystander));
        kill(bystander, SIGKILL);
    }

    void aGuardThatHangsIsSparedAndAllBelowItIsNot()
    {
        // Its place is taken by a sleep that has the same number when the child has been killed.
        const pid_t guard = stranger(m_folder.path(),
            "sleep 300 & echo $! >" + path(u"child"_s).toLocal8Bit() + "; wait; exec sleep 299");
        QTRY_VERIFY(!read(u"child"_s).trimmed().isEmpty());
        const auto child = static_cast<pid_t>(read(u"child"_s).trimmed().toLongLong());
        QVERIFY(isAlive(child));
        Orphans orphans;
        orphans.guard = guard;
        orphans.guardStart = readProcessStat(guard)->start;
        QCOMPARE(carryOut(10s, orphans), FenceRun::State::Stopped);
        QVERIFY(!isAlive(child));
        QVERIFY(isAlive(guard));
        kill(guard, SIGKILL);
    }

    void anAttemptThatIsGivenUpLeavesNoCommand()
    {
        addShell("long", "echo $$ >" + path(u"command"_s).toLocal8Bit() + "; exec sleep 300", 1h);
        m_run.begin(m_plan, {}, clusterNow() + 1h, clusterNow());
        QTRY_VERIFY(m_run.advance(m_run.reapChildren(), clusterNow()) == FenceRun::State::Running
            && !read(u"command"_s).trimmed().isEmpty());
        const auto command = static_cast<pid_t>(read(u"command"_s).trimmed().toLongLong());
        m_run.abandon();
        QCOMPARE(m_run.state(), FenceRun::State::Idle);
        QTRY_VERIFY((m_run.reapChildren(), !isAlive(command)));
    }

    /// An upgrade executes the new guard in the same process, whose fencer may still have the lock.
    void aGuardWaitsForTheLockOfItsOwnProcess()
    {
        const QTemporaryDir directory;
        const std::string plans = directory.filePath(u"plans"_s).toStdString();
        PlanFile before;
        QVERIFY(before.open(plans, 1s));
        const Instant end = clusterNow() + 50ms;
        QVERIFY(!PlanFile().open(plans, 50ms));
        QVERIFY(clusterNow() >= end);
    }

    void aLeftOverPlanIsCarriedOutOrKept_data()
    {
        QTest::addColumn<QByteArray>("script");
        QTest::addColumn<bool>("isStopped");
        QTest::newRow("its stop works") << QByteArray("exit 0") << true;
        QTest::newRow("its stop fails") << QByteArray("exit 1") << false;
    }

    void aLeftOverPlanIsCarriedOutOrKept()
    {
        QFETCH(QByteArray, script);
        QFETCH(bool, isStopped);
        const QTemporaryDir directory;
        const std::string plans = directory.filePath(u"plans"_s).toStdString();
        addShell("web", script, 1s);
        {
            PlanFile file;
            QVERIFY(file.open(plans, 1s));
            PlanOwner owner{Incarnation{99}, Term{7}, 0, 0, {}};
            owner.mark.fill('m');
            QVERIFY(file.store(owner, m_plan));
        }
        std::vector<Incarnation> former;
        // A plan that fails is retried until the timeout; one that works returns at once.
        QCOMPARE(carryOutLeftOverPlan(plans, isStopped ? 20s : 500ms, &former), isStopped);
        QCOMPARE(former.size(), isStopped ? std::size_t(1) : std::size_t(0));
        PlanFile after;
        // A command that was killed on its way to its program lets go of the lock as it dies.
        bool isOpen = false;
        QTRY_VERIFY((isOpen = isOpen || after.open(plans, 1s)));
        PlanOwner owner;
        FencePlan plan;
        QCOMPARE(
            after.load(owner, plan), isStopped ? PlanFile::Left::Nothing : PlanFile::Left::Plan);
    }
};

QTEST_GUILESS_MAIN(TestFenceRun)
#include "tst_fence_run.moc"
