// When do the `preflight` command and a provider's replies count against a machine (R13)?

#include "drivers/chain/preflight_command.h"
#include "drivers/network/access_schedule.h"
#include "unit/drivers/driver_by_hand.h"

#include <QDir>
#include <QSignalSpy>
#include <QTest>

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace clustd::drivers {

class TestPreflight : public QObject
{
    Q_OBJECT

    static QString alarmOf(const PreflightCommand &command)
    {
        control::DriverRow row;
        command.describe(row);
        return row.alarms.empty() ? QString() : row.alarms.begin()->first;
    }

private Q_SLOTS:
    void aFailingCommandOnlyWarnsOnTheMaster()
    {
        DriverByHand hand;
        const QString repaired = hand.folder.filePath(u"repaired"_s);
        QCOMPARE(
            hand.make(
                "{name: web, type: exec, run: x, preflight: 'test -d \"$NEEDED\"', env: {NEEDED: '"
                + repaired.toUtf8() + "'}}"),
            QString());
        PreflightCommand command(
            *hand.driver, [] { return Phase::Started; }, nullptr, 90ms);
        command.update({Duty::Role::Follower});
        QTRY_COMPARE(alarmOf(command), u"cannot-serve"_s);
        command.update({Duty::Role::Master});
        QCOMPARE(alarmOf(command), QString());
        QTRY_COMPARE(alarmOf(command), u"preflight-failed"_s);
        command.update({Duty::Role::Follower});
        QCOMPARE(alarmOf(command), u"cannot-serve"_s);
        command.update({Duty::Role::Follower, {u"/srv"_s}});
        QCOMPARE(alarmOf(command), QString());

        command.update({Duty::Role::Follower});
        QTRY_COMPARE(alarmOf(command), u"cannot-serve"_s);
        QVERIFY(QDir().mkdir(repaired));
        QTRY_COMPARE(alarmOf(command), QString());
    }

    void aCommandIsPendingUntilItPassesOrFailsTwice()
    {
        DriverByHand hand;
        const QString broken = hand.folder.filePath(u"broken"_s);
        QCOMPARE(hand.make(
                     "{name: web, type: exec, run: x, preflight: 'test ! -d \"$BAD\"', env: {BAD: '"
                     + broken.toUtf8() + "'}}"),
            QString());
        // With this interval, only a run that begins at once can end within the test.
        PreflightCommand command(
            *hand.driver, [] { return Phase::Stopped; }, nullptr, 24h);
        QVERIFY(command.isPending());
        command.update({Duty::Role::Follower});
        QTRY_VERIFY(!command.isPending());

        QVERIFY(QDir().mkdir(broken));
        command.repeat();
        QSignalSpy firstFailure(&command, &PreflightCommand::changed);
        QVERIFY(firstFailure.wait());
        QVERIFY(command.isPending());
        QCOMPARE(alarmOf(command), QString());

        command.update({Duty::Role::Follower, {u"/srv"_s}});
        QVERIFY(!command.isPending());
    }

    void aCommandThatHangsFails()
    {
        DriverByHand hand;
        QCOMPARE(hand.make("{name: web, type: exec, run: x, preflight: [sleep, infinity], "
                           "timeouts: {start: 50ms}}"),
            QString());
        PreflightCommand command(
            *hand.driver, [] { return Phase::Stopped; }, nullptr, 90ms);
        command.update({Duty::Role::Follower});
        QTRY_COMPARE(alarmOf(command), u"cannot-serve"_s);
    }

    void refusedCredentialsAreRetriedRarelyUntilTheyChange()
    {
        AccessSchedule schedule;
        Instant now{1h};
        for (const Duration delay : {10min, 20min, 40min, 60min, 60min}) {
            schedule.record({AccessResult::Kind::Refused, u"403"_s}, "old", 30s, now);
            QCOMPARE(schedule.fault().text(), u"403"_s);
            QVERIFY(schedule.isDue("new", now));
            now += delay;
            QVERIFY(!schedule.isDue("old", now - 1s) && schedule.isDue("old", now));
        }
        schedule.record({}, "new", 30s, now);
        QCOMPARE(schedule.fault().text(), QString());
        QVERIFY(schedule.isDue("new", now + 30s));
    }

    void anOutageCountsAfterThreeFailures()
    {
        AccessSchedule schedule;
        for (int failures = 1; failures <= 3; ++failures) {
            schedule.record({AccessResult::Kind::Unavailable, u"503"_s}, {}, 30s, {});
            QCOMPARE(schedule.fault().isEmpty(), failures < 3);
            QCOMPARE(schedule.hasResult(), failures == 3);
        }
    }

    void moreFollowersSendNoMoreRequests()
    {
        QVERIFY(AccessSchedule::intervalFor(30s, 3) == 45s);
        QVERIFY(AccessSchedule::intervalFor(30s, 21) == 450s);
    }
};

} // namespace clustd::drivers

QTEST_GUILESS_MAIN(clustd::drivers::TestPreflight)
#include "tst_preflight.moc"
