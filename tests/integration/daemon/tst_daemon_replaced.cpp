// A daemon dies or hangs: does another one go on in its place, without the services' noticing?

#include "support/daemon_cluster.h"
#include "support/free_ports.h"

#include <QTcpServer>
#include <QTcpSocket>
#include <QTest>

#include <signal.h>

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;
using clustd::test::DaemonCluster;
using clustd::test::kWait;

class TestDaemonReplaced : public QObject
{
    Q_OBJECT

    /// Empty when another daemon is at work on machine @p i and cm-1 is still master for all.
    static QString strike(DaemonCluster &cluster, int i, int signal)
    {
        const qint64 before = cluster.daemonPid(i);
        if (before == 0)
            return u"there is no daemon"_s;
        ::kill(pid_t(before), signal);
        const auto isReplaced = [&] {
            const qint64 pid = cluster.daemonPid(i);
            return pid > 0 && pid != before;
        };
        if (!QTest::qWaitFor(isReplaced, kWait))
            return u"no other daemon has come"_s;
        for (int each = 0; each < 3; ++each) {
            if (!QTest::qWaitFor([&] { return cluster.activeMaster(each) == u"cm-1"; }, kWait))
                return u"%1 has another master: %2"_s.arg(
                    cluster.id(each), cluster.activeMaster(each));
        }
        // What it had begun is done, so another one could go on again.
        if (!QTest::qWaitFor([&] { return cluster.status(0)[u"can_lose"_s].toInt() == 1; }, kWait))
            return u"not all machines are heard again"_s;
        return {};
    }

private Q_SLOTS:
    void theServiceRunsOn_data()
    {
        QTest::addColumn<int>("machine");
        QTest::addColumn<int>("signal");
        QTest::newRow("the master's daemon is killed") << 0 << SIGKILL;
        QTest::newRow("the master's daemon hangs") << 0 << SIGSTOP;
        QTest::newRow("a follower's daemon crashes") << 1 << SIGSEGV;
    }

    void theServiceRunsOn()
    {
        QFETCH(int, machine);
        QFETCH(int, signal);
        DaemonCluster cluster({.failoverWithin = u"10s"_s});
        QCOMPARE(cluster.startOnFirst(), QString());
        const QJsonValue term = cluster.status(0)[u"term"_s];
        QCOMPARE(strike(cluster, machine, signal), QString());
        QCOMPARE(strike(cluster, machine, signal), QString());
        QCOMPARE(cluster.runs().size(), size_t(1));
        QCOMPARE(cluster.status(2)[u"term"_s], term);
        // It can do all that a daemon can.
        QCOMPARE(cluster.command(0, {u"switchover"_s, u"--to"_s, u"cm-3"_s}, 2 * kWait).code, 0);
        QCOMPARE(cluster.waitForMaster(), 2);
        QTRY_COMPARE_WITH_TIMEOUT(cluster.runs().size(), size_t(2), kWait);
        QCOMPARE(cluster.judge(), QString());
    }

    /// To a load balancer a refused connection is a dead machine.
    void healthChecksWaitForTheNextDaemon()
    {
        const quint16 port = clustd::test::freePort();
        DaemonCluster cluster({.failoverWithin = u"10s"_s});
        cluster.replaceInConfig(
            0, u"drivers:"_s, u"http: {bind: '127.0.0.1:%1'}\ndrivers:"_s.arg(port));
        QCOMPARE(cluster.startOnFirst(), QString());
        const auto askedAfter = [&](int signal) {
            ::kill(pid_t(cluster.daemonPid(0)), signal);
            QTcpSocket check;
            check.connectToHost(QHostAddress::LocalHost, port);
            check.write("GET /master HTTP/1.1\r\nHost: x\r\n\r\n");
            (void)check.waitForReadyRead(kWait);
            return check.readAll().left(12);
        };
        QCOMPARE(askedAfter(0), QByteArray("HTTP/1.1 200"));
        QCOMPARE(askedAfter(SIGKILL), QByteArray("HTTP/1.1 200"));
        // What is not in the file any more is let go, by both.
        cluster.replaceInConfig(0, u"http: {bind: '127.0.0.1:%1'}"_s.arg(port), u"http: {}"_s);
        QCOMPARE(cluster.command(0, {u"reload"_s}).code, 0);
        QTcpServer finder;
        const auto isFree
            = [&] { return finder.isListening() || finder.listen(QHostAddress::LocalHost, port); };
        QVERIFY(QTest::qWaitFor(isFree, kWait));
    }

    /// A fault that kills every daemon must not be gone on from for ever.
    void theThirdDeathMovesTheService()
    {
        DaemonCluster cluster({.failoverWithin = u"10s"_s});
        QCOMPARE(cluster.startOnFirst(), QString());
        QCOMPARE(strike(cluster, 0, SIGKILL), QString());
        QCOMPARE(strike(cluster, 0, SIGKILL), QString());
        ::kill(pid_t(cluster.daemonPid(0)), SIGKILL);
        const int next = cluster.waitForSuccessor(0);
        QVERIFY(next > 0);
        QTRY_COMPARE_WITH_TIMEOUT(cluster.runs().size(), size_t(2), kWait);
        QTRY_COMPARE_WITH_TIMEOUT(cluster.activeMaster(0), cluster.id(next), kWait);
        QCOMPARE(cluster.judge(), QString());
    }
};

QTEST_GUILESS_MAIN(TestDaemonReplaced)
#include "tst_daemon_replaced.moc"
