// Do repeated moves for a failed check slow down, without delaying a move that may help (R8)?

#include "mastership/check_back_off.h"

#include <QTest>

namespace clustd::mastership {

using namespace std::chrono_literals;

class TestCheckBackOff : public QObject
{
    Q_OBJECT

    /// Lets the check fail on @p from, and returns the seconds until the service has moved to @p
    /// to.
    int failOver(const NodeId &from, const NodeId &to)
    {
        int seconds = 0;
        m_backOff.update(from, {from}, m_now);
        for (; !m_backOff.allowsMoveTo(to, m_now); ++seconds)
            m_backOff.update(from, {from}, m_now += 1s);
        m_backOff.update(from, {}, m_now); // The check passes as soon as the clients are gone.
        m_backOff.update({}, {}, m_now);
        m_backOff.update(to, {}, m_now);
        return seconds;
    }

    const NodeId m_a{"a"};
    const NodeId m_b{"b"};
    CheckBackOff m_backOff;
    Instant m_now{1h};

private Q_SLOTS:
    void init() { m_backOff = {}; }

    void onlyTheReturnToATriedMachineWaits()
    {
        QList<int> delays;
        for (int round = 0; round < 4; ++round)
            delays << failOver(m_a, m_b) << failOver(m_b, m_a);
        QCOMPARE(delays, (QList{0, 5, 10, 20, 40, 60, 60, 60}));
        QCOMPARE(failOver(m_a, NodeId{"c"}), 0);
    }

    void aMoveThatHelpedEndsTheBackOff()
    {
        failOver(m_a, m_b);
        failOver(m_b, m_a);
        m_now += CheckBackOff::kResetAfter;
        QCOMPARE(failOver(m_a, m_b), 0);
        QCOMPARE(failOver(m_b, m_a), 5);
    }

    void aMasterThatLeftInGoodHealthIsNotAvoided()
    {
        failOver(m_b, m_a);
        failOver(m_a, m_b);
        m_backOff.update(m_a, {}, m_now); // An operator switches over.
        QCOMPARE(failOver(m_a, m_b), 0);
    }

    void aFailureOnAFollowerDoesNotCount()
    {
        m_backOff.update(m_a, {m_b}, m_now);
        QCOMPARE(failOver(m_a, m_b), 0);
    }

    void aLateReportCounts()
    {
        m_backOff.update(m_a, {}, m_now);
        m_backOff.update(m_b, {}, m_now);
        m_backOff.update(m_b, {m_a}, m_now += 100ms);
        QCOMPARE(failOver(m_b, m_a), 5);
    }
};

} // namespace clustd::mastership

QTEST_GUILESS_MAIN(clustd::mastership::TestCheckBackOff)
#include "tst_check_back_off.moc"
