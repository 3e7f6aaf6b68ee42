// Do checks of services that clustd does not manage decide the master, "can lose" and OK? (R8, R9)

#include "support/daemon_cluster.h"

#include <QFile>
#include <QTcpServer>
#include <QTcpSocket>
#include <QTest>

#include <csignal>

using namespace Qt::Literals::StringLiterals;
using clustd::test::CommandResult;
using clustd::test::DaemonCluster;
using clustd::test::kWait;

class TestDaemonChecks : public QObject
{
    Q_OBJECT

private:
    /// Creates a cluster with one driver, whose check fails on machines marked by setBroken().
    void create(const QString &keys)
    {
        DaemonCluster::Options options;
        options.drivers = [keys](int) {
            return u"drivers:\n  - {name: engine, check_interval: 200ms, %1,\n"
                   u"     check: '! cat FOLDER/broken-$CLUSTD_NODE'}\n"_s.arg(keys);
        };
        m_cluster = std::make_unique<DaemonCluster>(options);
    }
    void setBroken(int i, bool isBroken) const
    {
        QFile flag(m_cluster->folder() + u"/broken-"_s + m_cluster->id(i));
        QVERIFY(isBroken ? flag.open(QIODevice::WriteOnly) && flag.write("7 files to heal\n") > 0
                         : flag.remove());
    }
    [[nodiscard]] CommandResult run(int i, const QString &line) const
    {
        return m_cluster->command(i, line.split(u' '));
    }
    [[nodiscard]] bool says(int i, const QString &line, int code, const char *text) const
    {
        const CommandResult result = run(i, line);
        return result.code == code && (result.out.contains(text) || result.err.contains(text));
    }
    [[nodiscard]] bool isOk(int i) const { return says(i, u"status"_s, 0, "OK: "); }

    std::unique_ptr<DaemonCluster> m_cluster;

private Q_SLOTS:
    void cleanup() { m_cluster.reset(); }

    void theMasterFollowsTheCheck()
    {
        create(u"type: check"_s);
        QCOMPARE(m_cluster->startOnFirst(), QString());
        QTRY_VERIFY_WITH_TIMEOUT(isOk(0), kWait);
        QVERIFY(says(0, u"check"_s, 0, "the service is suspended"));
        const QJsonValue term = m_cluster->status(0).value(u"term"_s);
        for (const int i : {2, 1, 0})
            setBroken(i, true);
        QTRY_COMPARE_WITH_TIMEOUT(m_cluster->alarms(0).count(u"check-failed"_s), 3, kWait);
        QVERIFY(says(0, u"status"_s, 6, "NOT SERVED: cm-1 is master"));
        QVERIFY(says(0, u"switchover --to cm-2"_s, 1, "cm-2 does not pass the check engine"));
        QCOMPARE(m_cluster->status(0).value(u"term"_s), term);

        setBroken(2, false);
        QTRY_COMPARE_WITH_TIMEOUT(m_cluster->activeMaster(2), u"cm-3"_s, kWait);
        QTRY_VERIFY_WITH_TIMEOUT(says(2, u"whatif cm-3"_s, 6, "would be master"), kWait);
        QVERIFY(says(2, u"whatif cm-3"_s, 6, "cm-2 does not pass the check engine"));
        m_cluster->cutPower(2);
        QVERIFY(m_cluster->waitForSuccessor(2) >= 0);
    }

    void lostRedundancyHoldsPlannedWork()
    {
        create(u"type: check, redundancy: true, on_failure: ignore"_s);
        QCOMPARE(m_cluster->startOnFirst(), QString());
        QTRY_VERIFY_WITH_TIMEOUT(isOk(0), kWait);
        setBroken(1, true);
        for (int i = 0; i < 3; ++i) {
            QTRY_VERIFY_WITH_TIMEOUT(says(i, u"status"_s, 0, "7 files to heal"), kWait);
            QCOMPARE(m_cluster->status(i).value(u"can_lose"_s), 0);
            for (const QString &line : {u"maintenance on"_s, u"leave --yes"_s, u"drill"_s})
                QVERIFY2(says(i, line, 1, "--ignore-redundancy"), qPrintable(line));
        }
        QVERIFY(says(1, u"events"_s, 0, "7 files to heal"));
        QVERIFY(says(0, u"whatif cm-3"_s, 8, "engine fails on cm-2"));
        QCOMPARE(run(0, u"maintenance on cm-3 --ignore-redundancy"_s).code, 0);
        QCOMPARE(run(0, u"maintenance off cm-3"_s).code, 0);
        QVERIFY(says(0, u"drill --to cm-2 --ignore-redundancy"_s, 0, "passed"));

        m_cluster->replaceInConfig(1, u"broken-"_s, u"corrected-"_s);
        QCOMPARE(run(1, u"reload"_s).code, 0);
        QTRY_VERIFY_WITH_TIMEOUT(isOk(0), kWait);
        m_cluster->cutPower(2);
        QTRY_VERIFY_WITH_TIMEOUT(
            says(0, u"status --json"_s, 0, "engine has not passed on cm-3"), kWait);
    }

