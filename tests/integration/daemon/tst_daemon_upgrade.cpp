// Another program is installed: does it take over without the services' noticing, and does one that
// must not have no chance?

#include "support/daemon_cluster.h"

#include <QFile>
#include <QRegularExpression>
#include <QScopeGuard>
#include <QTest>

#include <signal.h>
#include <unistd.h>

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;
using clustd::test::CommandResult;
using clustd::test::DaemonCluster;
using clustd::test::kWait;

class TestDaemonUpgrade : public QObject
{
    Q_OBJECT

    static DaemonCluster::Options options()
    {
        return {.failoverWithin = u"10s"_s, .hasOwnProgram = true};
    }

private Q_SLOTS:
    void noServiceNotices()
    {
        DaemonCluster cluster(options());
        QCOMPARE(cluster.startOnFirst(), QString());
        const qint64 guard = cluster.guardPid(0);
        cluster.install();
        for (const int i : {1, 0, 2}) {
            const CommandResult done = cluster.command(i, {u"upgrade"_s, u"--json"_s});
            QVERIFY2(done.code == 0, done.err.constData());
            QCOMPARE(done.json()[u"complete"_s].toBool(), i != 0);
            QVERIFY(cluster.runsInstalled(cluster.daemonPid(i)));
            // The guard of a follower is the same process with another program.
            QCOMPARE(cluster.runsInstalled(cluster.guardPid(i)), i != 0);
            const auto isWhole = [&] { return cluster.status(0)[u"can_lose"_s].toInt() == 1; };
            QVERIFY(QTest::qWaitFor(isWhole, kWait));
        }
        QCOMPARE(cluster.guardPid(0), guard);
        QTRY_COMPARE_WITH_TIMEOUT(cluster.activeMaster(2), u"cm-1"_s, kWait);
        QCOMPARE(cluster.runs().size(), size_t(1));
        // And again, as long as the role stays.
        cluster.install();
        QCOMPARE(cluster.command(0, {u"upgrade"_s}).code, 0);
        QVERIFY(cluster.runsInstalled(cluster.daemonPid(0)));
        QCOMPARE(cluster.runs().size(), size_t(1));
        QCOMPARE(cluster.command(0, {u"switchover"_s}, 2 * kWait).code, 0);
        QTRY_COMPARE_WITH_TIMEOUT(cluster.runs().size(), size_t(2), kWait);
        QCOMPARE(cluster.judge(), QString());
    }

    /// On the master it is tried, and the previous one goes on; elsewhere it is looked at first.
    void whatDoesNotWorkDoesNotTakeOver()
    {
        DaemonCluster cluster(options());
        QCOMPARE(cluster.startOnFirst(), QString());
        const qint64 follower = cluster.daemonPid(1);
        cluster.install(u"/bin/false"_s);
        for (const int i : {0, 1})
            cluster.signalGuard(i, SIGUSR2);
        for (const int i : {0, 1})
            QTRY_VERIFY_WITH_TIMEOUT(cluster.log(i).contains(u"live upgrade failed"_s), kWait);
        cluster.install();
        for (const int i : {0, 1})
            QTRY_VERIFY_WITH_TIMEOUT(cluster.alarms(i).contains(u"upgrade-failed"_s), kWait);
        QTRY_COMPARE_WITH_TIMEOUT(cluster.activeMaster(0), u"cm-1"_s, kWait);
        QCOMPARE(cluster.daemonPid(1), follower);
        QCOMPARE(cluster.runs().size(), size_t(1));
        QCOMPARE(cluster.command(0, {u"upgrade"_s}).code, 0);
        QCOMPARE(cluster.runs().size(), size_t(1));
        QCOMPARE(cluster.command(1, {u"upgrade"_s}).code, 0);
        QTRY_VERIFY_WITH_TIMEOUT(!cluster.alarms(0).contains(u"upgrade-failed"_s), kWait);
    }

    /// As when a machine is shut down during an upgrade.
    void anEndIsObeyedMeanwhile_data()
    {
        QTest::addColumn<int>("machine");
        QTest::newRow("the master") << 0;
        QTest::newRow("another machine") << 1;
    }
    void anEndIsObeyedMeanwhile()
    {
        QFETCH(int, machine);
        DaemonCluster cluster(options());
        QCOMPARE(cluster.startOnFirst(), QString());
        const qint64 daemon = cluster.daemonPid(machine);
        cluster.install();
        cluster.signalGuard(machine, SIGUSR2);
        QVERIFY(QTest::qWaitFor([&] { return cluster.daemonPid(machine) != daemon; }, kWait));
        cluster.signalGuard(machine, SIGTERM);
        QCOMPARE(cluster.waitEnded(machine, std::chrono::milliseconds(kWait)).value_or(-1), 0);
    }

