// How long may a master stall, and which failover time is recommended for a given stall?

#include "support/election_by_hand.h"

using namespace clustd;
using namespace clustd::test;

class TestStallTolerance : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void theHeartbeatIntervalIsCapped()
    {
        QCOMPARE(Timing::deriveForQuorum(1s).heartbeat, 100ms);
        QCOMPARE(Timing::deriveForQuorum(3s).heartbeat, 200ms);
        QCOMPARE(Timing::deriveForQuorum(3s).uncappedHeartbeat, 300ms);
    }

    void theCapStaysAboveTheRoundTripTime()
    {
        const Timing timing = Timing::deriveForQuorum(30s);
        QCOMPARE(timing.rtt, 1s);
        QCOMPARE(timing.heartbeat, 1200ms);
        QVERIFY(violations(timing).empty());
    }

    void aConfiguredHeartbeatIntervalOverridesTheCap()
    {
        TimingOverrides overrides;
        overrides.heartbeat = 250ms;
        QCOMPARE(Timing::deriveForQuorum(3s, overrides).heartbeat, 250ms);
    }

    void aSuspendableServiceToleratesALongerStall()
    {
        QCOMPARE(roundTiming().toleratedStall(false), 500ms);
        QCOMPARE(roundTiming().toleratedStall(true), 960ms);
    }

    void theRecommendationToleratesTwiceTheStall()
    {
        QCOMPARE(comfortableFailoverWithin(0ms, false), 500ms);
        QCOMPARE(comfortableFailoverWithin(250ms, false), 2s);
        QCOMPARE(comfortableFailoverWithin(251ms, false), 3s);
        QCOMPARE(comfortableFailoverWithin(251ms, true), 2s);
    }

    void theRecommendationNeverExceedsTheAllowedMaximum()
    {
        QCOMPARE(comfortableFailoverWithin(1h, true), 60s);
    }
};

QTEST_GUILESS_MAIN(TestStallTolerance)
#include "tst_stall_tolerance.moc"
