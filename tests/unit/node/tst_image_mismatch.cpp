// Which differences from the master's images raise an alarm?

#include "node/health/image_mismatch.h"

#include <QTest>

using namespace clustd;
using namespace Qt::Literals::StringLiterals;

class TestImageMismatch : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void compares_data()
    {
        QTest::addColumn<QString>("own");
        QTest::addColumn<QString>("master");
        QTest::addColumn<QString>("remedy");
        QTest::newRow("pulled at another time")
            << u"a:1 c1 d1"_s << u"a:1 c2 d2"_s << u"run 'docker pull a:1 && renew'"_s;
        QTest::newRow("another tag")
            << u"a:1 c1"_s << u"a:2 c2"_s << u"copy its files and run 'renew'"_s;
        QTest::newRow("another architecture") << u"a c1 d0 d1"_s << u"a c2 d1"_s << QString();
        QTest::newRow("published again") << u"a c1 d1"_s << u"a c1 d2"_s << QString();
        QTest::newRow("built by Compose 1 and 2") << u"p_a c1"_s << u"p-a c2"_s << QString();
        QTest::newRow("loaded") << u"a c1"_s << u"a:latest c2 d2"_s << QString();
    }

    void compares()
    {
        QFETCH(QString, own);
        QFETCH(QString, master);
        QFETCH(QString, remedy);
        control::DriverRow row;
        row.reports.imageRenewalCommand = u"renew"_s;
        row.reports.images = QStringList{u"web\tapp\t"_s + own.replace(u' ', u'\t')};
        master.replace(u' ', u'\t');
        const QString alarm = node::describeImageMismatch({row}, {u"web\tapp\t"_s + master}).text();
        QCOMPARE(alarm.isEmpty(), remedy.isEmpty());
        QVERIFY2(alarm.contains(remedy), qPrintable(alarm));
        QCOMPARE(node::describeImageMismatch({row}, {u"web\tdb\t"_s + master}).text(), QString());
        // A master of an earlier release reports no images.
        QCOMPARE(node::describeImageMismatch({row}, {}).text(), QString());
    }
};

QTEST_GUILESS_MAIN(TestImageMismatch)
#include "tst_image_mismatch.moc"
