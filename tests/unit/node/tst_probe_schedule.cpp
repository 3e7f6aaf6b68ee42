// When is a virtual IP probed, when does it count as silent, and what downtime is measured?

#include "node/health/probe_schedule.h"

#include <QTest>

using namespace std::chrono_literals;

namespace clustd::node {

class TestProbeSchedule : public QObject
{
    Q_OBJECT

    /// Probes for @p span without an answer.
    void staySilent(Duration span)
    {
        for (const Instant end = m_now + span; m_now < end;)
            m_now += m_schedule.recordAttemptAndGetDelay(m_now);
    }

    void answer()
    {
        static_cast<void>(m_schedule.recordAttemptAndGetDelay(m_now));
        m_now += m_schedule.recordAnswerAndGetDelay(m_now);
    }

    ProbeSchedule m_schedule;
    Instant m_now{1h};

private Q_SLOTS:
    void init()
    {
        m_schedule = {};
        m_schedule.updateActiveMasterTerm(1, m_now);
        answer();
    }

    void theFirstMasterHasNoDowntime()
    {
        QCOMPARE(m_schedule.lastMeasuredDowntime(), (control::ProbeRow{1, std::nullopt}));
    }

    void downtimeIsTheLongestGapOfTheMove()
    {
        m_schedule.updateActiveMasterTerm(0, m_now);
        for (int i = 0; i < 10; ++i)
            answer(); // The previous master still has the address.
        staySilent(200ms);
        m_schedule.updateActiveMasterTerm(2, m_now);
        staySilent(100ms);
        QCOMPARE(m_schedule.lastMeasuredDowntime().term, 1U);
        answer();
        QCOMPARE(m_schedule.lastMeasuredDowntime(), (control::ProbeRow{2, 320}));
        answer();
        QCOMPARE(m_schedule.lastMeasuredDowntime(), (control::ProbeRow{2, 320}));
    }

    void silenceAfterAMoveCountsAfterFiveSeconds()
    {
        m_schedule.updateActiveMasterTerm(2, m_now);
        staySilent(4s);
        QVERIFY(!m_schedule.unansweredSince());
        staySilent(1500ms);
        QVERIFY(m_schedule.unansweredSince());
        answer();
        QVERIFY(!m_schedule.unansweredSince());
    }

    void neitherAStallNorAnElectionIsSilence()
    {
        staySilent(1s);
        m_now += 1min;
        staySilent(1s);
        QVERIFY(!m_schedule.unansweredSince());
        m_schedule.updateActiveMasterTerm(0, m_now);
        staySilent(1min);
        QVERIFY(!m_schedule.unansweredSince());
    }

    void itStaysAtTheAddressThatIsSilent()
    {
        m_schedule.setAddressCount(3);
        answer();
        staySilent(10s);
        QCOMPARE(m_schedule.currentAddressIndex(), 1U);
        QVERIFY(m_schedule.unansweredSince());
        answer();
        answer();
        QCOMPARE(m_schedule.currentAddressIndex(), 0U);
    }
};

} // namespace clustd::node

QTEST_APPLESS_MAIN(clustd::node::TestProbeSchedule)
#include "tst_probe_schedule.moc"
