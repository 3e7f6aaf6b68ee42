// Is a port reported exactly if the service should listen on it at the virtual IP, has no socket
// there, and no rule forwards it? The tests with sockets need root, for a network namespace.

#include "drivers/vip/forwarding_rules.h"
#include "drivers/vip/listening_sockets.h"
#include "drivers/vip/port_watch.h"
#include "support/test_network.h"

#include <QSignalSpy>
#include <QTcpServer>
#include <QTest>
#include <QUdpSocket>

#include <algorithm>

#include <sched.h>

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;
using namespace clustd::drivers;
using clustd::test::kWait;
using clustd::test::outputOf;

class TestPortWatch : public QObject
{
    Q_OBJECT

private:
    static VipSettings withPorts(const QString &ports)
    {
        VipSettings settings;
        settings.addresses = {{u"127.0.0.100/8"_s, u"lo"_s}, {u"fd00::100/64"_s, u"lo"_s}};
        for (const QString &port : ports.split(u' '))
            settings.ports.push_back(parseServicePort(port).value());
        return settings;
    }
    static bool forwardsHttp(const ForwardingRules &rules)
    {
        return std::ranges::any_of(rules, [](const ForwardingRule &rule) {
            return rule.mayForward(QHostAddress(u"10.0.0.100"_s), {80});
        });
    }

    bool m_hasNetwork = false;

private Q_SLOTS:
    void initTestCase()
    {
        m_hasNetwork = ::unshare(CLONE_NEWNET) == 0 && outputOf(u"ip link set lo up"_s)
            && outputOf(u"nft list ruleset"_s);
    }

    void understandsNftRules()
    {
        const auto forwards = [](const char *rule) {
            return forwardsHttp(
                parseNftRuleset(u"table inet t {\n\tchain c {\n\t\t"_s + QLatin1StringView(rule)));
        };
        for (const char *rule : {"tcp dport 80 dnat to 10.1.0.2:8080",
                 "tcp dport { 22, 79-81 } redirect to :8080", "tcp dport @web dnat ip to 10.1.0.2",
                 "ip daddr 10.0.0.100 dnat to 10.1.0.2", "tcp dport != 22 tproxy to :1",
                 "ip daddr . tcp dport { 10.0.0.100 . 80 } dnat to 10.1.0.2",
                 "dnat ip to tcp dport map { 80 : 10.1.0.2 }"})
            QVERIFY2(forwards(rule), rule);
        for (const char *rule :
            {"tcp dport 8080 dnat to 10.1.0.2:80", "udp dport 80 redirect",
                "tcp dport { 22, 443 } redirect", "ip daddr { 10.0.0.1, 10.2.0.0/16 } redirect",
                "ct status dnat accept", "icmp type redirect drop", "drop comment \"no dnat to x\"",
                "type nat hook output priority 0;\n\t\tredirect to :1"})
            QVERIFY2(!forwards(rule), rule);
    }

    void understandsIptablesAndIpvs()
    {
        const auto forwards = [](const char *rule) {
            return forwardsHttp(
                parseIptablesSave(QString::fromLatin1(rule), QAbstractSocket::IPv4Protocol));
        };
        QVERIFY(forwards("-A DOCKER ! -i docker0 -p tcp -m tcp --dport 80 -j DNAT --to 10.1.0.2"));
        QVERIFY(forwards("-A X ! -d 127.0.0.0/8 -p tcp -m multiport --dports 1,70:90 -j REDIRECT"));
        QVERIFY(!forwards("-A DOCKER -d 127.0.0.1/32 -p tcp --dport 80 -j DNAT --to 10.1.0.2"));
        QVERIFY(!forwards("-A DOCKER -p tcp --dport 81 -j DNAT --to 10.1.0.2:80"));
        QVERIFY(!forwards("-A OUTPUT -p tcp -j REDIRECT"));
        QVERIFY(forwardsHttp(parseIpvsTable(u"TCP  0A000064:0050 rr"_s)));
        QVERIFY(!forwardsHttp(parseIpvsTable(u"TCP  0A000065:0050 rr\nTCP  [fd00::1]:0050 rr"_s)));
    }

    void aMappedAddressReceivesIpv4()
    {
        for (const QString &bound : {u"::ffff:10.0.0.100"_s, u"::ffff:0.0.0.0"_s})
            QVERIFY(ListeningSocket{QHostAddress(bound)}.receivesAt(QHostAddress(u"10.0.0.100"_s)));
    }

    void reportsOnlyClosedPorts()
    {
        if (!m_hasNetwork)
            QSKIP("needs root, ip and nft");
        QTcpServer dualStack, v4Only, v6Only, atVip, elsewhere;
        QUdpSocket udp;
        QVERIFY(dualStack.listen(QHostAddress::Any, 1) && v4Only.listen(QHostAddress::AnyIPv4, 2)
            && v6Only.listen(QHostAddress::AnyIPv6, 3)
            && atVip.listen(QHostAddress(u"127.0.0.100"_s), 4)
            && elsewhere.listen(QHostAddress::LocalHost, 5) && udp.bind(QHostAddress::AnyIPv4, 6));
        QVERIFY(outputOf(u"nft \"table ip t { chain c { type nat hook prerouting priority 0; "
                         u"tcp dport 7 dnat to 10.1.0.2:5; }; }\""_s));
        PortWatch watch([] { return true; }, 1ms, nullptr);
        QSignalSpy alarms(&watch, &PortWatch::alarmChanged);
        watch.start(withPorts(u"127.0.0.100:1 2 [fd00::100]:2 3 127.0.0.100:3 4 5 6 6/udp 7"_s));
        QVERIFY(alarms.wait(kWait));
        QCOMPARE(
            alarms[0][0].value<clustd::control::AlarmMessage>().text().section(u", so"_s, 0, 0),
            u"nothing listens on port 2/tcp at fd00::100 (only at 0.0.0.0), nor on port 3/tcp at "
            u"127.0.0.100 (only at ::), nor on port 5/tcp at 127.0.0.100 or fd00::100 (only at "
            u"127.0.0.1), nor on port 6/tcp at 127.0.0.100 or fd00::100"_s);
        QVERIFY(!atVip.hasPendingConnections());
        watch.stop();
        QCOMPARE(alarms.last()[0].value<clustd::control::AlarmMessage>().text(), QString());
    }

    void waitsForTheServiceAndClearsTheAlarm()
    {
        if (!m_hasNetwork)
            QSKIP("needs root, ip and nft");
        int scans = 0;
        PortWatch watch([&scans] { return ++scans > 3; }, 1ms, nullptr);
        QSignalSpy alarms(&watch, &PortWatch::alarmChanged);
        watch.start(withPorts(u"80"_s));
        QVERIFY(watch.isWaiting());
        QVERIFY(alarms.wait(kWait));
        QCOMPARE(scans, 5);

        QTcpServer server;
        QVERIFY(server.listen(QHostAddress::Any, 80));
        QVERIFY(alarms.wait(kWait));
        QCOMPARE(alarms.last()[0].value<clustd::control::AlarmMessage>().text(), QString());
        QVERIFY(!watch.isWaiting());
    }
};

QTEST_GUILESS_MAIN(TestPortWatch)
#include "tst_port_watch.moc"
