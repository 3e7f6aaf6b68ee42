// Is a smaller failover_within advised only where every machine has shown that it bears it?

#include "control/timing_advice.h"
#include "unit/control/sample_status.h"

#include <QTest>

using namespace clustd::control;
using namespace Qt::Literals::StringLiterals;

class TestTimingAdvice : public QObject
{
    Q_OBJECT

    static ClusterStatus withThird(const std::optional<DelayRow> &delays)
    {
        ClusterStatus status = sampleStatus();
        for (NodeRow &node : status.nodes)
            node.delays = DelayRow{1000, 1000, 500'000};
        status.nodes[2].delays = delays;
        return status;
    }

private Q_SLOTS:
    void theWorstMachineDecides_data()
    {
        QTest::addColumn<DelayRow>("third");
        QTest::addColumn<int>("advisedMs");
        QTest::newRow("quiet for minutes") << DelayRow{2000, 1000, 600} << 500;
        QTest::newRow("quiet for days") << DelayRow{2000, 1000, 200'000} << 200;
        QTest::newRow("late, seen for minutes") << DelayRow{40'000, 1000, 600} << 1000;
        QTest::newRow("late, seen for days") << DelayRow{40'000, 1000, 200'000} << 500;
        QTest::newRow("slow disk") << DelayRow{2000, 20'000, 600} << 750;
        QTest::newRow("no better than now") << DelayRow{90'000, 1000, 600} << 0;
        QTest::newRow("just started") << DelayRow{2000, 1000, 60} << 0;
    }
    void theWorstMachineDecides()
    {
        QFETCH(DelayRow, third);
        QFETCH(int, advisedMs);
        const TimingAdvice advice = adviseTiming(withThird(third));
        QCOMPARE(advice.recommendedFailoverWithinMs.value_or(0), advisedMs);
        QVERIFY2(advice.explanation.contains(u"cm-3"), qPrintable(advice.explanation));
    }

    void nothingIsAdvisedWithoutEveryMachine()
    {
        ClusterStatus status = withThird({});
        QVERIFY(!adviseTiming(status).recommendedFailoverWithinMs);
        QVERIFY(adviseTiming(status).explanation.startsWith(u"cm-3 has not reported"));
        status.nodes[2].state = u"unreachable"_s;
        QVERIFY(adviseTiming(status).explanation.startsWith(u"cm-3 is unreachable"));
    }
};

QTEST_APPLESS_MAIN(TestTimingAdvice)
#include "tst_timing_advice.moc"
