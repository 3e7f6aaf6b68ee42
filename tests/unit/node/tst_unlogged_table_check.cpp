// Does a planned move learn of unlogged rows, also if the primary answers late or not at all?

#include "drivers/contract/unlogged_tables_report.h"
#include "node/changes/unlogged_table_check.h"
#include "support/fake_services.h"
#include "support/hand_clock.h"

#include <QTest>

namespace clustd::node {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

struct Primary
{
    explicit Primary(std::chrono::milliseconds timeout = 1h)
        : check(services, clock, timeout)
    {
        services.rows.resize(1);
        services.rows[0].type = u"postgresql"_s;
        services.rows[0].state = u"promoted"_s;
    }
    void ask()
    {
        check.run([this](const QString &loss) { answers += loss.section(u"such as "_s, 1); });
    }
    void report(const drivers::UnloggedTablesReport &report)
    {
        Q_EMIT services.said(report.toEvent());
    }

    test::HandClock clock;
    test::FakeServices services;
    UnloggedTableCheck check;
    QStringList answers;
};

} // namespace

class TestUnloggedTableCheck : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void theFinalReportAnswersEveryRequest()
    {
        Primary primary;
        primary.ask();
        primary.report({{u"unchecked"_s}, false});
        primary.ask();
        QVERIFY(primary.answers.isEmpty());
        primary.report({{u"carts"_s}, true});
        QCOMPARE(primary.answers, QStringList(2, u"carts"_s));
        QCOMPARE(primary.services.asked.size(), 1);
    }

    void anEarlierReportDoesNotCount()
    {
        Primary primary;
        primary.report({{u"carts"_s}, true});
        primary.ask();
        Q_EMIT primary.services.said(drivers::PreflightFinished{primary.clock.now() - 1s});
        QVERIFY(primary.answers.isEmpty());
        Q_EMIT primary.services.said(drivers::PreflightFinished{primary.clock.now()});
        QCOMPARE(primary.answers, QStringList{QString()});
    }

    void anUnfinishedScanCountsAsRows()
    {
        Primary primary(1ms);
        primary.ask();
        primary.report({{u"unchecked"_s}, false});
        QTRY_COMPARE(primary.answers, QStringList{u"unchecked"_s});
    }

    void aFailingPrimaryIsNotAsked()
    {
        Primary primary;
        primary.services.rows[0].healthy = false;
        primary.ask();
        QCOMPARE(primary.answers, QStringList{QString()});
        QVERIFY(primary.services.asked.isEmpty());
    }
};

} // namespace clustd::node

QTEST_GUILESS_MAIN(clustd::node::TestUnloggedTableCheck)
#include "tst_unlogged_table_check.moc"