    void aFileThatIsRefusedChangesNothing()
    {
        DaemonCluster cluster(options());
        QCOMPARE(cluster.startOnFirst(), QString());
        const qint64 daemon = cluster.daemonPid(0);
        cluster.install();
        cluster.replaceInConfig(0, u"drivers:"_s, u"drivrs:"_s);
        const CommandResult refused = cluster.command(0, {u"upgrade"_s});
        QCOMPARE(refused.code, 3);
        QVERIFY2(refused.err.contains("previous version keeps running"), refused.err.constData());
        QCOMPARE(cluster.daemonPid(0), daemon);
    }

    /// Nothing restarts clustd after exit code 2 or 3.
    void onlyAStartingDaemonReportsAConfigError_data()
    {
        QTest::addColumn<QByteArray>("steps");
        QTest::addColumn<int>("code");
        QTest::newRow("leaves while starting") << "leave"_ba << 3;
        QTest::newRow("leaves when up") << "up leave"_ba << 1;
        QTest::newRow("exits when up") << "up forget"_ba << 1;
    }
    void onlyAStartingDaemonReportsAConfigError()
    {
        QFETCH(QByteArray, steps);
        QFETCH(int, code);
        qputenv("HOSTILE_EXIT", steps);
        // The guard gives an active runner 250 ms to exit, which is too short for a leak check.
        const QByteArray leakOptions = qgetenv("LSAN_OPTIONS");
        qputenv("LSAN_OPTIONS", "leak_check_at_exit=0");
        const auto unset = qScopeGuard([&leakOptions] {
            qunsetenv("HOSTILE_EXIT");
            qputenv("LSAN_OPTIONS", leakOptions);
        });
        DaemonCluster cluster(options());
        QCOMPARE(cluster.startOnFirst(), QString());
        cluster.install(QStringLiteral(CLUSTD_BINARY_DIR "/tests/hostile_daemon"));
        cluster.signalGuard(0, SIGUSR2);
        const QRegularExpression end(uR"(runner \(pid [^)]*\) ended: exit code (\d+))"_s);
        QTRY_VERIFY2_WITH_TIMEOUT(cluster.log(0).contains(end), qPrintable(cluster.log(0)), kWait);
        QCOMPARE(end.match(cluster.log(0)).captured(1).toInt(), code);
    }

    /// Somebody has taken over the process that listens.
    void aHostileDaemonIsPowerless()
    {
        DaemonCluster cluster(options());
        qputenv("HOSTILE_FOLDER", QFile::encodeName(cluster.folder()));
        QCOMPARE(cluster.startOnFirst(), QString());
        const QString journal = cluster.folder() + u"/state-cm-1/events.jsonl"_s;
        cluster.install(QStringLiteral(CLUSTD_BINARY_DIR "/tests/hostile_daemon"));
        cluster.signalGuard(0, SIGUSR2);
        // It says nothing more, so the program that ran before takes its place, within the lease.
        QTRY_VERIFY_WITH_TIMEOUT(cluster.log(0).contains(u"live upgrade failed"_s), kWait);
        cluster.install();
        QTRY_COMPARE_WITH_TIMEOUT(cluster.activeMaster(1), u"cm-1"_s, kWait);
        QCOMPARE(cluster.runs().size(), size_t(1));
        QCOMPARE(cluster.judge(), QString());
        for (const char *name : {"hostile", "by-order", "by-hand", "state-cm-1/hostile"}) {
            const QString path = cluster.folder() + u'/' + QLatin1StringView(name);
            // Where all is one user's, that one may of course write there.
            QVERIFY2(
                !QFile::exists(path) || (::geteuid() != 0 && path.endsWith(u"by-hand"_s)), name);
        }
        QVERIFY(!QFile::exists(u"/etc/hostile"_s));
        QFile file(journal);
        QVERIFY(file.open(QIODevice::ReadOnly));
        const QByteArray told = file.readAll();
        QVERIFY(told.contains("hostile"));
        QVERIFY(!told.contains("second"));
        if (::geteuid() == 0)
            QVERIFY2(!told.contains("uid 0") && !told.contains(" made") && !told.contains(" opened")
                    && !told.contains(" root"),
                told.mid(told.indexOf("hostile"), 60).constData());
    }
};

QTEST_GUILESS_MAIN(TestDaemonUpgrade)
#include "tst_daemon_upgrade.moc"
