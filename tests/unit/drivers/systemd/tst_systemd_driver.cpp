// Does a unit start and stop as systemd says, is its end known at once and with the reason, and
// what happens when systemd or the message bus hangs, refuses, talks nonsense or goes away? (What a
// real systemd does: tests/systemd/tst_systemd_driver.py.)

#include "drivers/contract/builtin_types.h"
#include "drivers/processes/control_group.h"
#include "drivers/systemd/systemd_driver.h"
#include "drivers/systemd/unit_names.h"
#include "guard/fence_run.h"
#include "unit/drivers/systemd/fake_systemd.h"
#include "util/clock.h"

#include <QDir>
#include <QSignalSpy>
#include <QTemporaryFile>
#include <QTest>

#include <array>
#include <memory>
#include <optional>

#include <fcntl.h>
#include <signal.h>
#include <unistd.h>

using namespace std::chrono_literals;
using namespace Qt::Literals::StringLiterals;

namespace clustd::drivers {

class TestSystemdDriver : public QObject
{
    Q_OBJECT

    using Fault = FakeSystemd::Fault;

    void make(const std::function<void(DriverConfig &, SystemdSettings &)> &change = {})
    {
        SystemdSettings own;
        own.unit = m_unit;
        DriverConfig config;
        config.name = u"web"_s;
        config.type = systemdType();
        config.timeouts = {10s, 10s, 5s};
        if (change)
            change(config, own);
        config.own = Settings(own);
        m_driver = std::make_unique<SystemdDriver>(config, ProcessScope{u"test"_s, u"n1"_s, {}});
        connect(
            m_driver.get(), &Driver::ended, this, [this](const QString &why) { m_ended += why; });
        connect(m_driver.get(), &Driver::intruderStopped, this,
            [this](const QString &what) { m_intruders += what; });
    }
    /// What an action came to; a failure if it does not answer.
    Outcome await(const std::function<void(Driver::Done)> &begin)
    {
        std::optional<Outcome> outcome;
        begin([&outcome](const Outcome &answer) { outcome = answer; });
        const bool isAnswered = QTest::qWaitFor([&] { return outcome.has_value(); }, 30000);
        return isAnswered ? *outcome : Outcome::failed(u"no answer"_s);
    }
    Outcome start()
    {
        return await([this](auto done) { m_driver->start(Activation(), done); });
    }
    Outcome stop()
    {
        return await([this](auto done) { m_driver->stop(Activation(), done); });
    }

    /// The control group that systemd would make for a unit.
    struct UnitGroup
    {
        explicit UnitGroup(const QString &unit)
            : directory(controlGroupDirectory(controlGroupIn(u"system.slice"_s, unit, false)))
        {
        }
        ~UnitGroup()
        {
            killControlGroup(directory);
            service.waitForFinished(10000);
            const QString path = QFile::decodeName(directory);
            QDir().rmdir(path);
            QDir().rmdir(QFileInfo(path).path());
        }
        [[nodiscard]] bool isThere() const
        {
            return !directory.isEmpty() && QDir().mkpath(QFile::decodeName(directory));
        }
        /// A shell script in it.
        [[nodiscard]] bool run(const QString &script)
        {
            service.setChildProcessModifier([this] {
                const int fd = ::open((directory + "/cgroup.procs").constData(), O_WRONLY);
                [[maybe_unused]] const ssize_t written = ::write(fd, "0", 1);
                ::close(fd);
            });
            service.start(u"sh"_s, {u"-c"_s, script});
            return service.waitForStarted() && isControlGroupUsed(directory);
        }

        const QByteArray directory;
        QProcess service;
    };

    const QString m_unit = u"clustd-test-%1.service"_s.arg(QCoreApplication::applicationPid());
    std::unique_ptr<FakeSystemd> m_systemd;
    std::unique_ptr<SystemdDriver> m_driver;
    QStringList m_ended;
    QStringList m_intruders;

private Q_SLOTS:
    void initTestCase()
    {
        if (!FakeSystemd::isBusInstalled())
            QSKIP("dbus-daemon is not installed (Debian: dbus)");
    }
    void init()
    {
        m_ended.clear();
        m_intruders.clear();
        m_systemd = std::make_unique<FakeSystemd>();
        QVERIFY(m_systemd->startBus());
        make();
    }
    void cleanup()
    {
        m_driver.reset();
        m_systemd.reset();
    }

    void startsAndStops()
    {
        const Outcome started = start();
        QVERIFY2(started.isOk, qPrintable(started.why));
        QCOMPARE(m_systemd->calls,
            (QStringList{
                u"Subscribe"_s, u"ResetFailedUnit "_s + m_unit, u"StartUnit "_s + m_unit}));
        QVERIFY(stop().isOk);
        QCOMPARE(m_systemd->calls.last(), u"StopUnit "_s + m_unit);
        QVERIFY(stop().isOk);
        QVERIFY(m_ended.isEmpty());
        QCOMPARE(m_systemd->asked(), QString()); // systemctl is for worse times
    }

