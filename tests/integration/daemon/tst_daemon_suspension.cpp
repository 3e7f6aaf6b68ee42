// Is the service frozen when the network fails, and does it resume only if no other machine has
// served meanwhile? In network namespaces; needs root, ip, nft and cgroup v2.

#include "support/daemon_cluster.h"
#include "support/test_network.h"

#include <QFile>
#include <QTest>

#include <csignal>

using namespace Qt::Literals::StringLiterals;
using clustd::test::DaemonCluster;
using clustd::test::kWait;
using clustd::test::TestNetwork;

class TestDaemonSuspension : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void initTestCase()
    {
        if (const QString why = TestNetwork::make(m_network); !why.isEmpty())
            QSKIP(qPrintable(why));
        if (cgroupRoot().isEmpty())
            QSKIP("cgroup v2 is not mounted");
    }
    void cleanupTestCase() { m_network.reset(); }

    void init()
    {
        DaemonCluster::Options options = m_network->options();
        // `ip netns exec` would hide /sys/fs/cgroup.
        options.enter = [this](int i) {
            return QStringList{u"nsenter"_s, u"--net=/run/netns/"_s + m_network->name(i)};
        };
        options.drivers = [](int i) {
            return u"drivers:\n  - {name: stamp, type: exec, suspend: true, run: ['%1', "
                   "'FOLDER/stamps-cm-%2']}\n  - {name: address, type: vip, address: %3/24, "
                   "interface: eth0}\n"_s.arg(
                       DaemonCluster::stampService(), QString::number(i + 1), floating());
        };
        m_cluster = std::make_unique<DaemonCluster>(options);
        QCOMPARE(m_cluster->startOnFirst(), QString());
        QTRY_VERIFY_WITH_TIMEOUT(m_cluster->runs().size() == 1 && hasAddress(), kWait);
        m_service = m_cluster->runs().front().pid;
    }
    void cleanup()
    {
        QVERIFY(m_network->heal());
        QCOMPARE(m_cluster->judge(), QString());
        m_cluster.reset();
    }

    void resumesTheSameProcessAfterAnOutage()
    {
        QVERIFY(failNetwork());
        QTRY_VERIFY_WITH_TIMEOUT(isSuspended(), kWait);
        const qint64 lastStamp = m_cluster->runs().front().lastNs;
        QVERIFY(m_cluster->command(0, {u"is-master"_s}).code != 0);
        QVERIFY(m_cluster->command(0, {u"status"_s}).out.contains("has suspended the service"));
        // By now the promises of the followers have run out too.
        for (const int follower : {1, 2})
            QTRY_VERIFY_WITH_TIMEOUT(m_cluster->status(follower)[u"master"_s].isNull(), kWait);
        QCOMPARE(m_cluster->runs().front().lastNs, lastStamp);

        QVERIFY(m_network->heal());
        QCOMPARE(m_cluster->waitForMaster(), 0);
        QTRY_VERIFY_WITH_TIMEOUT(
            m_cluster->runs().back().lastNs > lastStamp && hasAddress(), kWait);
        QCOMPARE(m_cluster->runs().size(), size_t(1));
        const QByteArray events = m_cluster->command(0, {u"events"_s, u"--json"_s}).out;
        QVERIFY2(
            events.contains(R"("event":"service-suspended")") && events.contains("service-resumed"),
            events);
    }

    void killsItOnceAnotherMachineHasServed()
    {
        QVERIFY(cut(0, 1) && cut(0, 2));
        const int next = m_cluster->waitForSuccessor(0);
        QVERIFY(next > 0 && isSuspended());
        QVERIFY(m_network->heal());
        QTRY_VERIFY_WITH_TIMEOUT(isServiceGone(), kWait);
        QCOMPARE(m_cluster->waitForMaster(), next);
        QVERIFY(!m_cluster->alarms(0).contains(u"two-masters"_s) && !hasAddress());
    }

    void killsItWhenSomethingInterferes_data()
    {
        QTest::addColumn<QString>("victim");
        for (const char *victim : {"guard", "runner", "daemon", "freezer"})
            QTest::newRow(victim) << QString::fromLatin1(victim);
    }

    void killsItWhenSomethingInterferes()
    {
        QFETCH(QString, victim);
        QVERIFY(failNetwork());
        QTRY_VERIFY_WITH_TIMEOUT(isSuspended(), kWait);
        if (victim == u"guard") {
            m_cluster->signalGuard(0, SIGKILL);
        } else if (victim == u"runner") {
            m_cluster->signalChild(0, SIGKILL);
        } else if (victim == u"daemon") {
            QCOMPARE(kill(pid_t(m_cluster->daemonPid(0)), SIGKILL), 0);
        } else {
            QFile freezer(cgroupFile(u"cgroup.freeze"_s));
            QVERIFY(freezer.open(QIODevice::WriteOnly | QIODevice::Unbuffered));
            QCOMPARE(freezer.write("0"), 1);
        }
        QTRY_VERIFY_WITH_TIMEOUT(isServiceGone(), kWait / 3); // Well before the suspension's limit.
        QVERIFY(m_network->heal());
        QTRY_COMPARE_WITH_TIMEOUT(m_cluster->runs().size(), size_t(2), kWait);
    }

private:
    static QString floating() { return u"10.99.1.100"_s; }

    static QString cgroupRoot()
    {
        for (const QString &root : {u"/sys/fs/cgroup"_s, u"/sys/fs/cgroup/unified"_s}) {
            if (QFile::exists(root + u"/cgroup.controllers"_s))
                return root;
        }
        return {};
    }

    static QString contentOf(const QString &path)
    {
        QFile file(path);
        return file.open(QIODevice::ReadOnly) ? QString::fromUtf8(file.readAll()) : QString();
    }

    [[nodiscard]] QString cgroupFile(const QString &name) const
    {
        const QString lines = contentOf(u"/proc/%1/cgroup"_s.arg(m_service));
        return cgroupRoot() + lines.section(u"0::"_s, -1).trimmed() + u'/' + name;
    }

    [[nodiscard]] bool hasAddress() const { return m_network->hasAddress(0, floating()); }
    [[nodiscard]] bool isSuspended() const
    {
        return contentOf(cgroupFile(u"cgroup.events"_s)).contains(u"frozen 1"_s) && !hasAddress();
    }
    [[nodiscard]] bool isServiceGone() const
    {
        return contentOf(u"/proc/%1/cmdline"_s.arg(m_service)).isEmpty();
    }
    [[nodiscard]] bool cut(int a, int b) const
    {
        return m_network->deafen(a, b) && m_network->deafen(b, a);
    }
    /// The followers go first, or they would have a majority without the master.
    [[nodiscard]] bool failNetwork() const { return cut(1, 2) && cut(0, 1) && cut(0, 2); }

    std::unique_ptr<TestNetwork> m_network;
    std::unique_ptr<DaemonCluster> m_cluster;
    qint64 m_service = 0;
};

QTEST_GUILESS_MAIN(TestDaemonSuspension)
#include "tst_daemon_suspension.moc"
