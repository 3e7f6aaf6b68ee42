// Do real daemons that know of each other only through etcd run one service, and move it?

#include "support/daemon_cluster.h"
#include "support/etcd_cluster.h"

#include <QJsonArray>
#include <QJsonDocument>
#include <QJsonObject>
#include <QTest>

#include <csignal>

using namespace Qt::Literals::StringLiterals;
using namespace clustd::test;

namespace {

DaemonCluster::Options fleetOf(const EtcdCluster &etcd, int machines)
{
    DaemonCluster::Options options;
    options.machines = machines;
    options.etcd = etcd.yaml();
    return options;
}

/// States of all machines as machine @p i shows them, in the order of their ids.
QStringList states(const DaemonCluster &fleet, int i)
{
    QStringList found;
    const QJsonArray nodes = fleet.status(i)[u"nodes"_s].toArray();
    for (const QJsonValue node : nodes)
        found << node[u"state"_s].toString();
    return found;
}

/// How often machine @p i has told the others of itself; 0: not yet.
int timesTold(const EtcdCluster &etcd, const DaemonCluster &fleet, int i)
{
    const QString key
        = u"/clustd/"_s + fleet.status(i)[u"cluster"_s].toString() + u"/machines/"_s + fleet.id(i);
    const auto found = etcd.ctl({u"get"_s, key, u"-w"_s, u"json"_s});
    return QJsonDocument::fromJson(found.value_or(QByteArray()))[u"kvs"][0][u"version"].toInt();
}

} // namespace