    /// As the package of a database does, whose unit is disabled: it would run half a program.
    void whatAPackageHasStoppedWaitsForIt()
    {
        QVERIFY(start().isOk);
        qputenv("DPKG_ADMINDIR", QFile::encodeName(m_systemd->path(QString())));
        QFile file(m_systemd->path(u"lock-frontend"_s));
        QVERIFY(file.open(QIODevice::ReadWrite));
        struct flock lock = {};
        lock.l_type = F_WRLCK;
        // One of the process itself would be in nobody's way.
        QCOMPARE(::fcntl(file.handle(), F_OFD_SETLK, &lock), 0);
        m_systemd->become(m_unit, u"inactive"_s, u"dead"_s);
        QTRY_COMPARE(m_ended.size(), 1);
        QVERIFY(stop().isOk);
        const Outcome refused = start();
        QVERIFY2(
            refused.why.contains(u"a package installation has stopped"_s), qPrintable(refused.why));
        QVERIFY(stop().isOk);
        file.close();
        QVERIFY(start().isOk);
        qunsetenv("DPKG_ADMINDIR");
    }

    void waitsUntilTheCheckSucceeds()
    {
        make([this](DriverConfig &, SystemdSettings &own) {
            own.check.command
                = {{u"/bin/sh"_s, u"-c"_s, u"test -e "_s + m_systemd->path(u"works"_s)}};
        });
        bool isStarted = false;
        m_driver->start(Activation(), [&](const Outcome &outcome) { isStarted = outcome.isOk; });
        QTRY_VERIFY(m_systemd->calls.contains(u"StartUnit "_s + m_unit));
        QVERIFY(!isStarted);
        QVERIFY(QFile(m_systemd->path(u"works"_s)).open(QIODevice::WriteOnly));
        QTRY_VERIFY(isStarted);
    }

    void refusesAUnitThatStartsWithoutClustd_data()
    {
        QTest::addColumn<QVariantMap>("unit");
        QTest::addColumn<QVariantMap>("other");
        QTest::addColumn<QString>("why");
        const QVariantMap active{{u"ActiveState"_s, u"active"_s}};
        const QVariantMap enabled{{u"UnitFileState"_s, u"enabled"_s}};
        const QStringList target{u"other.target"_s};
        QTest::newRow("not there") << QVariantMap{{u"LoadState"_s, u"not-found"_s}} << active
                                   << u"this machine has no unit"_s;
        QTest::newRow("masked") << QVariantMap{{u"LoadState"_s, u"masked"_s}} << active
                                << u"'systemctl unmask"_s;
        QTest::newRow("faulty") << QVariantMap{{u"LoadState"_s, u"bad-setting"_s}} << active
                                << u"systemd-analyze verify"_s;
        QTest::newRow("enabled") << enabled << active << u"'systemctl disable"_s;
        QTest::newRow("wanted by what runs")
            << QVariantMap{{u"WantedBy"_s, target}} << active << u"other.target starts"_s;
        QTest::newRow("required by what will run")
            << QVariantMap{{u"RequiredBy"_s, target}} << enabled << u"other.target starts"_s;
        QTest::newRow("triggered") << QVariantMap{{u"TriggeredBy"_s, target}} << active
                                   << u"'systemctl disable --now other.target'"_s;
        QTest::newRow("installed by Quadlet")
            << QVariantMap{{u"WantedBy"_s, target},
                   {u"SourcePath"_s, u"/etc/containers/systemd/bot.container"_s}}
            << active << u"remove [Install] from /etc/containers/systemd/bot.container"_s;
        QTest::newRow("wanted by what nobody starts")
            << QVariantMap{{u"WantedBy"_s, target}} << QVariantMap() << QString();
    }

    void refusesAUnitThatStartsWithoutClustd()
    {
        QFETCH(QVariantMap, unit);
        QFETCH(QVariantMap, other);
        QFETCH(QString, why);
        m_systemd->unit(m_unit) = unit;
        m_systemd->unit(u"other.target"_s) = other;
        const Outcome started = start();
        QCOMPARE(started.isOk, why.isEmpty());
        QVERIFY2(started.why.contains(why), qPrintable(started.why));
        QCOMPARE(m_systemd->calls.contains(u"StartUnit "_s + m_unit), why.isEmpty());

        // `clustd doctor` knows it before.
        const QList<Finding> examined
            = systemdType()->examine(m_driver->config(), m_driver->scope());
        QCOMPARE(examined.size(), 1);
        QCOMPARE(examined[0].health, why.isEmpty() ? Health::Ok : Health::Fault);
        QVERIFY2((examined[0].what + u'\'' + examined[0].remedy).contains(why),
            qPrintable(examined[0].what + examined[0].remedy));
    }

    /// It may only be reading its units again.
    void whoIsSilentIsNotSaidToBeMissing()
    {
        m_systemd->faults[u"GetAll"_s] = FakeSystemd::Fault::Silent;
        const QList<Finding> examined
            = systemdType()->examine(m_driver->config(), m_driver->scope());
        QCOMPARE(examined.size(), 1);
        QVERIFY(examined[0].isSilence);
    }

