// Are changes published at a bounded rate, and is none of them left waiting?

#include "node/status/report_schedule.h"

#include <QTest>

using clustd::Instant;
using clustd::node::ReportSchedule;
using namespace std::chrono_literals;

class TestReportSchedule : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void constantChangesArePublishedAtABoundedRate_data()
    {
        QTest::addColumn<int>("peers");
        QTest::addColumn<int>("statuses");
        QTest::addColumn<int>("observations");
        QTest::newRow("three machines") << 2 << 100 << 100;
        QTest::newRow("thirty-one") << 30 << 20 << 7;
        QTest::newRow("three hundred") << 299 << 20 << 5;
    }
    void constantChangesArePublishedAtABoundedRate()
    {
        QFETCH(int, peers);
        ReportSchedule schedule;
        schedule.setPeerCount(std::size_t(peers));
        int statuses = 0;
        int observations = 0;
        for (Instant now{}; now < Instant{} + 10s; now += 1ms) {
            schedule.noteStatusChange(now);
            schedule.noteObservation(now, true);
            schedule.requestRefresh(now);
            const ReportSchedule::Due due = schedule.takeDue(now);
            statuses += due.status ? 1 : 0;
            observations += due.observations ? 1 : 0;
        }
        QTEST(statuses, "statuses");
        QTEST(observations, "observations");

        const ReportSchedule::Due last = schedule.takeDue(Instant{} + 12s);
        QVERIFY(last.status && last.verdict && last.observations);
        QVERIFY(schedule.nextDueAt() == clustd::kNever);
    }

    void onlyALargeClusterLetsTheElectionGoFirst()
    {
        for (const std::size_t peers : {2U, 30U}) {
            ReportSchedule schedule;
            schedule.setPeerCount(peers);
            schedule.noteObservation(Instant{}, false);
            QCOMPARE(schedule.takeDue(Instant{} + 1s).observations, peers == 2);
            schedule.noteObservation(Instant{} + 1s, false);
            QVERIFY(schedule.takeDue(Instant{} + 1500ms).observations);
        }
    }

    void aChangeSettlesBeforeItIsPublished()
    {
        ReportSchedule schedule;
        schedule.setPeerCount(2);
        schedule.noteStatusChange(Instant{});
        QVERIFY(schedule.nextDueAt() == Instant{} + 100ms);
        const ReportSchedule::Due first = schedule.takeDue(schedule.nextDueAt());
        QVERIFY(first.status && !first.verdict && !first.observations);
        QVERIFY(schedule.takeDue(Instant{} + 200ms).verdict);
    }
};

QTEST_APPLESS_MAIN(TestReportSchedule)
#include "tst_report_schedule.moc"
