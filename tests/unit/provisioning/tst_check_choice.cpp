// Does `init` choose a check that works on every machine, and leave alone the ports that it harms?

#include "provisioning/check_choice.h"

#include <QTcpServer>
#include <QTcpSocket>
#include <QTest>

using namespace clustd::provisioning;
using namespace Qt::Literals::StringLiterals;

class TestCheckChoice : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void chooses_data()
    {
        QTest::addColumn<QString>("sockets");
        QTest::addColumn<QString>("check");
        QTest::addColumn<QString>("requested");
        const auto row
            = [](const char *name, const char *sockets, const char *check, const char *requested) {
                  QTest::newRow(name) << QString::fromLatin1(sockets) << QString::fromLatin1(check)
                                      << QString::fromLatin1(requested);
              };
        // Ports 80 and 8080 answer HTTP, and port 2222 greets. "c80": connected, "h80": sent HTTP.
        row("web server", "::,80 0.0.0.0,443 0.0.0.0,80", "http://127.0.0.1:80/", "c80 h80");
        row("IPv6 only", "::,8080,v6only", "http://[::1]:8080/", "c8080 h8080");
        row("dual stack", "::,8080", "http://127.0.0.1:8080/", "c8080 h8080");
        row("IPv4 is refused", "::,666", "tcp://[::1]:666", "c666 c666 h666");
        row("mapped loopback", "::ffff:127.0.0.1,8080", "http://127.0.0.1:8080/", "c8080 h8080");
        row("clients first", "127.0.0.1,80 0.0.0.0,8080", "http://127.0.0.1:8080/", "c8080 h8080");
        row("HTTP first", "0.0.0.0,443 0.0.0.0,8080", "http://127.0.0.1:8080/", "c443 c8080 h8080");
        row("no page", "0.0.0.0,81 ::,81", "tcp://127.0.0.1:81", "c81 h81");
        row("Redis", "127.0.0.1,7000,redis-server", "tcp://127.0.0.1:7000", "c7000");
        row("MySQL behind a proxy", "0.0.0.0,3306,haproxy", "", "");
        row("greeting", "0.0.0.0,2222", "", "c2222");
        row("own address", "10.0.0.1,80", "", "");
        row("random port", "0.0.0.0,1045,java,random", "", "");
        row("Squid", "::,3128,squid", "", "");
        row("stunnel", "0.0.0.0,6380,stunnel4", "", "");
        row("no port", "", "", "");
    }

    void chooses()
    {
        QFETCH(QString, sockets);
        QFETCH(QString, check);
        QFETCH(QString, requested);
        QList<ListeningSocket> listeners;
        const QStringList words = sockets.split(u' ', Qt::SkipEmptyParts);
        for (const QString &word : words) {
            const QStringList parts = word.split(u',');
            listeners
                += ListeningSocket{QHostAddress(parts[0]), parts[1].toUShort(), parts.value(2)};
            listeners.last().isIpv6Only = parts.contains(u"v6only");
            listeners.last().isTemporary = parts.contains(u"random");
        }
        QStringList seen;
        const auto connect = [&seen](const QUrl &address) {
            seen += u"c%1"_s.arg(address.port());
            if (address == QUrl(u"tcp://127.0.0.1:666"_s))
                return PortProbes::ConnectResult::Refused;
            return address.port() == 2222 ? PortProbes::ConnectResult::SendsBanner
                                          : PortProbes::ConnectResult::WaitsForRequest;
        };
        const auto passes = [&seen](const QUrl &address) {
            if (address.scheme() == u"tcp")
                return true;
            seen += u"h%1"_s.arg(address.port());
            return address.port() == 80 || address.port() == 8080;
        };
        QCOMPARE(chooseHealthCheck(listeners, true, {connect, passes}).url.toString(), check);
        QCOMPARE(seen.join(u' '), requested);
        QVERIFY(chooseHealthCheck(listeners, false, {connect, passes}).url.scheme() != u"http");
    }

    void aPageMustNotNeedALaterDriver()
    {
        NewCluster cluster;
        cluster.services = {u"nginx"_s, u"app"_s, u"backup.timer"_s};
        QVERIFY(!startsAfterItsDependencies(u"nginx"_s, cluster));
        QVERIFY(startsAfterItsDependencies(u"app"_s, cluster));
        cluster.optionValues[u"compose"_s] = u"/srv/web"_s;
        QVERIFY(!startsAfterItsDependencies(u"app"_s, cluster));
    }

    void findsAndProbesARealPort()
    {
        QTcpServer server;
        QVERIFY(server.listen(QHostAddress(u"127.0.0.7"_s)));
        const QList<ListeningSocket> found
            = listeningSocketsOfProcess(QCoreApplication::applicationPid());
        QCOMPARE(found.size(), 1);
        QCOMPARE(found[0].address, server.serverAddress());
        QCOMPARE(found[0].port, server.serverPort());

        const PortProbes probes = PortProbes::createRealProbes();
        const QUrl address(u"tcp://127.0.0.7:%1"_s.arg(server.serverPort()));
        QCOMPARE(probes.tryConnect(address), PortProbes::ConnectResult::WaitsForRequest);
        QVERIFY(probes.passesHealthCheck(address));
        server.close();
        QCOMPARE(probes.tryConnect(address), PortProbes::ConnectResult::Refused);
        QVERIFY(!probes.passesHealthCheck(address));
    }
};

QTEST_GUILESS_MAIN(TestCheckChoice)
#include "tst_check_choice.moc"
