// Does an address of `type: vip` go with the role, so that others on the link find it at once, and
// does `status` say when another machine has it too? In network namespaces; needs root, ip and nft.

#include "support/daemon_cluster.h"
#include "support/test_network.h"

#include <QDir>
#include <QScopeGuard>
#include <QTest>

#include <algorithm>

using namespace Qt::Literals::StringLiterals;
using clustd::test::DaemonCluster;
using clustd::test::kWait;
using clustd::test::outputOf;
using clustd::test::TestNetwork;
using Fault = DaemonCluster::Fault;

namespace {

const QString kFloating4 = u"10.99.1.100"_s;
const QString kFloating6 = u"fd00:99::100"_s;

QString vipDriver(int)
{
    return u"drivers:\n  - name: address\n    type: vip\n"
           "    address: [%1/24, '%2/64']\n    interface: eth0\n"_s.arg(kFloating4, kFloating6);
}

} // namespace

class TestDaemonVip : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void initTestCase()
    {
        if (const QString why = TestNetwork::make(m_network); !why.isEmpty())
            QSKIP(qPrintable(why));
        for (int i = 0; i < 3; ++i)
            QVERIFY(m_network->ip(i, u"addr add fd00:99::%1/64 dev eth0 nodad"_s.arg(i + 1)));
    }
    void cleanupTestCase() { m_network.reset(); }

    void goesWithTheRole_data()
    {
        QTest::addColumn<Fault>("fault");
        QTest::newRow("SIGKILL of the daemon: the guard") << Fault::KillDaemon;
        QTest::newRow("SIGTERM: the driver itself") << Fault::EndDaemon;
        QTest::newRow("guard and daemon killed: the fencer") << Fault::KillAllButFencer;
    }

    void goesWithTheRole()
    {
        QFETCH(Fault, fault);
        DaemonCluster cluster(options());
        QCOMPARE(cluster.startOnFirst(), QString());
        QVERIFY(isFoundAtFirst());

        cluster.strike(0, fault);
        const int next = cluster.waitForSuccessor(0);
        QVERIFY(next > 0);
        // The follower has not asked who has the addresses now: the master announces it.
        for (const QString &address : {kFloating4, kFloating6})
            QTRY_COMPARE_WITH_TIMEOUT(
                m_network->neighbour(3 - next, address), m_network->mac(next), kWait);
        QTRY_VERIFY_WITH_TIMEOUT(
            !m_network->hasAddress(0, kFloating4) && !m_network->hasAddress(0, kFloating6), kWait);
        QVERIFY(m_network->hasAddress(next, kFloating4) && m_network->hasAddress(next, kFloating6));
    }

    void anotherMachineWithItIsAnAlarm()
    {
        DaemonCluster cluster(options());
        QCOMPARE(cluster.startOnFirst(), QString());
        QVERIFY(isFoundAtFirst());
        const QString code = u"address-conflict"_s;
        QVERIFY(!cluster.alarms(0).contains(code));
        QVERIFY(outside(u"ip addr add %1/24 dev br0"_s.arg(kFloating4)));
        // It asks for somebody from there, which all of the link hear.
        QVERIFY(outside(u"ip route add 10.99.1.77/32 dev br0 src "_s + kFloating4));
        QVERIFY(outside(u"bash -c \"echo >/dev/udp/10.99.1.77/9\""_s));
        QTRY_VERIFY_WITH_TIMEOUT(cluster.alarms(1).contains(code), kWait);
        QTRY_VERIFY_WITH_TIMEOUT(cluster.alarms(0).contains(code), kWait);
        QCOMPARE(cluster.activeMaster(1), u"cm-1"_s);
        QVERIFY(outside(u"ip addr del %1/24 dev br0"_s.arg(kFloating4)));
        QTRY_VERIFY_WITH_TIMEOUT(!cluster.alarms(1).contains(code), kWait);
    }

    void theGuardKnowsTheAddressesOfAReload()
    {
        DaemonCluster cluster(options());
        QCOMPARE(cluster.startOnFirst(), QString());
        const QString added = u"10.99.1.101"_s;
        cluster.replaceInConfig(0, kFloating4, added);
        const clustd::test::CommandResult reload = cluster.command(0, {u"reload"_s});
        QVERIFY2(reload.out.contains("without a restart"), reload.out + reload.err);
        QTRY_VERIFY_WITH_TIMEOUT(m_network->hasAddress(0, added), kWait);
        QVERIFY(!m_network->hasAddress(0, kFloating4) && m_network->hasAddress(0, kFloating6));

        cluster.replaceInConfig(
            0, u"interface: eth0"_s, u"interface: eth0\n    track_interface: eth7"_s);
        const clustd::test::CommandResult refused = cluster.command(0, {u"reload"_s});
        QVERIFY2(refused.err.contains("there is no interface eth7"), refused.out + refused.err);

        cluster.strike(0, Fault::KillAllButFencer);
        QTRY_VERIFY_WITH_TIMEOUT(
            !m_network->hasAddress(0, added) && !m_network->hasAddress(0, kFloating6), kWait);
    }

    void doctorWarnsOfAnotherInterfaceThanThatOfTheHeartbeats()
    {
        DaemonCluster cluster(options());
        const auto doctor = [&cluster] { return cluster.command(0, {u"doctor"_s}).out; };
        QVERIFY(!doctor().contains("heartbeats use"));
        QVERIFY(m_network->ip(0, u"link add name vip0 type veth peer name vip1"_s));
        cluster.replaceInConfig(0, u"interface: eth0"_s, u"interface: vip0"_s);
        const QByteArray said = doctor();
        QVERIFY(m_network->ip(0, u"link del vip0"_s));
        QVERIFY2(said.contains("heartbeats use eth0 and the virtual IP uses vip0")
                && said.contains("track_interface") && said.contains("address-unreachable"),
            said);
    }

    void aNetworkThatPinsTheAddressIsAnAlarm()
    {
        DaemonCluster cluster(options());
        QCOMPARE(cluster.startOnFirst(), QString());
        const QStringList drill{u"drill"_s, u"--to"_s, u"cm-2"_s, u"--json"_s};
        QTRY_COMPARE_WITH_TIMEOUT(cluster.status(0)[u"can_lose"].toInt(), 1, kWait);
        const QJsonObject passed = cluster.command(0, drill, 4 * kWait).json();
        QVERIFY2(passed[u"ok"].toBool(), qPrintable(passed[u"error"].toString()));
        QVERIFY(passed[u"moves"][0][u"downtime_ms"].isDouble());
        QVERIFY(passed[u"moves"][1][u"downtime_ms"].isDouble());

        // As at a provider, only the first machine may claim the address or send from it.
        const auto unpin
            = qScopeGuard([this] { QVERIFY(outside(u"nft delete table bridge pin"_s)); });
        QVERIFY(outside(u"nft \"table bridge pin { chain f { type filter hook forward priority 0; "
                        u"iifname != p0 arp saddr ip %1 drop; iifname != p0 ip saddr %1 drop; }; "
                        u"}\""_s.arg(kFloating4)));
        QTRY_COMPARE_WITH_TIMEOUT(cluster.status(0)[u"can_lose"].toInt(), 1, kWait);
        const QJsonObject failed = cluster.command(0, drill, 4 * kWait).json();
        QVERIFY(failed[u"error"].toString().contains(u"filters ARP"));
        QCOMPARE(cluster.activeMaster(0), u"cm-1"_s);

        const QString code = u"address-unreachable"_s;
        QCOMPARE(cluster.command(0, {u"switchover"_s, u"--to"_s, u"cm-3"_s}).code, 0);
        for (int i = 0; i < 3; ++i)
            QTRY_VERIFY_WITH_TIMEOUT(cluster.alarms(i).contains(code), kWait);
        QVERIFY(cluster.command(2, {u"status"_s}).out.startsWith("DEGRADED"));
        QVERIFY(outside(u"nft flush chain bridge pin f"_s));
        QTRY_VERIFY_WITH_TIMEOUT(!cluster.alarms(2).contains(code), kWait);
    }

    void aClosedPortFailsTheDrill()
    {
        DaemonCluster::Options withPort = options();
        withPort.drivers = [](int i) { return vipDriver(i) + u"    ports: 80\n"_s; };
        // Only the first machine serves the port, and it does so without a socket.
        const QString nft = u"ip netns exec %1 nft "_s.arg(m_network->name(0));
        const auto undo = qScopeGuard([&] { QVERIFY(outputOf(nft + u"delete table ip web"_s)); });
        QVERIFY(outputOf(nft
            + u"\"table ip web { chain c { type nat hook prerouting priority 0; "
              u"tcp dport 80 dnat to 10.99.1.99; }; }\""_s));
        DaemonCluster cluster(withPort);
        QCOMPARE(cluster.startOnFirst(), QString());
        QTRY_COMPARE_WITH_TIMEOUT(cluster.status(0)[u"can_lose"].toInt(), 1, kWait);
        const auto drill = cluster.command(0, {u"drill"_s, u"--to"_s, u"cm-2"_s}, 4 * kWait);
        QVERIFY2(drill.out.contains("FAILED: cm-2") && drill.out.contains("listens on port 80/tcp"),
            drill.out + drill.err);
        QCOMPARE(drill.code, 1);
        QCOMPARE(cluster.activeMaster(0), u"cm-1"_s);
        QTRY_VERIFY_WITH_TIMEOUT(!cluster.alarms(0).contains(u"port-not-listening"_s), kWait);
    }

    void aFirewallOnOneMasterFailsTheDrill()
    {
        DaemonCluster::Options serving = options();
        serving.drivers = [](int i) {
            return vipDriver(i)
                + u"    ports: 80\n  - {name: web, type: exec, run_on: all, check: "
                  u"'tcp://127.0.0.1:80',\n"
                  u"     run: 'python3 -m http.server -b :: -d FOLDER 80'}\n"_s;
        };
        DaemonCluster cluster(serving);
        QCOMPARE(cluster.startOnFirst(), QString());
        const auto heal = qScopeGuard([this] { QVERIFY(m_network->heal()); });
        const auto block = [this](int i, const QString &family) {
            return outputOf(
                u"ip netns exec %1 nft add rule inet cut input iif eth0 meta nfproto %2 tcp dport 80 drop"_s
                    .arg(m_network->name(i), family));
        };
        const QStringList drill{u"drill"_s, u"--to"_s, u"cm-2"_s};
        QVERIFY(block(0, u"ipv6"_s) && block(1, u"ipv6"_s));
        QTRY_COMPARE_WITH_TIMEOUT(cluster.status(0)[u"can_lose"].toInt(), 1, kWait);
        const auto noted = cluster.command(0, drill, 4 * kWait);
        QVERIFY2(noted.code == 0
                && noted.out.contains("note: cm-3 could not connect to [fd00:99::100]:80 under"),
            noted.out + noted.err);

        QVERIFY(block(1, u"ipv4"_s));
        QTRY_COMPARE_WITH_TIMEOUT(cluster.status(0)[u"can_lose"].toInt(), 1, kWait);
        const auto failed = cluster.command(1, drill, 4 * kWait);
        QVERIFY2(failed.code == 1
                && failed.out.contains(
                    "cm-3 cannot connect to 10.99.1.100:80 while cm-2 is master"),
            failed.out + failed.err);
        QCOMPARE(cluster.activeMaster(0), u"cm-1"_s);
    }

    void aServiceThatFailsItsCheckEverywhereGetsTheAddress()
    {
        DaemonCluster::Options failing = options();
        failing.drivers = [](int i) {
            return vipDriver(i).replace(u"drivers:\n"_s,
                u"drivers:\n  - {name: proxy, type: exec, run: sleep 1000, timeouts: {start: "
                u"500ms},\n"
                u"     check: 'test -d FOLDER/backend'}\n"_s);
        };
        DaemonCluster cluster(failing);
        cluster.startAll();
        const auto holders = [this] {
            return std::ranges::count_if(
                QList{0, 1, 2}, [this](int i) { return m_network->hasAddress(i, kFloating4); });
        };
        QTRY_VERIFY_WITH_TIMEOUT(
            holders() == 1 && cluster.alarms(0).contains(u"service-unhealthy"_s), kWait);
        QVERIFY(QDir(cluster.folder()).mkdir(u"backend"_s));
        QTRY_VERIFY_WITH_TIMEOUT(!cluster.activeMaster(0).isEmpty() && holders() == 1, kWait);
    }

    void aMachineWithoutARouteDoesNotProbe()
    {
        DaemonCluster::Options unrouted = options();
        unrouted.drivers = [](int i) { return vipDriver(i).replace(kFloating4, u"192.0.2.100"_s); };
        DaemonCluster cluster(unrouted);
        QCOMPARE(cluster.startOnFirst(), QString());
        QTRY_COMPARE_WITH_TIMEOUT(cluster.status(0)[u"can_lose"].toInt(), 1, kWait);
        const auto drill = cluster.command(0, {u"drill"_s}, 4 * kWait);
        QVERIFY2(drill.code == 0, drill.out + drill.err);
    }

    void linksDoNotLeaveFromTheVirtualIp()
    {
        // The longer prefix makes the virtual IP the kernel's choice of source.
        DaemonCluster::Options narrow = options();
        narrow.drivers = [](int i) { return vipDriver(i).replace(u"/24"_s, u"/25"_s); };
        DaemonCluster cluster(narrow);
        QCOMPARE(cluster.startOnFirst(), QString());
        const QString onThird = u"ip netns exec %1 "_s.arg(m_network->name(2));
        const auto heal = qScopeGuard([this] { QVERIFY(m_network->heal()); });
        // The third machine loses its link to the master, and only the master can dial.
        QVERIFY(outputOf(onThird + u"nft add rule inet cut output tcp flags == syn drop"_s));
        QVERIFY(outputOf(onThird + u"ss -Kt dst 10.99.1.1"_s));
        QTRY_VERIFY_WITH_TIMEOUT(
            !outputOf(onThird + u"ss -Htn state established dst 10.99.1.1"_s).value().isEmpty(),
            kWait);
    }

private:
    [[nodiscard]] DaemonCluster::Options options() const
    {
        DaemonCluster::Options options = m_network->options();
        options.drivers = vipDriver;
        return options;
    }
    /// Runs @p command on a machine that is not of the cluster.
    [[nodiscard]] bool outside(const QString &command) const
    {
        return outputOf(m_network->outside().join(u' ') + u' ' + command).has_value();
    }
    /// Machines 1 and 2 learn that machine 0 has the addresses.
    [[nodiscard]] bool isFoundAtFirst() const
    {
        for (const int i : {1, 2}) {
            for (const QString &address : {kFloating4, kFloating6}) {
                const auto isKnown
                    = [&] { return m_network->neighbour(i, address) == m_network->mac(0); };
                if (!m_network->speak(i, address) || !QTest::qWaitFor(isKnown, kWait))
                    return false;
            }
        }
        return true;
    }

    std::unique_ptr<TestNetwork> m_network;
};

QTEST_GUILESS_MAIN(TestDaemonVip)
#include "tst_daemon_vip.moc"
