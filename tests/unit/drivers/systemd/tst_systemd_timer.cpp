// Is a run of a timer's job reported when it fails or falls into a change of master, and does
// `doctor` warn of a timer that would run again after every move?

#include "drivers/contract/builtin_types.h"
#include "drivers/processes/tool_run.h"
#include "drivers/systemd/systemd_driver.h"
#include "unit/drivers/systemd/fake_systemd.h"

#include <QDateTime>
#include <QTemporaryFile>
#include <QTest>

#include <memory>
#include <optional>

using namespace std::chrono_literals;
using namespace Qt::Literals::StringLiterals;

namespace clustd::drivers {

class TestSystemdTimer : public QObject
{
    Q_OBJECT

    [[nodiscard]] bool perform(void (Driver::*action)(const Activation &, Driver::Done),
        const QString &previousMaster = {}, Term token = Term(7))
    {
        Activation activation;
        activation.token = token;
        activation.previousMaster = previousMaster;
        const auto outcome = std::make_shared<std::optional<Outcome>>();
        (m_driver.get()->*action)(
            activation, [outcome](const Outcome &answer) { *outcome = answer; });
        return QTest::qWaitFor([&] { return outcome->has_value(); }, 30000) && (*outcome)->isOk;
    }
    /// Ends a run of the job that began at the monotonic time @p at.
    void endRun(qulonglong at, int exitCode)
    {
        m_systemd->unit(m_job).insert({{u"InactiveExitTimestampMonotonic"_s, at},
            {u"InactiveEnterTimestampMonotonic"_s, at + 1}, {u"ExecMainCode"_s, 1},
            {u"ExecMainStatus"_s, exitCode}});
        if (exitCode == 0)
            m_systemd->become(m_job, u"inactive"_s, u"dead"_s);
        else
            m_systemd->become(m_job, u"failed"_s, u"failed"_s, u"exit-code"_s);
    }
    /// Gives the timer a daily run at 03:00 UTC, and lets it start at @p time.
    void setCalendar(const QString &time)
    {
        const QDateTime start = QDateTime::fromString(u"2026-03-10T%1Z"_s.arg(time), Qt::ISODate);
        const QList<CalendarRef> calendars{{u"2001-01-01 00:00:00"_s}, {u"*-*-* 03:00:00 UTC"_s}};
        m_systemd->unit(m_timer).insert({{u"TimersCalendar"_s, QVariant::fromValue(calendars)},
            {u"ActiveEnterTimestamp"_s, start.toMSecsSinceEpoch() * 1000}});
    }
    [[nodiscard]] bool isCheckingCalendar() const
    {
        return m_driver->findChild<ToolRun *>() != nullptr;
    }
    [[nodiscard]] static bool canEvaluateCalendars()
    {
        return !QStandardPaths::findExecutable(u"systemd-analyze"_s).isEmpty();
    }

    const QString m_timer = u"clustd-test-%1.timer"_s.arg(QCoreApplication::applicationPid());
    const QString m_job = u"clustd-test-%1.service"_s.arg(QCoreApplication::applicationPid());
    std::unique_ptr<FakeSystemd> m_systemd;
    std::unique_ptr<SystemdDriver> m_driver;
    QHash<QString, QString> m_alarms; ///< The current text of each code
    bool m_hasEnded = false;

private Q_SLOTS:
    void initTestCase()
    {
        if (!FakeSystemd::isBusInstalled())
            QSKIP("dbus-daemon is not installed (Debian: dbus)");
    }
    void init()
    {
        m_alarms.clear();
        m_hasEnded = false;
        m_systemd = std::make_unique<FakeSystemd>();
        QVERIFY(m_systemd->startBus());
        m_systemd->unit(m_timer) = {{u"ActiveEnterTimestampMonotonic"_s, 100ULL}};
        SystemdSettings own;
        own.unit = m_timer;
        DriverConfig config;
        config.name = u"backup"_s;
        config.type = systemdType();
        config.timeouts = {10s, 10s, 5s};
        config.own = Settings(own);
        m_driver = std::make_unique<SystemdDriver>(config, ProcessScope{u"test"_s, u"n1"_s, {}});
        connect(m_driver.get(), &Driver::alarmed, this,
            [this](const QString &code, const clustd::control::AlarmMessage &what) {
                m_alarms[code] = what.text();
            });
        connect(m_driver.get(), &Driver::ended, this, [this] { m_hasEnded = true; });
    }
    void cleanup()
    {
        m_driver.reset();
        m_systemd.reset();
        qunsetenv("TZ");
    }

    void doctorWarnsOfARelativeTimer_data()
    {
        QTest::addColumn<QByteArray>("line");
        QTest::addColumn<QString>("property");
        QTest::addColumn<bool>("warns");
        QTest::newRow("boot") << "OnBootSec=15min"_ba << u"FragmentPath"_s << true;
        QTest::newRow("drop-in") << "OnUnitActiveSec = 1d"_ba << u"DropInPaths"_s << true;
        QTest::newRow("calendar") << "OnCalendar=daily"_ba << u"FragmentPath"_s << false;
        QTest::newRow("comment") << "#OnBootSec=15min"_ba << u"FragmentPath"_s << false;
    }
    void doctorWarnsOfARelativeTimer()
    {
        QFETCH(QByteArray, line);
        QFETCH(QString, property);
        QFETCH(bool, warns);
        QTemporaryFile file;
        QVERIFY(file.open());
        file.write("[Timer]\n" + line + '\n');
        file.flush();
        m_systemd->unit(m_timer)[property] = file.fileName();
        const QList<Finding> found = systemdType()->examine(m_driver->config(), m_driver->scope());
        QCOMPARE(found.at(0).health, warns ? Health::Warning : Health::Ok);
        QCOMPARE(found.at(0).remedy.contains(u"'OnCalendar=daily'"), warns);
    }

