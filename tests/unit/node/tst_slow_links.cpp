// Which round trips make a link too slow for a failover, and is the advice sufficient?

#include "control/slow_link.h"
#include "control/timing_advice.h"
#include "link/round_trip_window.h"
#include "node/health/slow_links.h"

#include <QTest>

using namespace std::chrono_literals;
using namespace Qt::Literals::StringLiterals;

namespace clustd::node {

class TestSlowLinks : public QObject
{
    Q_OBJECT

    const election::Timing m_timing = election::Timing::deriveForQuorum(2s);
    const Instant m_start{1h};

    [[nodiscard]] SlowLinks::Measurement linkOf(Duration roundTrip) const
    {
        return {{u"a"_s, m_timing.roundTripMax()}, {u"b"_s, m_timing.roundTripMax()}, roundTrip};
    }

private Q_SLOTS:
    void onlyALastingDelayRaisesTheShortestRoundTrip()
    {
        link::RoundTripWindow window;
        window.add(900ms, m_start);
        QCOMPARE(window.shortest(2ms), 2ms);
        window.add(1ms, m_start + 2s);
        for (Duration wait = 30s; wait > 0s;
             wait -= 2s) // A stalled peer answers all pings at once.
            window.add(wait, m_start + 34s);
        for (const Duration at : {36s, 38s, 40s})
            window.add(400ms, m_start + at);
        QCOMPARE(window.shortest(2ms), 1ms);
        window.add(400ms, m_start + 42s);
        QCOMPARE(window.shortest(2ms), 400ms);
    }

    void theFirstSamplesCountOnlyBehindAProxy()
    {
        link::RoundTripWindow window;
        window.add(280ms, m_start);
        window.add(270ms, m_start + 1s);
        QCOMPARE(window.shortest(250ms), 250ms);
        QCOMPARE(window.shortest(1ms), 270ms);
    }

    void theVerdictHasHysteresis()
    {
        SlowLinks links;
        QVERIFY(!links.update({linkOf(260ms)}));
        QVERIFY(links.update({linkOf(265ms)}));
        QVERIFY(!links.update({linkOf(260ms)}));
        QCOMPARE(links.rows().size(), 2U);
        QVERIFY(links.update({linkOf(252ms)}));
        QCOMPARE(links.alarm(m_timing, {}).text(), QString());
    }

    void theAlarmAllowsForTheSlowestLinkAndEndsWithItsLink()
    {
        SlowLinks links;
        links.update({linkOf(400ms)});
        QVERIFY(links.alarm(m_timing, {}).text().contains(u"'failover_within: 4s'"));
        QVERIFY(links.alarm(m_timing, 1s).text().contains(u"'failover_within: 10s'"));
        QVERIFY(links.update({}));
        QCOMPARE(links.alarm(m_timing, 1s).text(), QString());
    }

    void aLinkThatCarriesNoVoteMayBeSlow()
    {
        SlowLinks::Measurement witnesses = linkOf(1s);
        witnesses.one.isWitness = witnesses.other.isWitness = true;
        SlowLinks::Measurement standbys = linkOf(1s);
        standbys.one.isVoter = standbys.other.isVoter = false;
        QVERIFY(!SlowLinks().update({witnesses}));
        QVERIFY(!SlowLinks().update({standbys}));
    }

    void everyAdvisedValueAllowsForTheRoundTrip()
    {
        control::ClusterStatus status;
        status.failoverWithinMs = 60'000;
        status.nodes.resize(2);
        for (Duration roundTrip = 1ms; roundTrip <= 1s; roundTrip += 1ms) {
            for (control::NodeRow &node : status.nodes) {
                node.state = u"follower"_s;
                node.delays = control::DelayRow{roundTrip / 1us, 0, 500'000};
            }
            const Duration faster
                = control::adviseTiming(status).recommendedFailoverWithinMs.value_or(0) * 1ms;
            for (const Duration within : {faster, control::failoverWithinFor(roundTrip)})
                QVERIFY(election::Timing::deriveForQuorum(within).roundTripMax() > roundTrip);
        }
    }
};

} // namespace clustd::node

QTEST_APPLESS_MAIN(clustd::node::TestSlowLinks)
#include "tst_slow_links.moc"
