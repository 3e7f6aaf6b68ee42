#include "link/refusal_reports.h"

#include <QSignalSpy>
#include <QTest>

/// How much can strangers make us say?
using namespace clustd::link;
using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

class TestRefusalReports : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void firstIsReportedAtOnceAndTheRestTogether();
    void reasonsAreCountedApart();
    void pausesGrowUntilItIsQuiet();
};

void TestRefusalReports::firstIsReportedAtOnceAndTheRestTogether()
{
    RefusalReports reports({1s});
    QSignalSpy spy(&reports, &RefusalReports::report);
    for (int i = 0; i < 1000; ++i)
        reports.note(u"10.0.0.%1"_s.arg(i), u"n%1"_s.arg(i), u"unknown-key"_s);
    QCOMPARE(spy.size(), 1);
    QCOMPARE(spy[0][3].toInt(), 1);
    QTRY_COMPARE(spy.size(), 2);
    QCOMPARE(spy[1][0].toString(), u"10.0.0.999"_s);
    QCOMPARE(spy[1][3].toInt(), 999);
}

void TestRefusalReports::reasonsAreCountedApart()
{
    RefusalReports reports({1s});
    QSignalSpy spy(&reports, &RefusalReports::report);
    reports.note(u"a"_s, {}, u"timeout"_s);
    reports.note(u"b"_s, {}, u"busy"_s);
    QCOMPARE(spy.size(), 2);
}

/// A scanner that never rests is told of less and less.
void TestRefusalReports::pausesGrowUntilItIsQuiet()
{
    RefusalReports reports({1ms, 1h});
    QSignalSpy spy(&reports, &RefusalReports::report);
    const auto note = [&reports] { reports.note(u"a"_s, {}, u"malformed"_s, 10); };
    note();
    note();
    QTRY_COMPARE(spy.size(), 2);
    for (int i = 0; i < 100; ++i) {
        note();
        QCoreApplication::processEvents();
    }
    QCOMPARE(spy.size(), 2);

    // Refusals that are just further apart than the first pause do not get a report each.
    RefusalReports spaced({20ms, 1h});
    const QSignalSpy told(&spaced, &RefusalReports::report);
    for (int i = 1; i <= 3; ++i) {
        spaced.note(u"a"_s, {}, u"malformed"_s);
        QCOMPARE(told.size(), std::min(i, 2));
        RefusalReports pause({20ms});
        const QSignalSpy over(&pause, &RefusalReports::report);
        pause.note({}, {}, {}, 2);
        pause.note({}, {}, {}, 2);
        QTRY_COMPARE(over.size(), 2);
    }
}

QTEST_GUILESS_MAIN(TestRefusalReports)
#include "tst_refusal_reports.moc"
