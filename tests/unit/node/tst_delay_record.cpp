// Is the worst delay of the last days known, and nothing taken for one that was none?

#include "node/health/heartbeat_delay_statistics.h"

#include <QTest>

using namespace clustd;
using namespace std::chrono_literals;

namespace {

struct Beats
{
    void after(Duration span, std::uint64_t steps = 1)
    {
        beat.arrivedAt += span;
        beat.sequenceNumber += steps;
        record.recordHeartbeat(NodeId{"cm-2"}, beat, pace);
        record.recordHeartbeat(NodeId{"cm-3"}, beat, pace);
    }

    election::Pace pace{200ms, 1200ms};
    node::HeartbeatDelayStatistics::HeartbeatArrival beat{Term{1}, 0, {}};
    node::HeartbeatDelayStatistics record;
};

} // namespace

class TestDelayRecord : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void theLongestIntervalAndARoundTripCount()
    {
        Beats beats;
        for (const Duration span : {200ms, 200ms, 230ms, 170ms, 200ms, 200ms})
            beats.after(span);
        beats.record.recordDiskWriteDuration(4ms);
        QCOMPARE(beats.record.toStatusRow(1ms), (control::DelayRow{31'000, 4000, 1}));
    }

    void outagesAreNoDelays()
    {
        Beats beats;
        beats.after(200ms);
        beats.after(4s);
        beats.after(600ms, 3); // The link was down.
        beats.beat.term = Term{2};
        beats.after(900ms);
        QCOMPARE(beats.record.toStatusRow(0ms), control::DelayRow());
    }

    void aWeekLaterItIsForgotten()
    {
        Beats beats;
        beats.pace = {1h, 6h};
        beats.after(1h);
        beats.after(1h + 50ms);
        for (int hour = 0; hour < 6 * 24; ++hour)
            beats.after(1h);
        QCOMPARE(beats.record.toStatusRow(0ms).worstUs, 50'000);
        for (int hour = 0; hour < 2 * 24; ++hour)
            beats.after(1h);
        QCOMPARE(beats.record.toStatusRow(0ms).worstUs, 0);
    }
};

QTEST_APPLESS_MAIN(TestDelayRecord)
#include "tst_delay_record.moc"
