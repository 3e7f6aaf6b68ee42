// Which failures count as a failed start, and what ends the record?

#include "parts_by_hand.h"

#include <QTest>

using namespace clustd;
using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

class TestFailedStarts : public QObject
{
    Q_OBJECT

    /// A master that is starting the driver `web`.
    struct Master : node::PartsByHand
    {
        explicit Master(const QByteArray &settings = {})
            : PartsByHand(settings)
        {
            situation.phase = election::Phase::Starting;
            configure("start: a, stop: b");
        }
        void configure(const QByteArray &keys, const QByteArray &otherDrivers = {})
        {
            const QByteArray yaml = config::kSample + "drivers:\n  - {name: web, type: exec, "
                + keys + "}\n" + otherDrivers;
            parts.self.config = config::parseConfig(yaml, u"/etc/c.yml"_s).config.value();
            parts.failedStarts.forgetChangedDrivers();
        }
        void report(const drivers::News &news) { parts.failedStarts.handleReport(news, situation); }
        void reportEvent(const QString &name, const QString &action)
        {
            report(drivers::DriverEvent{name, {{u"driver"_s, u"web"_s}, {u"action"_s, action}}});
        }
        void fail(const QString &action, bool hadStarted = false)
        {
            reportEvent(u"driver-failed"_s, action);
            drivers::DriverFailed failure;
            failure.driver = "web";
            failure.hadStarted = hadStarted;
            report(drivers::ServiceReport(failure));
        }
        void start(const QString &state = u"started"_s)
        {
            reportEvent(u"driver-started"_s, u"start"_s);
            report(drivers::Rows{{control::DriverRow{u"web"_s, u"exec"_s, state, true, {}}}});
        }
        void crashAfter(Duration uptime)
        {
            start();
            clock.advance(uptime);
            fail(u"check"_s, true);
        }
        [[nodiscard]] bool remembers() const
        {
            return parts.clusterView.ownDetail().failedStarts.contains(u"web"_s);
        }

        election::Situation situation;
    };

private Q_SLOTS:
    void theRecordSurvivesARestartAndUnrelatedChanges()
    {
        Master previous;
        previous.fail(u"start"_s);
        Master master(previous.parts.persistentSettings.current().toJson());
        master.configure("stop: b, start: 'a'", "  - {name: mail, type: exec, run: c}\n");
        QVERIFY(master.remembers());
        master.configure("start: c, stop: b");
        QVERIFY(!master.remembers());
    }

    void onlyAPromotionEndsAFailedPromotion()
    {
        Master master;
        master.parts.self.config.drivers[0].runOn = drivers::RunOn::Promotable;
        master.fail(u"promote"_s);
        master.start();
        QVERIFY(master.remembers());
        master.start(u"promoted"_s);
        QVERIFY(!master.remembers());
    }

    void aCheckThatNeverPassedMustPass()
    {
        Master master;
        master.fail(u"check"_s);
        master.start();
        QVERIFY(master.remembers());
        master.report(drivers::ServiceReport(drivers::ServiceChecked{}));
        QVERIFY(!master.remembers());
    }

    void crashesCountOnlyIfTheServiceNeverRan()
    {
        Master master;
        for (const auto uptime : {20000ms, 10ms, 10ms})
            master.crashAfter(uptime);
        QVERIFY(!master.remembers());
        master.report(drivers::ServiceReport(drivers::ServiceEnded{}));
        master.crashAfter(10ms);
        QVERIFY(!master.remembers());
        master.crashAfter(10ms);
        QVERIFY(master.remembers());
    }

    void aSlowRuntimeThatExitsEarlyHasFailedToStart()
    {
        Master master;
        master.crashAfter(1s);
        master.crashAfter(15s);
        QVERIFY(master.remembers());
    }

    void theNextTenureCountsOnUntilOneEndsWell()
    {
        Master master;
        const drivers::ServiceReport ended = drivers::ServiceEnded{};
        master.crashAfter(1s);
        master.crashAfter(1s);
        master.report(ended);
        master.crashAfter(1s);
        QVERIFY(master.remembers());
        master.start();
        master.report(ended);
        master.crashAfter(1s);
        QVERIFY(!master.remembers());
        master.report(ended);
        master.clock.advance(24h);
        master.crashAfter(1s);
        QVERIFY(!master.remembers());
    }

    void aFailedStopOrAFencedStartDoesNotCount()
    {
        Master master;
        master.fail(u"stop"_s);
        master.situation.leaseUntil = master.clock.now();
        master.fail(u"start"_s);
        QVERIFY(!master.remembers());
    }

    void anIgnoredDriverIsListedSeparately()
    {
        Master master;
        master.configure("start: a, stop: b, on_failure: ignore");
        master.fail(u"start"_s);
        QVERIFY(!master.remembers());
        QCOMPARE(master.parts.clusterView.ownDetail().ignoredFailedStarts, QStringList{u"web"_s});
        QCOMPARE(master.parts.failedStarts.reset(), QStringList{u"web"_s});
        QVERIFY(master.parts.failedStarts.reset().isEmpty());
    }
};

QTEST_GUILESS_MAIN(TestFailedStarts)
#include "tst_failed_starts.moc"