    void whatRunsEverywhereMayBeEnabled()
    {
        make([](DriverConfig &config, SystemdSettings &) { config.runOn = RunOn::All; });
        m_systemd->unit(m_unit) = {{u"UnitFileState"_s, u"enabled"_s}};
        QVERIFY(start().isOk);
    }

    void aStartFailsWithTheReasonOfTheUnit_data()
    {
        QTest::addColumn<QVariantMap>("becomes");
        QTest::addColumn<QString>("job");
        QTest::addColumn<QString>("why");
        const auto failed = [](const QString &result, int code, int status) {
            return QVariantMap{{u"ActiveState"_s, u"failed"_s}, {u"Result"_s, result},
                {u"ExecMainCode"_s, code}, {u"ExecMainStatus"_s, status}};
        };
        QTest::newRow("exit code") << failed(u"exit-code"_s, 1, 3) << u"failed"_s
                                   << u"exited with code 3 | bind() failed"_s;
        QTest::newRow("signal") << failed(u"signal"_s, 2, 11) << u"failed"_s << u"signal 11"_s;
        QTest::newRow("time") << failed(u"timeout"_s, 2, 15) << u"failed"_s << u"TimeoutStartSec"_s;
        QTest::newRow("limit") << failed(u"start-limit-hit"_s, 0, 0) << u"failed"_s
                               << u"too often"_s;
        QTest::newRow("dependency") << QVariantMap() << u"dependency"_s << u"requires"_s;
        QTest::newRow("cancelled") << QVariantMap() << u"canceled"_s << u"somebody else"_s;
        QTest::newRow("oneshot") << QVariantMap() << u"done"_s << u"RemainAfterExit=yes"_s;
        QTest::newRow("condition")
            << QVariantMap{{u"ConditionResult"_s, false}, {u"ConditionTimestamp"_s, 1ULL}}
            << u"done"_s << u"was skipped because of its"_s;
        QTest::newRow("assertion")
            << QVariantMap{{u"AssertResult"_s, false}, {u"AssertTimestamp"_s, 1ULL}} << u"assert"_s
            << u"did not start because of its"_s;
    }

    void aStartFailsWithTheReasonOfTheUnit()
    {
        QFETCH(QVariantMap, becomes);
        QFETCH(QString, job);
        QFETCH(QString, why);
        m_systemd->onStart = [&](const QString &name) {
            m_systemd->unit(name).insert(becomes);
            m_systemd->endJob(name, job);
        };
        const Outcome started = start();
        QVERIFY(!started.isOk);
        const QString said = started.why + u" | "_s + started.output;
        QVERIFY2(said.contains(why), qPrintable(said));
    }

    void aStartThatHangsIsEnded()
    {
        make([](DriverConfig &config, SystemdSettings &) { config.timeouts.start = 300ms; });
        m_systemd->onStart = [this](const QString &name) {
            m_systemd->become(name, u"activating"_s, u"start-pre"_s);
        };
        const Outcome started = start();
        QVERIFY2(started.why.contains(u"took longer than 300ms")
                && started.why.contains(u"activating (start-pre)"),
            qPrintable(started.why));
        // The driver reports the failure without waiting for the reply to its stop request.
        QTRY_VERIFY(m_systemd->calls.contains(u"StopUnit "_s + m_unit));
        QVERIFY(!m_driver->keepRunningAfterFailedStart());
    }

    void aUnitThatFailsOnlyItsCheckStaysSupervised()
    {
        make([](DriverConfig &config, SystemdSettings &own) {
            config.timeouts.start = 2s;
            own.check.command.argv = {u"false"_s};
        });
        QVERIFY(start().why.contains(u"check exited with code 1"));
        QVERIFY(m_driver->keepRunningAfterFailedStart());
        QVERIFY(!m_systemd->calls.contains(u"StopUnit "_s + m_unit));
        m_systemd->become(m_unit, u"failed"_s, u"failed"_s, u"oom-kill"_s);
        QTRY_COMPARE(m_ended.size(), 1);
        QVERIFY(stop().isOk && !m_driver->keepRunningAfterFailedStart());
    }

    void theEndIsKnownWithoutACheck_data()
    {
        QTest::addColumn<QString>("active");
        QTest::addColumn<QString>("sub");
        QTest::addColumn<QString>("job");
        QTest::addColumn<QString>("why");
        QTest::newRow("it fails") << u"failed"_s << u"failed"_s << QString() << u"memory"_s;
        // clustd counts restarts itself; its stop cancels this one.
        QTest::newRow("systemd is to restart it")
            << u"activating"_s << u"auto-restart"_s << QString() << u"memory"_s;
        QTest::newRow("systemd cleans up after a crash")
            << u"deactivating"_s << u"stop-sigterm"_s << QString() << u"memory"_s;
        QTest::newRow("somebody stops it")
            << u"deactivating"_s << u"stop-sigterm"_s << u"stop"_s << u"stopped by somebody"_s;
    }

