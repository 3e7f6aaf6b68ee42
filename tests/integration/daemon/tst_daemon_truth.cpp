// Does each machine tell people what the cluster goes through, whatever it notes for itself? The
// tests that cut the network need root, ip and nft.

#include "support/daemon_cluster.h"
#include "support/test_network.h"

#include <QDateTime>
#include <QJsonArray>
#include <QJsonDocument>
#include <QTest>

#include <unistd.h>

using namespace Qt::Literals::StringLiterals;
using clustd::test::CommandResult;
using clustd::test::DaemonCluster;
using clustd::test::isSeen;
using clustd::test::TestNetwork;

namespace {

CommandResult forPlugin(const DaemonCluster &cluster, int i)
{
    return cluster.command(i, {u"status"_s, u"--nagios"_s});
}

/// Lets the time of a failover go by, on the clock of machine 0.
bool hasServedOn(const DaemonCluster &cluster)
{
    const auto uptime = [&] { return cluster.status(0)[u"nodes"_s][0][u"uptime_s"_s].toInt(); };
    const int until = uptime() + 4 * clustd::test::kPatience;
    return isSeen([&] { return uptime() >= until; });
}

/// Cuts the power of machine 0. @return the gap that its successor tells, less the time that passed
qint64 excessMsOfGap(DaemonCluster &cluster)
{
    const QDateTime cut = QDateTime::currentDateTimeUtc();
    cluster.cutPower(0);
    const int next = cluster.waitForMaster(std::chrono::milliseconds(clustd::test::kWait), 0);
    const QByteArray lines = cluster
                                 .command(std::max(next, 1),
                                     {u"events"_s, u"--json"_s, u"--event"_s, u"active"_s,
                                         u"--machine"_s, cluster.id(next)})
                                 .out;
    const QJsonObject active
        = QJsonDocument::fromJson(lines.trimmed().split('\n').constLast()).object();
    const qint64 told = active[u"detail"_s][u"gap_us"_s].toInteger(3'600'000'000) / 1000;
    return told
        - cut.msecsTo(QDateTime::fromString(active[u"time"_s].toString(), Qt::ISODateWithMs));
}

} // namespace

class TestDaemonTruth : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void aFollowerThatMissedTheMasterCountsNoOutage_data()
    {
        QTest::addColumn<bool>("isHealed");
        QTest::newRow("it hears it again") << true;
        QTest::newRow("it never hears it again") << false;
    }
    void aFollowerThatMissedTheMasterCountsNoOutage()
    {
        QFETCH(bool, isHealed);
        std::unique_ptr<TestNetwork> network;
        if (const QString why = TestNetwork::make(network); !why.isEmpty())
            QSKIP(qPrintable(why));
        DaemonCluster cluster(network->options());
        QCOMPARE(cluster.startOnFirst(), QString());
        QVERIFY(network->deafen(0, 1) && network->mute(0, 1));
        QVERIFY(isSeen([&] { return cluster.status(1)[u"hearsay"_s][u"said_by"_s] == u"cm-3"_s; }));
        if (isHealed) {
            QVERIFY(network->heal());
            QVERIFY(isSeen([&] { return cluster.activeMaster(1) == u"cm-1"; }));
        }
        QVERIFY(hasServedOn(cluster));
        const qint64 excess = excessMsOfGap(cluster);
        QVERIFY2(excess < 1500 * clustd::test::kPatience, qPrintable(QString::number(excess)));
    }

    void twoThatDoNotHearEachOtherAreKnownToAll_data()
    {
        QTest::addColumn<int>("one");
        QTest::addColumn<int>("third");
        QTest::newRow("master and follower") << 0 << 2;
        QTest::newRow("two followers") << 2 << 0;
    }
    void twoThatDoNotHearEachOtherAreKnownToAll()
    {
        QFETCH(int, one);
        QFETCH(int, third);
        std::unique_ptr<TestNetwork> network;
        if (const QString why = TestNetwork::make(network); !why.isEmpty())
            QSKIP(qPrintable(why));
        DaemonCluster cluster(network->options());
        QCOMPARE(cluster.startOnFirst(), QString());
        QVERIFY(network->deafen(one, 1) && network->mute(one, 1));
        for (const int i : {0, 1, 2}) {
            QVERIFY(isSeen([&] {
                const CommandResult told = cluster.command(i, {u"status"_s, u"--exit-code"_s});
                return told.code == 8 && told.out.startsWith("DEGRADED: cm-1 is master")
                    && told.out.contains("can lose no more machines: cm-");
            }));
            const CommandResult without = cluster.command(i, {u"whatif"_s, cluster.id(third)});
            QVERIFY2(without.code == 6, without.out.constData());
            QVERIFY(isSeen([&] {
                return cluster.command(i, {u"whatif"_s, u"cm-2"_s})
                    .out.contains("cm-1 would be master");
            }));
        }
    }

