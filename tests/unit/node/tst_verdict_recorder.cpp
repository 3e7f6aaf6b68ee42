// Does exactly one machine record each change of the verdict?

#include "control/diagnosis.h"
#include "node/status/verdict_recorder.h"
#include "unit/control/sample_status.h"

#include <QTest>

using namespace clustd;
using namespace Qt::Literals::StringLiterals;

class TestVerdictRecorder : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void theMasterRecordsEachChangeOnce()
    {
        node::VerdictRecorder recorder;
        control::ClusterStatus status = control::sampleStatus();
        Instant now;
        QVERIFY(recorder.update(status, now));
        QVERIFY(!recorder.update(status, now));
        status.alarms = {{u"slow-disk"_s, u"cm-2"_s, u"a write took 300 ms"_s}};
        QVERIFY(!recorder.update(status, now));
        now += std::chrono::seconds(2);
        const auto change
            = control::parseVerdictEvent(recorder.update(status, now).value_or(QCborMap()));
        QVERIFY(change);
        QCOMPARE(change->diagnosis.word, u"DEGRADED"_s);
        QCOMPARE(change->diagnosis.problems.at(0).machines, QStringList{u"cm-2"_s});
        status.alarms[0].text = u"a write took 400 ms"_s;
        now += std::chrono::seconds(2);
        QVERIFY(!recorder.update(status, now));
    }

    void withoutAMasterTheFirstReachableMachineRecords()
    {
        control::ClusterStatus status = control::sampleStatus();
        Instant now;
        status.self = u"cm-2"_s;
        QVERIFY(!node::VerdictRecorder().update(status, now));
        status.nodes[0].state = u"unreachable"_s;
        QVERIFY(node::VerdictRecorder().update(status, now));
        status.self = u"cm-3"_s;
        QVERIFY(!node::VerdictRecorder().update(status, now));
    }
};

QTEST_APPLESS_MAIN(TestVerdictRecorder)
#include "tst_verdict_recorder.moc"