    void theEndIsKnownWithoutACheck()
    {
        QFETCH(QString, active);
        QFETCH(QString, sub);
        QFETCH(QString, job);
        QFETCH(QString, why);
        QVERIFY(start().isOk);
        if (!job.isEmpty())
            m_systemd->setJob(m_unit, job);
        m_systemd->become(m_unit, active, sub, job.isEmpty() ? u"oom-kill"_s : u"success"_s);
        QTRY_COMPARE(m_ended.size(), 1);
        QVERIFY2(m_ended[0].contains(why), qPrintable(m_ended[0]));
        m_systemd->tell(m_unit);
        QVERIFY(stop().isOk);
        QCOMPARE(m_ended.size(), 1);
    }

    /// Restart= without a pause: whoever looks later sees a unit that is up. A crash loop moves the
    /// role like any other failure.
    void aRestartBySystemdIsAFailure()
    {
        make([](DriverConfig &config, SystemdSettings &) { config.restarts.count = 1; });
        QSignalSpy output(m_driver.get(), &Driver::output);
        m_systemd->unit(m_unit)[u"NRestarts"_s] = 2U;
        QVERIFY(start().isOk);
        m_systemd->unit(m_unit)[u"NRestarts"_s] = 3U;
        m_systemd->tell(m_unit);
        QTRY_COMPARE(output.size(), 1); // It works again: stopping it would only make it worse.
        QVERIFY(m_ended.isEmpty());
        m_systemd->unit(m_unit)[u"NRestarts"_s] = 4U;
        m_systemd->tell(m_unit);
        QTRY_COMPARE(m_ended.size(), 1);
        QVERIFY2(m_ended[0].contains(u"systemd restarted it"), qPrintable(m_ended[0]));
    }

    /// An upgrade of its package does that.
    void aRestartByHandIsNoFailure()
    {
        QSignalSpy output(m_driver.get(), &Driver::output);
        QVERIFY(start().isOk);
        m_systemd->setJob(m_unit, u"restart"_s);
        m_systemd->become(m_unit, u"deactivating"_s, u"stop-sigterm"_s);
        m_systemd->become(m_unit, u"inactive"_s, u"dead"_s);
        QSignalSpy looked(m_driver.get(), &Driver::ended);
        QVERIFY(!looked.wait(300));
        m_systemd->become(m_unit, u"active"_s, u"running"_s);
        m_systemd->endJob(m_unit, u"done"_s);
        QTRY_COMPARE(output.size(), 1);
        QVERIFY(m_ended.isEmpty());
    }

    void aUnitThatDoesNotStopIsKilled()
    {
        make([](DriverConfig &config, SystemdSettings &) { config.timeouts.stop = 200ms; });
        QVERIFY(start().isOk);
        m_systemd->onStop = [this](const QString &name) {
            m_systemd->become(name, u"deactivating"_s, u"stop-sigterm"_s);
        };
        m_systemd->onKill = [this](const QString &name) {
            m_systemd->become(name, u"failed"_s, u"failed"_s, u"signal"_s);
        };
        QVERIFY(stop().isOk);
        QVERIFY(m_systemd->calls.contains(u"KillUnit "_s + m_unit));
        QTRY_COMPARE(m_systemd->calls.last(), u"ResetFailedUnit "_s + m_unit);
    }

    void aUnitThatIsStartedDuringItsStopIsStoppedAgain_data()
    {
        QTest::addColumn<bool>("isStillStarting");
        QTest::newRow("active") << false;
        QTest::newRow("activating") << true;
    }
    void aUnitThatIsStartedDuringItsStopIsStoppedAgain()
    {
        QFETCH(bool, isStillStarting);
        QVERIFY(start().isOk);
        const auto orderlyStop = m_systemd->onStop;
        int stops = 0;
        m_systemd->onStop = [&](const QString &name) {
            orderlyStop(name);
            if (name != m_unit || ++stops > 1)
                return;
            if (isStillStarting) {
                m_systemd->setJob(name, u"start"_s);
                m_systemd->become(name, u"activating"_s, u"start"_s);
            } else {
                m_systemd->become(name, u"active"_s, u"running"_s);
            }
        };
        const Outcome stopped = stop();
        m_systemd->onStop = orderlyStop;
        QVERIFY2(stopped.isOk, qPrintable(stopped.why));
        QCOMPARE(stops, 2);
        QVERIFY(!m_systemd->calls.contains(u"KillUnit "_s + m_unit));
    }

    /// KillMode=process and SendSIGKILL=no: for systemd the unit has stopped then.
    void whatAStoppedUnitLeavesBehindIsEnded_data()
    {
        QTest::addColumn<QString>("program");
        QTest::newRow("it obeys") << u"exec sleep 300"_s;
        QTest::newRow("it is deaf") << u"trap '' TERM; while :; do sleep 0.05; done"_s;
    }
    void whatAStoppedUnitLeavesBehindIsEnded()
    {
        QFETCH(QString, program);
        UnitGroup group(m_unit);
        if (!group.isThere())
            QSKIP("no control group can be made here");
        make([](DriverConfig &config, SystemdSettings &) { config.timeouts.stop = 300ms; });
        m_systemd->unit(m_unit) = {{u"Slice"_s, u"system.slice"_s}};
        QVERIFY(start().isOk);
        QVERIFY(group.run(program));
        const Outcome stopped = stop();
        QVERIFY2(stopped.isOk, qPrintable(stopped.why));
        QVERIFY(!isControlGroupUsed(group.directory));
    }