    void whatFailsEverywhereIsOneOutage()
    {
        DaemonCluster::Options options;
        options.drivers = [](int) {
            return u"drivers:\n  - {name: web, type: exec, start: 'true', stop: 'true', restarts: "
                   u"0,\n"
                   "     check: '! test -e FOLDER/broken', check_interval: 300ms}\n"_s;
        };
        DaemonCluster cluster(options);
        QCOMPARE(cluster.startOnFirst(), QString());
        QVERIFY(isSeen([&] { return forPlugin(cluster, 1).code == 0; }));
        const QDateTime brokenAt = QDateTime::currentDateTimeUtc();
        QFile broken(cluster.folder() + u"/broken"_s);
        QVERIFY(broken.open(QIODevice::WriteOnly));
        const auto outage = [&] { return cluster.status(2)[u"outage"_s].toObject(); };
        const auto since = [&] {
            return QDateTime::fromString(outage()[u"since"_s].toString(), Qt::ISODateWithMs);
        };
        QVERIFY(isSeen([&] { return since().isValid(); }));
        const QDateTime first = since();
        QVERIFY(first >= brokenAt);
        // Each of the others starts it, and is active until its check fails.
        QVERIFY(isSeen([&] { return outage()[u"failed_on"_s] == u"cm-3"_s; }));
        QVERIFY2(std::abs(first.msecsTo(since())) < 600 * clustd::test::kPatience,
            qPrintable(outage()[u"since"_s].toString()));
        QVERIFY(isSeen([&] {
            const CommandResult told = forPlugin(cluster, 0);
            return told.code == 2
                && told.out.startsWith("NOT SERVED: the service of clustd has been down since ")
                && told.out.contains("web failed on cm-") && told.out.count('\n') == 1;
        }));
        QVERIFY(broken.remove());
        for (const int i : {0, 1, 2})
            QVERIFY(isSeen([&] { return !cluster.status(i).contains(u"outage"_s); }));
    }

    void pluginsGetTheirFourCodes()
    {
        DaemonCluster cluster({});
        QCOMPARE(cluster.startOnFirst(), QString());
        QVERIFY(isSeen([&] { return forPlugin(cluster, 0).code == 0; }));
        const CommandResult doctor = cluster.command(0, {u"doctor"_s});
        QVERIFY2(doctor.out.contains("has measured heartbeats for"), doctor.out.constData());
        QCOMPARE(
            cluster.command(0, {u"status"_s, u"--nagios"_s, u"--token-file"_s, u"/nowhere"_s}).code,
            3);
        cluster.cutPower(2);
        QVERIFY(isSeen([&] { return forPlugin(cluster, 0).code == 1; }));
        QCOMPARE(forPlugin(cluster, 2).code, 1); // The others serve.
        cluster.cutPower(1);
        QVERIFY(isSeen(
            [&] { return forPlugin(cluster, 0).out.contains("cannot tell whether the others"); }));
        QCOMPARE(forPlugin(cluster, 0).code, 2);
        cluster.cutPower(0);
        QCOMPARE(forPlugin(cluster, 0).code, 2);
    }

    void anOrdinaryUserIsToldWhoMayAsk()
    {
        if (::geteuid() != 0)
            QSKIP("needs root, to be another user");
        DaemonCluster::Options options;
        options.hasOwnProgram = true;
        options.enter = [](int) {
            return QStringList{
                u"setpriv"_s, u"--reuid=65534"_s, u"--regid=65534"_s, u"--clear-groups"_s};
        };
        const DaemonCluster cluster(options);
        QVERIFY(QFile::setPermissions(
            cluster.folder(), QFile::permissions(cluster.folder()) | QFile::ExeOther));
        const CommandResult status = cluster.command(0, {u"status"_s});
        const CommandResult isMaster = cluster.command(0, {u"is-master"_s});
        QVERIFY2(status.err.contains("member of the group clustd"), status.err.constData());
        QCOMPARE(isMaster.err, status.err);
        QCOMPARE(status.code, 5);
        QCOMPARE(isMaster.code, 5);
        const CommandResult doctor = cluster.command(0, {u"doctor"_s});
        QVERIFY2(doctor.err.contains("cannot read the file; run this as root"), doctor.err);
        QCOMPARE(doctor.out, QByteArray());
        QCOMPARE(doctor.code, 5);
    }
};

QTEST_GUILESS_MAIN(TestDaemonTruth)
#include "tst_daemon_truth.moc"
