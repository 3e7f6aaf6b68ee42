// Do unread data postpone a timeout, but never without end?

#include "link/read_grace.h"

#include <QTest>

class TestReadGrace : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void onlyUnreadDataPostponeAndOnlyTwice()
    {
        clustd::link::ReadGrace grace;
        QVERIFY(!grace.postpones(false));
        QVERIFY(grace.postpones(true));
        QVERIFY(grace.postpones(true));
        QVERIFY(!grace.postpones(true));
    }
};

QTEST_APPLESS_MAIN(TestReadGrace)
#include "tst_read_grace.moc"
