// Does an address of `type: vip` go with the role, so that others on the link find it at once, and
// does `status` say when another machine has it too? In network namespaces; needs root, ip and nft.

#include "support/daemon_cluster.h"
#include "support/test_network.h"

#include <QTest>

using namespace Qt::Literals::StringLiterals;
using clustd::test::DaemonCluster;
using clustd::test::kWait;
using clustd::test::outputOf;
using clustd::test::TestNetwork;
using Fault = DaemonCluster::Fault;

namespace {

const QString kFloating4 = u"10.99.1.100"_s;
const QString kFloating6 = u"fd00:99::100"_s;

QString vipDrivers(int)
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

    void aFollowerDoesNotKeepIt()
    {
        DaemonCluster cluster(options());
        QCOMPARE(cluster.startOnFirst(), QString());
        QVERIFY(m_network->ip(2, u"addr add %1/24 dev eth0"_s.arg(kFloating4)));
        QTRY_VERIFY_WITH_TIMEOUT(!m_network->hasAddress(2, kFloating4), kWait);
        QVERIFY(m_network->hasAddress(0, kFloating4));
        QCOMPARE(cluster.activeMaster(1), u"cm-1"_s);
    }

private:
    [[nodiscard]] DaemonCluster::Options options() const
    {
        DaemonCluster::Options options = m_network->options();
        options.drivers = vipDrivers;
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
