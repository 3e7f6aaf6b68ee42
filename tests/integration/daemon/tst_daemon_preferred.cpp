// Does a preferred machine get the role back, and not over and over where the service fails?

#include "support/daemon_cluster.h"

#include <QFile>
#include <QTest>

using namespace Qt::Literals::StringLiterals;
using clustd::test::DaemonCluster;
using clustd::test::kWait;

class TestDaemonPreferred : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void staysAwayFromWhereItFailsUntilSomebodyHasLooked()
    {
        DaemonCluster::Options options;
        options.namesIds = true;
        // Host names are the same in capitals.
        options.clusterExtra = [](int) { return u"  prefer: [CM-1]\n  failback: 100ms\n"_s; };
        options.drivers = [](int) {
            return u"drivers:\n  - name: job\n    type: exec\n    restarts: 0\n"
                   "    run: '[ $CLUSTD_NODE != cm-1 ] || [ -e FOLDER/mended ] || exit 1; exec "
                   "sleep 1000'\n"_s;
        };
        DaemonCluster cluster(options);
        cluster.startAll();
        QTRY_VERIFY_WITH_TIMEOUT(cluster.alarms(2).contains(u"failback-waits"_s), kWait);
        QVERIFY(cluster.activeMaster(2) != u"cm-1"_s);
        const QByteArray told = cluster.command(2, {u"status"_s}).out;
        QVERIFY2(told.contains("'clustd maintenance off cm-1' allows the failback"), told);
        // The alarm's remedy would end a maintenance, which may be permanent.
        QCOMPARE(cluster.command(0, {u"maintenance"_s, u"on"_s}).code, 0);
        QTRY_VERIFY_WITH_TIMEOUT(!cluster.alarms(2).contains(u"failback-waits"_s), kWait);

        QFile mended(cluster.folder() + u"/mended"_s);
        QVERIFY(mended.open(QIODevice::WriteOnly));
        const auto off = cluster.command(1, {u"maintenance"_s, u"off"_s, u"Cm-1"_s});
        QVERIFY2(off.code == 0, off.err);
        QTRY_COMPARE_WITH_TIMEOUT(cluster.activeMaster(2), u"cm-1"_s, kWait);
        QTRY_VERIFY_WITH_TIMEOUT(!cluster.alarms(2).contains(u"failback-waits"_s), kWait);
    }

    void aPreferenceThatFitsNobodyIsSaidOnceTheyKnowEachOther()
    {
        DaemonCluster::Options options;
        options.clusterExtra = [](int) { return u"  prefer: [cm-9, CM-2]\n  failback: 100ms\n"_s; };
        DaemonCluster cluster(options);
        QVERIFY(!cluster.command(0, {u"check"_s}).err.contains("cluster.prefer"));
        cluster.startAll();
        QTRY_VERIFY_WITH_TIMEOUT(cluster.alarms(0).contains(u"unknown-preference"_s), kWait);
        QTRY_COMPARE_WITH_TIMEOUT(cluster.activeMaster(0), u"cm-2"_s, kWait);
        const auto checked = cluster.command(0, {u"check"_s});
        QCOMPARE(checked.code, 0);
        QVERIFY2(checked.err.contains("cluster.prefer: 'cm-9' is not in"), checked.err);
        QVERIFY2(!checked.err.contains("CM-2"), checked.err);
    }
};

QTEST_GUILESS_MAIN(TestDaemonPreferred)
#include "tst_daemon_preferred.moc"