    void onlyACheckThatHasPassedNeedsARepair()
    {
        create(u"type: check, redundancy: true"_s);
        for (int i = 0; i < 3; ++i)
            setBroken(i, true);
        m_cluster->startAll();
        QTRY_COMPARE_WITH_TIMEOUT(m_cluster->alarms(0).count(u"redundancy-lost"_s), 3, kWait);
        QTRY_VERIFY_WITH_TIMEOUT(says(0, u"status"_s, 6, "engine has never passed on"), kWait);
        QVERIFY(!run(0, u"status --json"_s).out.toLower().contains("repair"));

        setBroken(0, false);
        setBroken(1, false);
        QTRY_VERIFY_WITH_TIMEOUT(
            says(0, u"status --exit-code"_s, 8, "engine has never passed on cm-3"), kWait);
        QVERIFY(!run(0, u"status --json"_s).out.toLower().contains("repair"));

        setBroken(2, false);
        QTRY_VERIFY_WITH_TIMEOUT(isOk(0), kWait);
        QCOMPARE(run(2, u"stop"_s).code, 0);
        setBroken(2, true);
        m_cluster->start(2);
        QTRY_VERIFY_WITH_TIMEOUT(says(0, u"status"_s, 0, "Repair the service on cm-3"), kWait);
    }

    void oneFailedRunKeepsAHostFromStopping()
    {
        create(u"type: check, redundancy: true, retries: 1000"_s);
        QCOMPARE(m_cluster->startOnFirst(), QString());
        QTRY_VERIFY_WITH_TIMEOUT(says(1, u"host may-stop"_s, 0, "may stop"), kWait);
        setBroken(2, true);
        QTRY_VERIFY_WITH_TIMEOUT(says(1, u"host may-stop"_s, 6, "just failed on cm-3"), kWait);
        QVERIFY(isOk(0));
    }

    void aNewDaemonKnowsTheLastResult()
    {
        create(u"type: check"_s);
        m_cluster->replaceInConfig(0, u"200ms"_s, u"1h"_s);
        QCOMPARE(m_cluster->startOnFirst(), QString());
        QTRY_VERIFY_WITH_TIMEOUT(isOk(0), kWait);
        QCOMPARE(::kill(pid_t(m_cluster->daemonPid(0)), SIGKILL), 0);
        QTRY_VERIFY_WITH_TIMEOUT(says(0, u"events"_s, 0, "daemon-replaced") && isOk(0), kWait);
    }

    void aRejectedRequestIsNoPass()
    {
        QTcpServer server;
        QVERIFY(server.listen(QHostAddress::LocalHost));
        int requests = 0;
        connect(&server, &QTcpServer::newConnection, &server, [&server, &requests] {
            server.nextPendingConnection()->write("HTTP/1.0 404 Not Found\r\n\r\n");
            ++requests;
        });
        m_cluster = std::make_unique<DaemonCluster>(DaemonCluster::Options{
            .machines = 1, .drivers = [port = server.serverPort()](int) {
                return u"drivers: [{name: a, type: check, redundancy: true, check: 'http://127.0.0.1:%1/'}]\n"_s
                    .arg(port);
            }});
        m_cluster->start(0);
        // R7 would have tolerated the status of another driver type by then.
        QTRY_VERIFY_WITH_TIMEOUT(requests > 9 && says(0, u"status"_s, 6, "404"), kWait);
        QVERIFY(m_cluster->alarms(0).contains(u"redundancy-lost"_s));
    }

    void okWaitsForDriversThatRunEverywhere()
    {
        create(u"type: exec, run_on: all, start: 'true', stop: 'true', retries: 1000"_s);
        for (int i = 0; i < 3; ++i)
            setBroken(i, true);
        m_cluster->startAll();
        QTRY_VERIFY_WITH_TIMEOUT(says(0, u"status --exit-code"_s, 8, "engine is not ready"), kWait);
        QCOMPARE(m_cluster->status(0).value(u"can_lose"_s), 0);
        for (int i = 0; i < 3; ++i)
            setBroken(i, false);
        QTRY_VERIFY_WITH_TIMEOUT(isOk(0), kWait);
    }

    void keysOfManagedServicesAreRefused()
    {
        create(u"type: check, run_on: master, restarts: 0"_s);
        QVERIFY(says(0, u"check"_s, 3, "restarts: does not apply"));
        QVERIFY(says(0, u"check"_s, 3, "run_on: must be 'all'"));
    }
};

QTEST_GUILESS_MAIN(TestDaemonChecks)
#include "tst_daemon_checks.moc"
