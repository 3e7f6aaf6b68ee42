// When does a late renewal of the lease raise the alarm `near-miss`, and what does it advise?

#include "node/health/near_miss_detector.h"

#include <QTest>

using namespace std::chrono_literals;

namespace clustd::node {

class TestNearMiss : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void aCalmDistantMajorityIsNoNearMiss()
    {
        const election::Timing timing = election::Timing::deriveForQuorum(2s);
        const Duration roundTrip = 260ms;
        NearMissDetector nearMiss(timing);
        Instant now{1h};
        for (const Duration interval : {Duration(), roundTrip, timing.heartbeat / 4}) {
            now += interval;
            nearMiss.recordRenewal(Term{3}, now - roundTrip + timing.lease, false, now);
        }
        QCOMPARE(nearMiss.alarmText(now), QString());
    }

    void advisesTwiceTheStall_data()
    {
        QTest::addColumn<int>("stallMs");
        QTest::addColumn<QString>("advice");
        QTest::newRow("below half of the margin") << 400 << QString();
        QTest::newRow("above half of it") << 600 << QStringLiteral("3s");
        QTest::newRow("nearly all of it") << 900 << QStringLiteral("5s");
        QTest::newRow("an outage of the whole network") << 5000 << QString();
    }

    void advisesTwiceTheStall()
    {
        QFETCH(int, stallMs);
        QFETCH(QString, advice);
        const election::Timing timing = election::Timing::deriveForQuorum(2s);
        NearMissDetector nearMiss(timing);
        Instant now{1h};
        nearMiss.recordRenewal(Term{3}, now + timing.lease, true, now);
        now += timing.heartbeat + stallMs * 1ms;
        nearMiss.recordRenewal(Term{3}, now + timing.lease, true, now);

        const QString text = nearMiss.alarmText(now);
        QCOMPARE(
            text.section(QStringLiteral("'failover_within: "), 1).section(u'\'', 0, 0), advice);
        QCOMPARE(text.isEmpty(), advice.isEmpty());
        QCOMPARE(nearMiss.alarmText(now + NearMissDetector::kAlarmHoldTime), QString());
    }
};

} // namespace clustd::node

QTEST_APPLESS_MAIN(clustd::node::TestNearMiss)
#include "tst_near_miss.moc"