    void aFailedRunIsAnAlarmUntilARunSucceeds()
    {
        QVERIFY(perform(&Driver::start));
        endRun(200, 3);
        QTRY_VERIFY(m_alarms.value(u"job-failed"_s)
                        .startsWith(m_job + u" exited with code 3 (result: exit-code)"_s));
        endRun(300, 0);
        QTRY_COMPARE(m_alarms.value(u"job-failed"_s), QString());
        QVERIFY(!m_hasEnded);
    }

    void aRunThatCannotStartIsAnAlarmUntilTheTimerStops()
    {
        QVERIFY(perform(&Driver::start));
        m_systemd->endJob(m_job, u"dependency"_s);
        QTRY_VERIFY(m_alarms.value(u"job-failed"_s).contains(u"(result: dependency)"));
        QVERIFY(perform(&Driver::start)); // The driver reads the job's state again.
        QVERIFY(!m_alarms.value(u"job-failed"_s).isEmpty());
        QVERIFY(perform(&Driver::stop));
        QCOMPARE(m_alarms.value(u"job-failed"_s), QString());
    }

    void aFailureOfAPreviousTenureIsIgnored()
    {
        endRun(50, 3);
        QVERIFY(perform(&Driver::start));
        QVERIFY(m_alarms.isEmpty());
    }

    void aRunThatWasDueDuringAMoveIsAnAlarm_data()
    {
        QTest::addColumn<QString>("start");
        QTest::addColumn<QString>("previousMaster");
        QTest::addColumn<qulonglong>("accuracyUs");
        QTest::addColumn<QByteArray>("zone");
        QTest::addColumn<bool>("isSkipped");
        const QString n2 = u"n2"_s;
        QTest::newRow("just after") << u"03:00:02"_s << n2 << 1ULL << "UTC"_ba << true;
        QTest::newRow("in another zone") << u"03:00:02"_s << n2 << 1ULL << "CET-1"_ba << true;
        QTest::newRow("just before") << u"02:59:59"_s << n2 << 1ULL << "UTC"_ba << false;
        QTest::newRow("long after") << u"03:00:50"_s << n2 << 1ULL << "UTC"_ba << false;
        QTest::newRow("within the accuracy")
            << u"03:00:50"_s << n2 << 60'000'000ULL << "UTC"_ba << true;
        QTest::newRow("first master") << u"03:00:02"_s << QString() << 1ULL << "UTC"_ba << false;
    }
    void aRunThatWasDueDuringAMoveIsAnAlarm()
    {
        QFETCH(QString, start);
        QFETCH(QString, previousMaster);
        QFETCH(qulonglong, accuracyUs);
        QFETCH(QByteArray, zone);
        QFETCH(bool, isSkipped);
        if (!canEvaluateCalendars())
            QSKIP("systemd-analyze is not installed (Debian: systemd)");
        qputenv("TZ", zone);
        setCalendar(start);
        m_systemd->unit(m_timer)[u"AccuracyUSec"_s] = accuracyUs;
        QVERIFY(perform(&Driver::start, previousMaster));
        QTRY_VERIFY_WITH_TIMEOUT(!isCheckingCalendar(), 30000);
        const QString what = m_alarms.value(u"job-skipped"_s);
        QCOMPARE(!what.isEmpty(), isSkipped);
        QCOMPARE(what.startsWith(m_job + u" was due at 2026-03-10T03:00:00Z"_s), isSkipped);
        endRun(200, 0);
        QTRY_COMPARE(m_alarms.value(u"job-skipped"_s), QString());
    }

    void aTimerThatAReloadAddsSkipsNothingUntilTheNextTenure()
    {
        if (!canEvaluateCalendars())
            QSKIP("systemd-analyze is not installed (Debian: systemd)");
        m_driver->setAwaited(true);
        setCalendar(u"03:00:02"_s);
        QVERIFY(perform(&Driver::stop));
        QVERIFY(perform(&Driver::start, u"n2"_s));
        QTRY_VERIFY_WITH_TIMEOUT(!isCheckingCalendar(), 30000);
        QCOMPARE(m_alarms.value(u"job-skipped"_s), QString());
        QVERIFY(perform(&Driver::stop));
        QVERIFY(perform(&Driver::start, u"n2"_s, Term(9)));
        QTRY_VERIFY_WITH_TIMEOUT(!m_alarms.value(u"job-skipped"_s).isEmpty(), 30000);
    }

    void aRestartWithinATenureIsNoMove()
    {
        if (!canEvaluateCalendars())
            QSKIP("systemd-analyze is not installed (Debian: systemd)");
        setCalendar(u"03:00:02"_s);
        QVERIFY(perform(&Driver::start, u"n2"_s));
        QTRY_VERIFY_WITH_TIMEOUT(!m_alarms.value(u"job-skipped"_s).isEmpty(), 30000);
        QVERIFY(perform(&Driver::stop));
        QVERIFY(perform(&Driver::start, u"n2"_s));
        QTRY_VERIFY_WITH_TIMEOUT(!isCheckingCalendar(), 30000);
        QCOMPARE(m_alarms.value(u"job-skipped"_s), QString());
    }
};

} // namespace clustd::drivers

QTEST_GUILESS_MAIN(clustd::drivers::TestSystemdTimer)
#include "tst_systemd_timer.moc"