    /// What a unit has set up (nfs-server, wg-quick@) is undone by its ExecStop= alone.
    void whatOnlyItsStopEndsIsNotKilled()
    {
        make([](DriverConfig &config, SystemdSettings &own) {
            config.timeouts.stop = 100ms;
            own.isStopTimeGiven = true;
        });
        m_systemd->unit(m_unit) = {{u"Type"_s, u"oneshot"_s}, {u"RemainAfterExit"_s, true},
            {u"InactiveExitTimestampMonotonic"_s, 5ULL},
            {u"ActiveEnterTimestampMonotonic"_s, 6ULL}};
        QVERIFY(start().isOk);
        m_systemd->onStop = [this](const QString &name) {
            m_systemd->become(name, u"deactivating"_s, u"stop"_s);
        };
        // Only the first fence must time out. The others end when systemd has answered.
        const auto fence = [this](Duration limit = 5s) {
            return await([&](auto done) { m_driver->fence(Activation(), 100ms, limit, done); });
        };
        QString why = fence(100ms).why;
        QVERIFY2(why.contains(u"only its own stop command can end it"), qPrintable(why));
        QVERIFY(m_systemd->calls.filter(u"KillUnit"_s).isEmpty());

        // Somebody else has killed it: for systemd the unit is down then.
        m_systemd->become(m_unit, u"failed"_s, u"failed"_s, u"signal"_s);
        m_systemd->onStop = [](const QString &) {};
        why = fence().why;
        QVERIFY2(why.contains(u"its ExecStop= failed"), qPrintable(why));
        m_systemd->become(m_unit, u"inactive"_s, u"dead"_s); // reset-failed
        QVERIFY(fence().isOk);

        // One that did not even start has set up nothing.
        m_systemd->unit(m_unit)[u"InactiveExitTimestampMonotonic"_s] = 7ULL;
        m_systemd->become(m_unit, u"failed"_s, u"failed"_s, u"exit-code"_s);
        QVERIFY(fence().isOk);
    }

    /// A script that leaves its daemon running is of the same type, and its stop script may fail
    /// because there is nothing left to stop.
    void whatHasProcessesIsKilledAllTheSame()
    {
        UnitGroup group(m_unit);
        if (!group.isThere())
            QSKIP("no control group can be made here");
        m_systemd->unit(m_unit) = {{u"Type"_s, u"oneshot"_s}, {u"RemainAfterExit"_s, true},
            {u"Slice"_s, u"system.slice"_s}, {u"ActiveEnterTimestampMonotonic"_s, 6ULL}};
        QVERIFY(group.run(u"exec sleep 300"_s));
        QVERIFY(start().isOk);
        m_systemd->onStop = [this](const QString &name) {
            m_systemd->become(name, u"deactivating"_s, u"stop"_s);
        };
        m_systemd->onKill = [this](const QString &name) {
            m_systemd->become(name, u"failed"_s, u"failed"_s, u"exit-code"_s);
        };
        const Outcome fenced
            = await([this](auto done) { m_driver->fence(Activation(), 100ms, 5s, done); });
        QVERIFY2(fenced.isOk, qPrintable(fenced.why));
        QVERIFY(!isControlGroupUsed(group.directory));
    }

    void doctorAsksForAResetWhereForceDoesNotHelp()
    {
        m_systemd->unit(m_unit) = {{u"Type"_s, u"oneshot"_s}, {u"RemainAfterExit"_s, true}};
        const QList<Finding> examined
            = systemdType()->examine(m_driver->config(), m_driver->scope());
        QCOMPARE(examined.size(), 2);
        QCOMPARE(examined[0].remedy, u"set last_resort: reset"_s);
        QVERIFY(examined[0].isForLastResort);
    }

    /// For a system unit, this warning is part of the one about a missing start gate.
    void doctorWarnsOfRestartOnlyIfTheUnitIsFenced()
    {
        qputenv("DBUS_SESSION_BUS_ADDRESS", qgetenv("DBUS_SYSTEM_BUS_ADDRESS"));
        make([](DriverConfig &, SystemdSettings &own) { own.isOfUser = true; });
        m_systemd->unit(m_unit) = {{u"Restart"_s, u"on-failure"_s}};
        DriverConfig config = m_driver->config();
        QCOMPARE(systemdType()->examine(config, m_driver->scope()).last().health, Health::Warning);
        config.runOn = RunOn::All;
        QCOMPARE(systemdType()->examine(config, m_driver->scope()).last().health, Health::Ok);
    }