class TestEtcdDaemon : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void initTestCase()
    {
        if (const QString missing = EtcdCluster::missing(); !missing.isEmpty())
            QSKIP(qPrintable(missing));
    }

    void aFleetServesAndMovesItsService()
    {
        EtcdCluster etcd({3, true});
        QVERIFY(etcd.waitUntilHealthy());
        DaemonCluster fleet(fleetOf(etcd, 3));
        fleet.startAll();
        const int first = fleet.waitForMaster();
        QVERIFY(first >= 0);
        const int other = (first + 1) % 3;
        QTRY_COMPARE_WITH_TIMEOUT(states(fleet, other).count(u"follower"_s), 2, kWait);
        QCOMPARE(fleet.status(other)[u"election"_s].toString(), u"etcd"_s);

        // Asked of a machine that is not master, which names it.
        const CommandResult moved
            = fleet.command(other, {u"switchover"_s, u"--to"_s, fleet.id(other)});
        QVERIFY2(moved.code == 0, moved.err.constData());
        QCOMPARE(fleet.waitForMaster(), other);

        fleet.cutPower(other);
        const int second = fleet.waitForMaster(std::chrono::milliseconds(kWait), other);
        QVERIFY(second >= 0);
        QTRY_VERIFY_WITH_TIMEOUT(states(fleet, second).contains(u"unreachable"_s), kWait);

        // A request is forwarded under the current secret, and a dead machine fails no pause.
        const int follower = 3 - other - second;
        for (const int i : {second, follower}) {
            fleet.replaceInConfig(i, kSecret, kOtherSecret);
            QCOMPARE(fleet.command(i, {u"reload"_s}).code, 0);
        }
        const CommandResult paused = fleet.command(follower, {u"pause"_s, u"--json"_s});
        QVERIFY2(paused.code == 0, paused.err.constData());
        QVERIFY(paused.json().value(u"unconfirmed"_s).toArray().contains(fleet.id(other)));
        QCOMPARE(fleet.judge(), QString());
    }

    /// Also what needs a new connection or a new login afterwards.
    void passwordAndCertificatesAreRenewed()
    {
        EtcdCluster etcd({1, true});
        QVERIFY(etcd.waitUntilHealthy());
        QVERIFY(etcd.enableUsers());
        DaemonCluster::Options options = fleetOf(etcd, 3);
        options.failoverWithin
            = u"30s"_s; // An etcd that starts again may take long on a busy host.
        DaemonCluster fleet(options);
        fleet.startAll();
        const int master = fleet.waitForMaster();
        QVERIFY(master >= 0);
        QTRY_COMPARE_WITH_TIMEOUT(states(fleet, master).count(u"follower"_s), 2, kWait);
        // Of each follower the master must hear by way of etcd, and itself renew its lease there.
        const auto isHeard = [&](bool isMaintained) {
            for (int i = 0; i < 3; ++i) {
                const QString order = isMaintained ? u"on"_s : u"off"_s;
                if (i != master && fleet.command(i, {u"maintenance"_s, order}).code != 0)
                    return false;
            }
            return QTest::qWaitFor(
                [&] {
                    return states(fleet, master).count(u"maintenance"_s) == (isMaintained ? 2 : 0)
                        && fleet.status(master)[u"lease_ms_left"_s].toInt() > 4000;
                },
                kWait);
        };

        etcd.writePassword("another");
        QVERIFY(etcd.changePassword("another"));
        QVERIFY(isHeard(true));
        QVERIFY(etcd.changePassword("third"));
        etcd.writePassword("third");
        QVERIFY(isHeard(false));
        etcd.makeCertificates();
        etcd.kill(0);
        etcd.start(0);
        QVERIFY(isHeard(true));

        QCOMPARE(fleet.activeMaster(master), fleet.id(master));
        QCOMPARE(fleet.runs().size(), std::size_t(1));
        QTRY_VERIFY_WITH_TIMEOUT(!fleet.alarms(master).contains(u"etcd-unreachable"_s), kWait);
        const CommandResult examined = fleet.command(master, {u"doctor"_s});
        QVERIFY2(examined.out.contains("can be read as clustd"), examined.out.constData());
    }

    /// Each word goes to all: with hundreds of machines, an etcd would drown in it.
    void whoOnlyLooksOnTellsNothing()
    {
        constexpr int kMoves = 6;
        EtcdCluster etcd({});
        QVERIFY(etcd.waitUntilHealthy());
        DaemonCluster fleet(fleetOf(etcd, 3));
        fleet.startAll();
        int master = fleet.waitForMaster();
        QVERIFY(master >= 0);
        const int onlooker = (master + 1) % 3;
        QTRY_VERIFY_WITH_TIMEOUT(timesTold(etcd, fleet, onlooker) > 0, kWait);
        const int before = timesTold(etcd, fleet, onlooker);
        for (int move = 0; move < kMoves; ++move) {
            const int next = 3 - master - onlooker;
            const CommandResult moved
                = fleet.command(master, {u"switchover"_s, u"--to"_s, fleet.id(next)});
            QVERIFY2(moved.code == 0, moved.err.constData());
            QCOMPARE(fleet.waitForMaster(), next);
            master = next;
        }
        // What it had to say of its own start may have come late.
        const int told = timesTold(etcd, fleet, onlooker) - before;
        QVERIFY2(told < kMoves, qPrintable(QString::number(told)));
    }

    void aNearlyFullEtcdIsAnAlarm()
    {
        constexpr int kQuota = 8 * 1024 * 1024;
        const QString value(100'000, u'x');
        EtcdCluster etcd({1, false, kQuota});
        QVERIFY(etcd.waitUntilHealthy());
        for (int written = 0; written < kQuota * 3 / 4; written += int(value.size()))
            QVERIFY(etcd.ctl({u"put"_s, u"/somebody/else"_s, value}).has_value());
        DaemonCluster fleet(fleetOf(etcd, 1));
        QCOMPARE(fleet.startOnFirst(), QString());
        QTRY_VERIFY_WITH_TIMEOUT(fleet.alarms(0).contains(u"etcd-full"_s), kWait);
        const CommandResult examined = fleet.command(0, {u"doctor"_s});
        QVERIFY2(examined.out.contains("a full etcd refuses to write"), examined.out.constData());
    }

    void anotherDaemonGoesOnAndAPauseIsKnown()
    {
        EtcdCluster etcd({});
        QVERIFY(etcd.waitUntilHealthy());
        DaemonCluster::Options options = fleetOf(etcd, 2);
        options.failoverWithin = u"6s"_s; // A busy host starts the next daemon late.
        DaemonCluster fleet(options);
        fleet.startAll();
        const int master = fleet.waitForMaster();
        QVERIFY(master >= 0);
        QTRY_COMPARE_WITH_TIMEOUT(fleet.runs().size(), std::size_t(1), kWait);
        const qint64 daemon = fleet.daemonPid(master);
        ::kill(pid_t(daemon), SIGKILL);
        const auto isReplaced = [&] {
            const qint64 pid = fleet.daemonPid(master);
            return pid > 0 && pid != daemon;
        };
        QTRY_VERIFY_WITH_TIMEOUT(isReplaced(), kWait);
        QCOMPARE(fleet.waitForMaster(), master);
        QCOMPARE(fleet.runs().size(), std::size_t(1));

        const CommandResult paused = fleet.command(1 - master, {u"pause"_s});
        QVERIFY2(paused.code == 0, paused.err.constData());
        QVERIFY(fleet.status(1 - master)[u"paused"_s].toBool());
        QCOMPARE(fleet.judge(), QString());
    }

    void withoutEtcdTheServiceStops()
    {
        EtcdCluster etcd({});
        QVERIFY(etcd.waitUntilHealthy());
        DaemonCluster fleet(fleetOf(etcd, 2));
        fleet.startAll();
        const int master = fleet.waitForMaster();
        QVERIFY(master >= 0);
        etcd.kill(0);
        QTRY_VERIFY_WITH_TIMEOUT(fleet.alarms(master).contains(u"etcd-unreachable"_s), kWait);
        QTRY_COMPARE_WITH_TIMEOUT(fleet.activeMaster(master), QString(), kWait);
        etcd.start(0);
        QVERIFY(fleet.waitForMaster() >= 0);
        QTRY_VERIFY_WITH_TIMEOUT(!fleet.alarms(master).contains(u"etcd-unreachable"_s), kWait);
        QCOMPARE(fleet.judge(), QString());
    }
};

QTEST_GUILESS_MAIN(TestEtcdDaemon)
#include "tst_etcd_daemon.moc"
