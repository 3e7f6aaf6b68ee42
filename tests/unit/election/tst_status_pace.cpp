// Does a machine send its status rarely only while nothing happens (V7)?

#include "election/status_pace.h"
#include "support/election_by_hand.h"

using namespace clustd;
using namespace clustd::test;

class TestStatusPace : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void quietMachineSendsOnEveryFourthTick()
    {
        StatusPace pace;
        for (int i = 0; i < 8; ++i)
            pace.recordTick({}, true);
        QVERIFY(pace.hasJustBecomeQuiet());
        for (int i = 1; i <= 8; ++i) {
            pace.recordTick({}, true);
            QCOMPARE(pace.isStatusDue(), i % 4 == 0);
        }
    }

    void changedStatusIsDueAtOnce()
    {
        StatusPace pace;
        for (int i = 0; i < 8; ++i)
            pace.recordTick({}, true);
        NodeStatus status;
        status.eligible = true;
        pace.recordTick(status, true);
        QVERIFY(pace.isStatusDue());
    }

    void missedHeartbeatEndsTheQuiet()
    {
        StatusPace pace;
        for (int i = 0; i < 8; ++i)
            pace.recordTick({}, true);
        pace.recordTick({}, false);
        QVERIFY(!pace.isQuiet());
    }
};

QTEST_GUILESS_MAIN(TestStatusPace)
#include "tst_status_pace.moc"