    void doctorFindsAContainerThatPodmanKeepsElsewhere()
    {
        QTemporaryFile file;
        QVERIFY(file.open());
        m_systemd->unit(m_unit) = {{u"FragmentPath"_s, file.fileName()}};
        const auto remedies = [this, &file](const QByteArray &line) {
            file.resize(0);
            file.write("[Service]\nExecStart=" + line + "\n");
            file.flush();
            QStringList list;
            for (const Finding &one : systemdType()->examine(m_driver->config(), m_driver->scope()))
                list += one.remedy;
            return list.join(u' ');
        };
        QVERIFY(remedies("/usr/bin/podman run \\\n  --rm nginx").contains(u"--cgroups=split"));
        QCOMPARE(remedies("/usr/bin/podman run --cgroups=split nginx"), QString());
        QCOMPARE(remedies("/usr/sbin/nginx"), QString());
    }

    void theUnitsOwnTimeCountsWhereTheFileIsSilent_data()
    {
        QTest::addColumn<bool>("isGiven");
        QTest::addColumn<QString>("type");
        QTest::addColumn<qulonglong>("limit");
        QTest::addColumn<bool>("isOk");
        constexpr qulonglong kInfinity = ~0ULL;
        QTest::newRow("the unit says 10 min") << false << u"notify"_s << 600000000ULL << true;
        QTest::newRow("the unit says infinity") << false << u"notify"_s << kInfinity << true;
        QTest::newRow("the file says less") << true << u"notify"_s << 600000000ULL << false;
        QTest::newRow("any oneshot is endless") << false << u"oneshot"_s << kInfinity << false;
    }

    void theUnitsOwnTimeCountsWhereTheFileIsSilent()
    {
        QFETCH(bool, isGiven);
        QFETCH(QString, type);
        QFETCH(qulonglong, limit);
        QFETCH(bool, isOk);
        make([isGiven](DriverConfig &config, SystemdSettings &own) {
            config.timeouts.start = 1s; // The driver must read the unit's limit within this time.
            own.isStartTimeGiven = isGiven;
        });
        m_systemd->unit(m_unit) = {{u"Type"_s, type}, {u"TimeoutStartUSec"_s, limit}};
        m_systemd->onStart = [this](const QString &name) {
            m_systemd->become(name, u"activating"_s, u"start"_s);
            QTimer::singleShot(2s, m_systemd.get(), [this, name] {
                m_systemd->become(name, u"active"_s, u"running"_s);
                m_systemd->endJob(name, u"done"_s);
            });
        };
        const Outcome started = start();
        QVERIFY2(started.isOk == isOk, qPrintable(started.why));
    }

    /// systemd signals under its own name only, and the control group has that name too.
    void anAliasIsTheUnitItself()
    {
        const QString alias = u"clustd-alias.service"_s;
        m_systemd->addAlias(alias, m_unit);
        m_systemd->unit(m_unit) = {{u"Slice"_s, u"system.slice"_s}};
        make([&alias](DriverConfig &, SystemdSettings &own) { own.unit = alias; });
        QVERIFY(start().isOk);
        QCOMPARE(m_systemd->calls.last(), u"StartUnit "_s + m_unit);

        guard::FencePlan plan;
        QVERIFY(m_driver->addFence(plan, Activation()));
        std::array<const char *, guard::FencePlan::kMaxWords + 1> words{};
        plan.words(plan.steps().front(), words);
        QCOMPARE(plan.steps().front().kind, guard::FencePlan::StepKind::StopUnits);
        QVERIFY2(QString::fromUtf8(words[2]).endsWith(u"/system.slice/"_s + m_unit), words[2]);

        m_systemd->become(m_unit, u"failed"_s, u"failed"_s, u"oom-kill"_s);
        QTRY_COMPARE_WITH_TIMEOUT(m_ended.size(), 1, 10000);
        QVERIFY(stop().isOk);
        QCOMPARE(m_systemd->calls.last(), u"StopUnit "_s + m_unit);
    }

    /// G1: what systemd calls it is in the guard's plan before it starts.
    void nothingStartsBeforeTheGuardKnowsIt()
    {
        QSignalSpy changed(m_driver.get(), &Driver::runningChanged);
        bool isStarted = false;
        m_driver->start(Activation(), [&](const Outcome &outcome) { isStarted = outcome.isOk; });
        QTRY_COMPARE(changed.size(), 1);
        QVERIFY(m_systemd->calls.filter(u"StartUnit"_s).isEmpty());
        m_driver->onPlanHeld();
        QTRY_VERIFY(isStarted);
    }

    /// What is known since this machine followed need not be said again.
    void theGuardIsToldOnce()
    {
        QVERIFY(stop().isOk); // As every machine does before it follows
        guard::FencePlan plan;
        QVERIFY(m_driver->addFence(plan, Activation()));
        const QSignalSpy changed(m_driver.get(), &Driver::runningChanged);
        bool isStarted = false;
        m_driver->start(Activation(), [&](const Outcome &outcome) { isStarted = outcome.isOk; });
        QTRY_VERIFY(isStarted);
        QCOMPARE(changed.size(), 0);
    }

