// Is a peer's wrong wall clock told apart from a late message?

#include "node/state/clock_offset.h"

#include <QTest>

using namespace std::chrono_literals;

namespace clustd::node {

class TestClockOffset : public QObject
{
    Q_OBJECT

    static constexpr std::int64_t kWallMs = 1'800'000'000'000;
    static constexpr Instant kNow{1h};

private Q_SLOTS:
    void onlyADifferenceOfASecondIsCorrected()
    {
        PeerClockOffset close;
        QCOMPARE(close.offsetMs(kWallMs, kNow), 0);
        close.recordPeerTimestamp(kWallMs - 900, kNow);
        QCOMPARE(close.offsetMs(kWallMs, kNow), 0);

        PeerClockOffset ahead;
        ahead.recordPeerTimestamp(kWallMs + 3'600'000, kNow);
        QCOMPARE(ahead.offsetMs(kWallMs + 5000, kNow + 5s), -3'600'000);
    }

    void aStallOfTheReceiverIsNoOffset()
    {
        PeerClockOffset offset;
        offset.recordPeerTimestamp(kWallMs, kNow);
        offset.recordPeerTimestamp(kWallMs + 5000, kNow + 20s);
        QCOMPARE(offset.offsetMs(kWallMs + 20'000, kNow + 20s), 0);
    }

    void aCorrectedClockIsFollowed()
    {
        PeerClockOffset offset;
        offset.recordPeerTimestamp(kWallMs + 3'600'000, kNow);
        for (std::int64_t i = 1; i <= 12; ++i)
            offset.recordPeerTimestamp(kWallMs + i * 5000, kNow + i * 5s);
        QCOMPARE(offset.offsetMs(kWallMs + 60'000, kNow + 60s), 0);
        // A step of this machine's own clock takes effect at once.
        QCOMPARE(offset.offsetMs(kWallMs + 90'000, kNow + 60s), 30'000);
    }
};

} // namespace clustd::node

QTEST_APPLESS_MAIN(clustd::node::TestClockOffset)
#include "tst_clock_offset.moc"
