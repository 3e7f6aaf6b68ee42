// Does the guard stop all units together, and wait for proof (G13, G14)? A script stands in for
// systemctl, and ordinary files for the cgroup interface.

#include "guard/process_scan.h"
#include "guard/unit_batch.h"
#include "guard_fixtures.h"

#include <QProcess>
#include <QScopeGuard>

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

using namespace clustd;
using namespace clustd::guard;
using namespace clustd::test;
using namespace std::chrono_literals;
using namespace Qt::Literals::StringLiterals;

class TestUnitBatch : public QObject
{
    Q_OBJECT

    static constexpr Instant kBegin{100s};
    static constexpr Instant kDeadline{101s};

    void addDriver(const std::vector<std::string> &units, std::uint64_t cleanUpSince = 0,
        pid_t mainProcess = 0)
    {
        const std::vector<std::string> cgroups{m_files->path(units.back())};
        QVERIFY(
            m_plan.stopUnits({units.front(), units, cgroups, false, cleanUpSince, mainProcess}));
    }

    void begin()
    {
        m_batch.begin(m_plan, FencePlan::StepKind::StopUnits, kDeadline, kBegin);
        m_batch.advance(kBegin);
    }

    /// Lets the running systemctl end. The next one prints @p nextReport.
    void finishCommand(const std::string &nextReport = {})
    {
        int status = 0;
        QVERIFY(m_batch.command() > 0);
        const pid_t pid = waitpid(m_batch.command(), &status, 0);
        m_batch.childReaped(pid, status);
        m_files->write("report", nextReport);
        m_batch.advance(kBegin);
    }

    /// Starts a process in a new session, as systemd does.
    void startMember(const std::string &cgroup)
    {
        m_member.setChildProcessModifier([] { setsid(); });
        m_member.start(u"sleep"_s, {u"300"_s});
        QVERIFY(m_member.waitForStarted());
        m_files->write(cgroup + "/cgroup.procs", std::to_string(m_member.processId()) + '\n');
    }

    static std::string cleanUpReport(qint64 controlProcess)
    {
        return "ControlPID=" + std::to_string(controlProcess) + "\nSubState=stop-post\n";
    }

    [[nodiscard]] bool isMemberKilled() const
    {
        const std::optional<ProcessStat> stat = readProcessStat(pid_t(m_member.processId()));
        return !stat || stat->isEnding;
    }

    const QByteArray m_path = qgetenv("PATH");
    std::optional<ScratchDirectory> m_files;
    FencePlan m_plan;
    UnitBatch m_batch;
    QProcess m_member;

private Q_SLOTS:
    void init()
    {
        m_plan.clear();
        m_files.emplace();
        m_files->write("report", "");
        m_files->write("code", "0");
        m_files->write("systemctl",
            "#!/bin/sh\ncd ${0%/*}; shift 4; echo $* >>calls; cat report; exit $(cat code)\n");
        QCOMPARE(chmod(m_files->path("systemctl").c_str(), 0700), 0);
        qputenv("PATH", QByteArray::fromStdString(m_files->path() + ':').append(m_path));
    }

    void cleanup()
    {
        m_batch.abandon();
        m_member.kill();
        m_member.waitForFinished();
    }

    void oneCommandStopsAllServices()
    {
        for (const char *unit : {"c.service", "b.service", "a.service"})
            addDriver({unit});
        begin();
        QVERIFY(m_batch.isRunning());
        finishCommand();
        QVERIFY(!m_batch.pendingDriver());
        QCOMPARE(m_files->read("calls"), "stop c.service b.service a.service\n");
    }

    void aQueuedJobIsNoProof()
    {
        addDriver({"job.timer", "job.service"});
        addDriver({"web.service"});
        m_files->write("web.service/cgroup.events", "populated 1\n");
        begin();
        finishCommand("SubState=dead\n\nSubState=start\n");
        QCOMPARE(m_batch.pendingDriver(), "web.service");
        m_files->write("web.service/cgroup.events", "populated 0\n");
        finishCommand("SubState=dead\n\nSubState=failed\n");
        QCOMPARE(m_batch.pendingDriver(), "job.timer");
        finishCommand();
        QVERIFY(!m_batch.pendingDriver());
    }

    void aTimerIsStoppedFirstAndNotAwaited()
    {
        addDriver({"web.service"});
        addDriver({"job.timer", "job.service"});
        begin();
        finishCommand("SubState=waiting\n\nSubState=auto-restart\n");
        finishCommand();
        QVERIFY(!m_batch.pendingDriver());
        QVERIFY(m_files->read("calls").starts_with("stop job.timer "));
    }

    void nothingIsSparedWhileTheMainProcessLives()
    {
        addDriver({"web.service"}, clockTicksNow(), getpid());
        startMember("web.service");
        const std::uint64_t started = clockTicksNow();
        QTRY_VERIFY(clockTicksNow() > started);
        begin();
        QTRY_VERIFY(isMemberKilled());
    }