    /// When the machine goes down it is stopped after clustd, and clustd does not wait for itself.
    void isOrderedBehindTheServiceOfClustd()
    {
        qputenv("INVOCATION_ID", "1");
        m_systemd->ownUnit = u"/org/freedesktop/systemd1/unit/my_2dclustd_2eservice"_s;
        QVERIFY(start().isOk);
        QTRY_VERIFY(m_systemd->asked(u"busctl"_s)
                        .contains(u"Before as 1 my-clustd.service After as 1 "_s + m_unit));
        QVERIFY(stop().isOk);
        QCOMPARE(m_systemd->calls.mid(m_systemd->calls.size() - 2),
            (QStringList{u"StopUnit "_s + orderingSlice(m_unit), u"StopUnit "_s + m_unit}));
    }

    void whatNothingEndsIsAFailure()
    {
        QVERIFY(start().isOk);
        m_systemd->onStop = [](const QString &) {};
        // The driver must know this state beforehand, because the bus may be slower than the fence.
        m_systemd->become(m_unit, u"deactivating"_s, u"stop-sigkill"_s);
        QTRY_COMPARE(m_ended.size(), 1);
        const Outcome fenced
            = await([this](auto done) { m_driver->fence(Activation(), 100ms, 100ms, done); });
        QVERIFY2(
            fenced.why.contains(u"is still deactivating (stop-sigkill)"), qPrintable(fenced.why));
    }

    /// Where this machine is not master nobody may start it, not even by hand.
    void whatSomebodyElseStartsIsStoppedAgain()
    {
        const Outcome swept = await([this](auto done) { m_driver->sweep(5s, done); });
        QVERIFY2(swept.isOk, qPrintable(swept.why));
        m_systemd->become(m_unit, u"active"_s, u"running"_s);
        QTRY_COMPARE(m_intruders.size(), 1);
        QVERIFY2(m_intruders[0].contains(u"started outside clustd")
                && m_intruders[0].endsWith(u"-> stopped"),
            qPrintable(m_intruders[0]));
        QCOMPARE(m_systemd->unit(m_unit).value(u"ActiveState"_s), u"inactive"_s);
        QVERIFY(start().isOk);
        QVERIFY(m_ended.isEmpty());
    }

    void aWrongStartDoesNotGetTheTimeOfAStop()
    {
        make([](DriverConfig &config, SystemdSettings &) { config.timeouts.stop = 1h; });
        QVERIFY(stop().isOk);
        m_systemd->onKill = m_systemd->onStop;
        m_systemd->onStop = [this](const QString &name) {
            m_systemd->become(name, u"deactivating"_s, u"stop-sigterm"_s);
        };
        m_systemd->become(m_unit, u"active"_s, u"running"_s);
        QTRY_COMPARE(m_intruders.size(), 1);
        QVERIFY2(m_intruders[0].endsWith(u"-> stopped"), qPrintable(m_intruders[0]));
    }

    void aWrongStartOfDockerMayStopItsContainer()
    {
        make([](DriverConfig &config, SystemdSettings &) { config.timeouts.stop = 1h; });
        const QSignalSpy alarmed(m_driver.get(), &Driver::alarmed);
        m_systemd->unit(m_unit)[u"ExecStart"_s] = QStringList{u"/usr/bin/docker run nginx"_s};
        QVERIFY(stop().isOk);
        QTRY_VERIFY(!alarmed.isEmpty());
        m_systemd->onStop = [this, finish = m_systemd->onStop](const QString &name) {
            m_systemd->become(name, u"deactivating"_s, u"stop"_s);
            QTimer::singleShot(200ms, m_systemd.get(), [finish, name] { finish(name); });
        };
        m_systemd->become(m_unit, u"active"_s, u"running"_s);
        QTRY_COMPARE(m_intruders.size(), 1);
        QCOMPARE(m_systemd->calls.filter(u"KillUnit"_s), QStringList());
    }

    void aConditionThatIsBeingTestedIsNoWrongStart()
    {
        QVERIFY(stop().isOk);
        m_systemd->calls.clear();
        // The driver announces the new property, which shows that it has seen this state.
        const QSignalSpy seen(m_driver.get(), &Driver::runningChanged);
        m_systemd->unit(m_unit)[u"ExecStopPost"_s] = QStringList{u"/bin/true"_s};
        m_systemd->become(m_unit, u"activating"_s, u"condition"_s);
        QTRY_VERIFY(!seen.isEmpty());
        connect(m_driver.get(), &Driver::runningChanged, m_driver.get(), &Driver::onPlanHeld);
        QVERIFY(start().isOk);
        QCOMPARE(m_systemd->calls.filter(u"StopUnit"_s), QStringList());
    }

    void aStartSaysWhetherItFoundTheUnitRunning()
    {
        m_systemd->become(m_unit, u"active"_s, u"running"_s);
        QVERIFY(start().isOk);
        QVERIFY(m_driver->wasFoundRunning());
        QVERIFY(stop().isOk);
        QVERIFY(start().isOk);
        QVERIFY(!m_driver->wasFoundRunning());
    }

