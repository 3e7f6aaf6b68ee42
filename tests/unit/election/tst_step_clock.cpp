// Does the election's time only advance, and can a tick be brought forward?

#include "election/step_clock.h"
#include "support/election_by_hand.h"

using namespace clustd;
using namespace clustd::test;

class TestStepClock : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void timeNeverFalls()
    {
        StepClock clock(roundTiming(), at(10s));
        clock.advanceTo(at(12s));
        clock.advanceTo(at(11s));
        QVERIFY(clock.now() == at(12s));
        QVERIFY(clock.startedAt() == at(10s));
    }

    void earliestRequestForATickWins()
    {
        StepClock clock(roundTiming(), at(10s));
        clock.scheduleTick(at(13s));
        clock.tickNoLaterThan(at(11s));
        clock.tickNoLaterThan(at(12s));
        QVERIFY(clock.nextTickAt() == at(11s));
    }
};

QTEST_GUILESS_MAIN(TestStepClock)
#include "tst_step_clock.moc"
