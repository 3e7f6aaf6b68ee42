// Does a renewal end the warning about a certificate, whatever its lifetime?

#include "util/expiry.h"

#include <QTest>

class TestExpiry : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void warnsOnlyNearTheEnd()
    {
        const QDateTime begin = QDateTime::fromSecsSinceEpoch(1'800'000'000).toUTC();
        for (const auto &[days, hoursOfWarning] : {std::pair(1, 6), {6, 36}, {14, 84}, {90, 336}}) {
            const QDateTime end = begin.addDays(days);
            const QDateTime threshold = end.addSecs(-3600LL * hoursOfWarning);
            QVERIFY(!clustd::endsSoon(begin, end, threshold));
            QVERIFY(clustd::endsSoon(begin, end, threshold.addSecs(1)));
        }
    }
};

QTEST_APPLESS_MAIN(TestExpiry)
#include "tst_expiry.moc"