    void faultsOfSystemdAreFailures_data()
    {
        QTest::addColumn<QString>("method");
        QTest::addColumn<Fault>("fault");
        QTest::addColumn<QString>("why");
        QTest::newRow("refused") << u"StartUnit"_s << Fault::Refuses << u"run clustd as root"_s;
        QTest::newRow("no answer")
            << u"StartUnit"_s << Fault::Silent << u"systemd does not respond"_s;
        QTest::newRow("silent from the beginning")
            << u"Subscribe"_s << Fault::Silent << u"cannot reach systemd"_s;
        QTest::newRow("no state") << u"GetAll"_s << Fault::Silent << u"systemd does not respond"_s;
        QTest::newRow("nonsense") << u"GetAll"_s << Fault::Nonsense << u"systemd cannot read"_s;
    }

    void faultsOfSystemdAreFailures()
    {
        QFETCH(QString, method);
        QFETCH(Fault, fault);
        QFETCH(QString, why);
        if (fault == Fault::Silent) // On a busy host, an answer could miss this timeout.
            make([](DriverConfig &config, SystemdSettings &) { config.timeouts.start = 500ms; });
        m_systemd->faults.insert(method, fault);
        const Outcome started = start();
        QVERIFY(!started.isOk);
        QVERIFY2(started.why.contains(why), qPrintable(started.why));
    }

    /// The bus goes and comes back: the unit is neither called dead nor forgotten.
    void aBusThatIsRestartedKillsNothing()
    {
        QVERIFY(start().isOk);
        m_systemd->stopBus();
        QSignalSpy ended(m_driver.get(), &Driver::ended);
        QVERIFY(!ended.wait(300));
        m_systemd->calls.clear();
        QVERIFY(m_systemd->startBus());
        QTRY_VERIFY_WITH_TIMEOUT(m_systemd->calls.contains(u"Subscribe"_s), 10000);
        QVERIFY(m_ended.isEmpty());
        m_systemd->become(m_unit, u"failed"_s, u"failed"_s, u"watchdog"_s);
        QTRY_COMPARE(m_ended.size(), 1);
        QVERIFY2(m_ended[0].contains(u"watchdog"), qPrintable(m_ended[0]));
    }

    void whatEndsWhileNobodyCouldSayItIsFound()
    {
        QVERIFY(start().isOk);
        m_systemd->stopBus();
        m_systemd->unit(m_unit)[u"ActiveState"_s] = u"failed"_s;
        m_systemd->unit(m_unit)[u"Result"_s] = u"oom-kill"_s;
        QVERIFY(m_systemd->startBus());
        QTRY_COMPARE_WITH_TIMEOUT(m_ended.size(), 1, 10000);
        QVERIFY2(m_ended[0].contains(u"memory"), qPrintable(m_ended[0]));
    }

    void withoutABusSystemctlStopsIt_data()
    {
        QTest::addColumn<bool>("isHung");
        QTest::newRow("there is none") << false;
        QTest::newRow("it hangs") << true;
    }

    void withoutABusSystemctlStopsIt()
    {
        QFETCH(bool, isHung);
        if (isHung)
            m_systemd->signalBus(SIGSTOP);
        else
            m_systemd->stopBus();
        QVERIFY(stop().isOk);
        QVERIFY2(m_systemd->asked().contains(u"stop "_s + m_unit), qPrintable(m_systemd->asked()));
        QVERIFY(QFile(m_systemd->path(u"broken"_s)).open(QIODevice::WriteOnly));
        QVERIFY(!stop().isOk);
    }

    void anActionCanBeCutShort()
    {
        m_systemd->faults.insert(u"StartUnit"_s, Fault::Silent);
        QString why;
        m_driver->start(Activation(), [&](const Outcome &outcome) { why = outcome.why; });
        QTRY_VERIFY(m_systemd->calls.contains(u"StartUnit "_s + m_unit));
        m_driver->cutShort();
        QVERIFY(why.isEmpty()); // never from inside the call
        QTRY_COMPARE(why, u"start was interrupted"_s);
        m_driver->cutShort();
        QVERIFY(stop().isOk);
    }

    /// As the guard carries it out: what runs is dead, and systemd was told not to bring it back.
    void theFenceNeedsNoDaemon()
    {
        UnitGroup group(m_unit);
        if (!group.isThere())
            QSKIP("no control group can be made here");
        m_systemd->unit(m_unit) = {{u"Slice"_s, u"system.slice"_s}};
        QVERIFY(start().isOk);
        QVERIFY(group.run(u"exec sleep 300"_s));

        guard::FencePlan plan;
        QVERIFY(m_driver->addFence(plan, Activation()));
        guard::FenceRun run;
        run.begin(plan, guard::Orphans(), clusterNow() + 10s, clusterNow());
        QVERIFY(QTest::qWaitFor(
            [&run] {
                return run.advance(run.reapChildren(), clusterNow())
                    != guard::FenceRun::State::Running;
            },
            20000));
        QCOMPARE(run.state(), guard::FenceRun::State::Stopped);
        QVERIFY(!isControlGroupUsed(group.directory));
        QVERIFY2(m_systemd->asked().contains(u"--no-block stop "_s + m_unit),
            qPrintable(m_systemd->asked()));
    }
};

} // namespace clustd::drivers

QTEST_GUILESS_MAIN(clustd::drivers::TestSystemdDriver)
#include "tst_systemd_driver.moc"
