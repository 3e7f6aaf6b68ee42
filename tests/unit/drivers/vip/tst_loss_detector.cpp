// Does the new master give up a drain when its packets are lost, and only then?

#include "drivers/vip/drain/loss_detector.h"

#include <QTest>

namespace clustd::drivers {

using namespace std::chrono_literals;

class TestLossDetector : public QObject
{
    Q_OBJECT

    /// Returns the index of the first report that ends the drain, or -1.
    static int firstLoss(const std::vector<LossDetector::Counts> &reports, Duration pause = 200ms)
    {
        LossDetector detector;
        for (int i = 0; i < std::ssize(reports); ++i) {
            if (detector.isLosing(reports[std::size_t(i)], Instant() + i * pause))
                return i;
        }
        return -1;
    }

private Q_SLOTS:
    void idleConnectionsAreNoLoss()
    {
        QCOMPARE(firstLoss({{0, 0}, {0, 0}, {0, 0}, {5, 9}, {5, 9}, {5, 9}, {5, 9}}), -1);
    }

    void aFilterIsFoundWithinThreeReports() { QCOMPARE(firstLoss({{0, 4}, {0, 4}, {0, 4}}), 2); }

    void aFilterThatAppearsLaterIsFound()
    {
        QCOMPARE(firstLoss({{10, 10}, {20, 30}, {20, 35}, {20, 36}, {20, 36}}), 4);
    }

    void reportsMayTrailThePackets()
    {
        QCOMPARE(firstLoss({{0, 4}, {0, 8}, {8, 8}, {8, 20}, {8, 20}, {20, 20}}), -1);
    }

    void oneLostPacketIsTolerated()
    {
        QCOMPARE(firstLoss({{3, 3}, {3, 4}, {3, 4}, {3, 4}, {3, 4}}), -1);
    }

    void aBurstOfReportsAfterAStallProvesNothing()
    {
        QCOMPARE(firstLoss({{0, 4}, {0, 4}, {0, 4}, {0, 4}, {4, 4}}, 1ms), -1);
    }
};

} // namespace clustd::drivers

QTEST_APPLESS_MAIN(clustd::drivers::TestLossDetector)
#include "tst_loss_detector.moc"