    /// systemd starts ExecStopPost= before it reaps the main process.
    void aCleanUpIsSparedWhileTheMainProcessIsAZombie()
    {
        const pid_t mainProcess = fork();
        if (mainProcess == 0)
            _exit(0);
        QVERIFY(mainProcess > 0);
        const auto reap = qScopeGuard([mainProcess] { waitpid(mainProcess, nullptr, 0); });
        siginfo_t ending{};
        QCOMPARE(waitid(P_PID, id_t(mainProcess), &ending, WEXITED | WNOWAIT), 0);
        const std::uint64_t ended = clockTicksNow();
        QTRY_VERIFY(clockTicksNow() > ended);
        addDriver({"web.service"}, ended + 1, mainProcess);
        startMember("web.service");
        const std::uint64_t started = clockTicksNow();
        QTRY_VERIFY(clockTicksNow() > started);
        begin();
        finishCommand();
        QVERIFY(!isMemberKilled());
    }

    void isQuietOnlyWhileNothingRunsOrMustRun()
    {
        addDriver({"web.service"});
        begin();
        QVERIFY(m_batch.isQuiet() && m_batch.isRunning());
        startMember("web.service");
        m_batch.advance(kDeadline);
        QVERIFY(!m_batch.isQuiet());
        m_plan.clear();
        addDriver({"job.timer", "job.service"});
        addDriver({"tidy.service"}, clockTicksNow());
        m_files->write("tidy.service/cgroup.procs", "");
        begin();
        QVERIFY(!m_batch.isQuiet());
        QCOMPARE(m_batch.pendingDriver(), "tidy.service");
        std::filesystem::remove_all(m_files->path("tidy.service"));
        m_batch.advance(kBegin);
        QVERIFY(m_batch.isQuiet());
    }

    void aMissingUnitHidesNoOtherFailure()
    {
        addDriver({"gone.service"});
        addDriver({"web.service"});
        m_files->write("code", "5");
        begin();
        finishCommand("SubState=dead\n\nSubState=auto-restart\n");
        finishCommand();
        QCOMPARE(m_batch.pendingDriver(), "web.service");
        m_batch.advance(kBegin + 1min);
        QCOMPARE(m_batch.failure(), "timed out");
    }

    void aFrozenUnitIsKilledOnlyAfterSystemdHasAcceptedItsStop()
    {
        addDriver({"web.service"});
        m_files->write("web.service/cgroup.freeze", "1");
        m_files->write("web.service/clustd-frozen/cgroup.freeze", "1");
        startMember("web.service/clustd-frozen");
        m_files->write("code", "1");
        begin();
        finishCommand();
        QVERIFY(m_batch.failure());
        QVERIFY(!isMemberKilled());
        QCOMPARE(m_files->read("web.service/cgroup.freeze"), "0");
        m_files->write("code", "0");
        begin();
        finishCommand();
        QTRY_VERIFY(isMemberKilled());
    }

    void aProcessBesideAFrozenUnitIsKilledAtOnce()
    {
        addDriver({"web.service"});
        m_files->write("web.service/clustd-frozen/cgroup.freeze", "1");
        begin();
        QVERIFY(m_batch.isQuiet());
        startMember("web.service");
        m_batch.advance(kBegin);
        QVERIFY(!m_batch.isQuiet());
        QTRY_VERIFY(isMemberKilled());
    }

    void onlyAReportedCleanUpOutlastsTheLease()
    {
        addDriver({"web.service"}, clockTicksNow());
        startMember("web.service");
        begin();
        finishCommand(cleanUpReport(m_member.processId()));
        finishCommand();
        m_batch.advance(kDeadline);
        QVERIFY(!isMemberKilled());
        begin();
        m_batch.advance(kDeadline);
        QTRY_VERIFY(isMemberKilled());
    }

    void onlyDescendantsOfTheControlProcessAreSpared()
    {
        QProcess other;
        other.start(u"sleep"_s, {u"300"_s});
        QVERIFY(other.waitForStarted());
        addDriver({"job.timer", "job.service"}, clockTicksNow());
        startMember("job.service");
        begin();
        finishCommand("SubState=dead\n\n" + cleanUpReport(getpid()));
        finishCommand("SubState=dead\n\n" + cleanUpReport(other.processId()));
        m_batch.advance(kDeadline);
        QVERIFY(!isMemberKilled());
        finishCommand();
        QTRY_VERIFY(isMemberKilled());
        other.kill();
        QVERIFY(other.waitForFinished());
    }

    void nothingIsSparedIfSystemctlFails()
    {
        addDriver({"web.service"}, clockTicksNow());
        startMember("web.service");
        m_files->write("code", "1");
        begin();
        finishCommand();
        QTRY_VERIFY(isMemberKilled());
    }

    void aMissingSystemctlIsAFailure()
    {
        std::filesystem::remove(m_files->path("systemctl"));
        qputenv("PATH", QByteArray::fromStdString(m_files->path()));
        addDriver({"web.service"});
        begin();
        finishCommand();
        QCOMPARE(m_batch.failure(), "failed in systemctl");
        QCOMPARE(m_batch.pendingDriver(), "web.service");
    }

    void aYoungSessionIsKilledIfItIsNoCleanUp()
    {
        addDriver({"web.service"}, clockTicksNow());
        startMember("web.service/nested");
        const std::uint64_t started = clockTicksNow();
        QTRY_VERIFY(clockTicksNow() > started);
        m_files->write("web.service/cgroup.kill", "");
        begin();
        finishCommand("SubState=stop-sigterm\n");
        QVERIFY(!isMemberKilled());
        finishCommand();
        QTRY_VERIFY(isMemberKilled());
        QCOMPARE(m_files->read("web.service/cgroup.kill"), "");
    }
};

QTEST_GUILESS_MAIN(TestUnitBatch)
#include "tst_unit_batch.moc"
