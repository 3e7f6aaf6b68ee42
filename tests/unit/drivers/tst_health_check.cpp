// When does a failing check make a driver unhealthy, and when is it well again?

#include "drivers/chain/health_check.h"
#include "drivers/processes/orphans.h"
#include "recording_driver.h"
#include "support/due_work.h"

#include <QSignalSpy>
#include <QTest>

#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

class TestHealthCheck : public QObject
{
    Q_OBJECT

private:
    static constexpr auto kInterval = 1ms;

    static DriverConfig configOf(int retries, Duration interval = kInterval)
    {
        DriverConfig config;
        config.type = RecordingType::instance();
        config.name = u"web"_s;
        config.retries = retries;
        config.checkInterval = interval;
        return config;
    }

private Q_SLOTS:
    void isUnhealthyAfterMoreFailuresThanAreForgiven_data()
    {
        QTest::addColumn<int>("retries");
        QTest::addColumn<int>("failures");
        QTest::addColumn<bool>("isUnhealthy");
        QTest::newRow("none forgiven: the first failure counts") << 0 << 1 << true;
        QTest::newRow("two forgiven: two failures are not enough") << 2 << 2 << false;
        QTest::newRow("two forgiven: the third counts") << 2 << 3 << true;
    }
    void isUnhealthyAfterMoreFailuresThanAreForgiven()
    {
        QFETCH(int, retries);
        QFETCH(int, failures);
        QFETCH(bool, isUnhealthy);
        QStringList journal;
        RecordingDriver driver(configOf(retries), journal);
        driver.failures[u"check"_s] = failures;
        HealthCheck health(driver);
        QSignalSpy unhealthy(&health, &HealthCheck::turnedUnhealthy);
        QSignalSpy well(&health, &HealthCheck::turnedHealthy);
        health.begin({});
        QTRY_VERIFY(journal.size() > failures + 2);
        QCOMPARE(unhealthy.size(), isUnhealthy ? 1 : 0);
        QCOMPARE(well.size(), isUnhealthy ? 1 : 0);
    }

    void aCheckWithoutAProcessDoesNotCount()
    {
        struct LimitedDriver : RecordingDriver
        {
            using RecordingDriver::RecordingDriver;
            bool isLimited = true;

            void check(const Activation &activation, Done done) override
            {
                if (isLimited) {
                    // Root is exempt from the limit, so this thread leaves that user for a moment.
                    const uid_t user = ::getuid();
                    rlimit before{};
                    ::getrlimit(RLIMIT_NPROC, &before);
                    const rlimit none{0, before.rlim_max};
                    ::syscall(SYS_setresuid, 65534, 65534, user);
                    ::setrlimit(RLIMIT_NPROC, &none);
                    if (forkAwaited() == 0)
                        ::_exit(0);
                    ::setrlimit(RLIMIT_NPROC, &before);
                    ::syscall(SYS_setresuid, user, user, user);
                }
                RecordingDriver::check(activation, std::move(done));
            }
        };
        QStringList journal;
        LimitedDriver driver(configOf(0), journal);
        driver.failures[u"check"_s] = 1'000'000;
        HealthCheck health(driver);
        QSignalSpy unhealthy(&health, &HealthCheck::turnedUnhealthy);
        health.begin({});
        QTRY_VERIFY(journal.size() > 3);
        QCOMPARE(unhealthy.size(), 0);
        driver.isLimited = false;
        QTRY_COMPARE(unhealthy.size(), 1);
    }

    void onlyFailuresInARowCount()
    {
        QStringList journal;
        RecordingDriver driver(configOf(1), journal);
        HealthCheck health(driver);
        QSignalSpy unhealthy(&health, &HealthCheck::turnedUnhealthy);
        QSignalSpy faltered(&health, &HealthCheck::faltered);
        health.begin({});
        for (int i = 1; i <= 3; ++i) {
            driver.failures[u"check"_s] = 1;
            QTRY_COMPARE(faltered.size(), i);
            const qsizetype seen = journal.size();
            QTRY_VERIFY(journal.size() > seen + 1);
        }
        QCOMPARE(unhealthy.size(), 0);
    }

    void aSuspensionNeitherAddsNorForgetsAFailure()
    {
        QStringList journal;
        RecordingDriver driver(configOf(1), journal);
        driver.held = {u"check"_s};
        HealthCheck health(driver);
        QSignalSpy unhealthy(&health, &HealthCheck::turnedUnhealthy);
        health.begin({});
        QTRY_VERIFY(driver.isHeld());
        driver.release(Outcome::failed(u"hangs"_s));
        QTRY_COMPARE(journal.size(), 2);
        health.suspend();
        health.resume();
        QTRY_COMPARE(journal.count(journal.first()), 3);
        QCOMPARE(unhealthy.size(), 0);
        driver.release(Outcome::failed(u"hangs"_s));
        QTRY_COMPARE(unhealthy.size(), 1);
    }

    void saysNothingAfterItsEnd()
    {
        QStringList journal;
        RecordingDriver driver(configOf(0), journal);
        driver.held = {u"check"_s};
        HealthCheck health(driver);
        QSignalSpy unhealthy(&health, &HealthCheck::turnedUnhealthy);
        health.begin({});
        QTRY_VERIFY(driver.isHeld());
        health.end();
        driver.release(Outcome::failed(u"late"_s));
        test::finishDueWork(kInterval);
        QCOMPARE(unhealthy.size(), 0);
        QCOMPARE(journal.size(), 1);
    }

    void answerToAnEarlierRoundIsDropped()
    {
        QStringList journal;
        RecordingDriver driver(configOf(0, 1h), journal);
        driver.held = {u"check"_s};
        HealthCheck health(driver);
        QSignalSpy unhealthy(&health, &HealthCheck::turnedUnhealthy);
        health.begin({});
        health.checkNow();
        QTRY_VERIFY(driver.isHeld());
        health.end();
        health.begin({});
        driver.release(Outcome::failed(u"of the round before"_s));
        test::finishDueWork();
        QCOMPARE(unhealthy.size(), 0);
    }

    void checkNowDoesNotRunTwoAtATime()
    {
        QStringList journal;
        RecordingDriver driver(configOf(0, 1h), journal);
        driver.held = {u"check"_s};
        HealthCheck health(driver);
        health.checkNow();
        test::finishDueWork();
        QVERIFY(journal.isEmpty());
        health.begin({});
        health.checkNow();
        QTRY_VERIFY(driver.isHeld());
        health.checkNow();
        test::finishDueWork();
        QCOMPARE(journal.size(), 1);
    }

    void whoIsInDoubtIsAskedAtOnceAndForgivenNothing()
    {
        QStringList journal;
        RecordingDriver driver(configOf(1000, 1h), journal);
        driver.held = {u"check"_s};
        HealthCheck health(driver);
        QSignalSpy unhealthy(&health, &HealthCheck::turnedUnhealthy);
        health.begin({});
        health.checkNow();
        QTRY_VERIFY(driver.isHeld());
        // The one under way may have looked before it was gone.
        driver.held.clear();
        driver.failures[u"check"_s] = 1;
        health.decideNow();
        QTRY_COMPARE(unhealthy.size(), 1);
        QCOMPARE(journal, (QStringList{u"check web"_s, u"cut web"_s, u"check web"_s}));
    }
};

} // namespace clustd::drivers

QTEST_GUILESS_MAIN(clustd::drivers::TestHealthCheck)
#include "tst_health_check.moc"
