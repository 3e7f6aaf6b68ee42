// Do several machines form a cluster from one and the same file?

#include "support/daemon_cluster.h"

#include <QFile>
#include <QJsonArray>
#include <QTest>

using namespace clustd::test;
using namespace Qt::Literals::StringLiterals;

class TestDaemonOneFile : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void oneFileServesAll()
    {
        DaemonCluster cluster({.hasOneFile = true});
        QCOMPARE(cluster.configFile(0), cluster.configFile(2));
        QCOMPARE(cluster.startOnFirst(), QString());

        for (int i = 0; i < 3; ++i) {
            QCOMPARE(cluster.status(i)[u"self"_s].toString(), cluster.id(i));
            const CommandResult checked = cluster.command(i, {u"check"_s, u"--peers"_s});
            QVERIFY2(checked.code == 0, (checked.out + checked.err).constData());
        }

        cluster.strike(0, DaemonCluster::Fault::CutPower);
        const int master = cluster.waitForMaster(std::chrono::milliseconds(kWait), 0);
        QVERIFY(master > 0);
        QTRY_COMPARE_WITH_TIMEOUT(cluster.runs().size(), 2U, kWait);
        QCOMPARE(cluster.judge(), QString());
    }

    /// Nothing is stopped by guessing.
    void withoutAnIdNobodyIsMeant()
    {
        DaemonCluster cluster({.machines = 2, .hasOneFile = true});
        cluster.startAll();
        // Who is not there yet cannot be meant: a failure is JSON, too.
        for (int i = 0; i < 2; ++i)
            QTRY_COMPARE_WITH_TIMEOUT(
                cluster.status(i)[u"self"_s].toString(), cluster.id(i), kWait);
        QProcess stop;
        QProcessEnvironment environment = QProcessEnvironment::systemEnvironment();
        environment.remove(u"CLUSTD_ID"_s);
        stop.setProcessEnvironment(environment);
        stop.start(
            QStringLiteral(CLUSTD_PROGRAM), {u"stop"_s, u"--config"_s, cluster.configFile(0)});
        QVERIFY(stop.waitForFinished(kWait));
        QCOMPARE(stop.exitCode(), 3);
        QVERIFY(stop.readAllStandardError().contains("no entry matches this machine"));
        QVERIFY(cluster.isRunning(0) && cluster.isRunning(1));
    }
};

QTEST_GUILESS_MAIN(TestDaemonOneFile)
#include "tst_daemon_one_file.moc"
