// What can a machine do that holds the secret, but that no file and no voter set names (S5), or
// that comes with the state of another cluster (S6)?

#include "support/daemon_cluster.h"

#include <QDir>
#include <QFile>
#include <QJsonArray>
#include <QTest>

using namespace Qt::Literals::StringLiterals;
using clustd::test::DaemonCluster;
using clustd::test::kWait;

namespace {

const QList<int> kThree{0, 1, 2};
constexpr int kStranger = 3;

/// Three machines that know of each other, and a fourth that knows of them and serves nothing.
DaemonCluster::Options withStranger()
{
    DaemonCluster::Options options;
    options.machines = 4;
    options.drivers = [](int i) {
        return i == kStranger
            ? u"drivers: []\n"_s
            : u"drivers:\n  - name: stamp\n    type: exec\n    run: ['%1', 'FOLDER/stamps-cm-%2']\n"_s
                  .arg(DaemonCluster::stampService())
                  .arg(i + 1);
    };
    return options;
}

/// The state of a machine that is the only voter of a cluster of its own: it elects itself, in
/// whatever term it likes, and sends heartbeats to all that it knows.
bool inventCluster(const DaemonCluster &cluster, int i, int term)
{
    const QByteArray number = QByteArray::number(term);
    return cluster.inventState(
        i, "term " + number + "\nset " + number + " 1\nvoter " + cluster.id(i).toUtf8() + '\n');
}

bool hasIdentity(const DaemonCluster &cluster, int i)
{
    QFile file(cluster.folder() + u"/state-"_s + cluster.id(i) + u"/vote"_s);
    return file.open(QIODevice::ReadOnly) && file.readAll().contains("\nidentity ");
}

} // namespace

class TestDaemonStrangers : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void aStrangerWithInventedTermsMovesNothing()
    {
        DaemonCluster cluster(withStranger());
        for (const int i : kThree)
            cluster.list(i, kThree);
        QCOMPARE(cluster.startOnFirst(kThree), QString());
        QTRY_COMPARE_WITH_TIMEOUT(cluster.runs().size(), size_t(1), kWait);
        const int term = cluster.status(0)[u"term"_s].toInt();
        // One that knew most of them would find out that its own state is the wrong one (S6).
        cluster.list(kStranger, {0, kStranger});

        for (const int invented : {1000, 50'000}) {
            QVERIFY(inventCluster(cluster, kStranger, invented));
            cluster.start(kStranger);
            QTRY_COMPARE_WITH_TIMEOUT(cluster.activeMaster(kStranger), u"cm-4"_s, kWait);
            QTRY_VERIFY_WITH_TIMEOUT(cluster.alarms(0).contains(u"unknown-machine"_s), kWait);
            // It is master in its own eyes, so it may say that the cluster is paused.
            QCOMPARE(cluster.command(kStranger, {u"pause"_s}).code, 0);
            cluster.cutPower(kStranger);
        }

        for (const int i : kThree) {
            const QJsonObject status = cluster.status(i);
            QCOMPARE(status[u"master"_s].toString(), u"cm-1"_s);
            QCOMPARE(status[u"term"_s].toInt(), term);
            QCOMPARE(status[u"paused"_s].toBool(), false);
            QCOMPARE(status[u"nodes"_s].toArray().size(), 3);
        }
        QCOMPARE(cluster.runs().size(), size_t(1));
    }

    /// S6: its disk came from a cluster with the same name and the same ids.
    void theStateOfAnotherClusterIsSetAside()
    {
        DaemonCluster cluster({});
        QCOMPARE(cluster.startOnFirst(), QString());
        for (const int i : kThree)
            QTRY_VERIFY_WITH_TIMEOUT(hasIdentity(cluster, i), kWait);
        cluster.cutPower(1);
        QVERIFY(cluster.inventState(
            1, "term 900\nset 900 4\nidentity 1\nvoter cm-2\nvoter stage-1\nvoter stage-2\n"));
        cluster.start(1);
        QTRY_COMPARE_WITH_TIMEOUT(cluster.activeMaster(1), u"cm-1"_s, kWait);
        QVERIFY(QFile::exists(cluster.folder() + u"/state-cm-2/vote.foreign"_s));
        for (const int i : kThree)
            QCOMPARE(cluster.status(i)[u"set"_s][u"voters"_s].toObject().keys(),
                (QStringList{u"cm-1"_s, u"cm-2"_s, u"cm-3"_s}));
        QCOMPARE(cluster.runs().size(), size_t(1));

        // Its vote is needed for this one.
        cluster.cutPower(0);
        QTRY_VERIFY_WITH_TIMEOUT(!cluster.activeMaster(2).isEmpty(), kWait);
        QTRY_COMPARE_WITH_TIMEOUT(cluster.runs().size(), size_t(2), kWait);
        QCOMPARE(cluster.judge(), QString());
    }

    /// A newcomer is one until the files name it: it sees the cluster, and may not give it orders.
    void aStrangerLearnsHowThingsAreAndOrdersNothing()
    {
        DaemonCluster cluster(withStranger());
        for (const int i : kThree)
            cluster.list(i, kThree);
        QCOMPARE(cluster.startOnFirst(kThree), QString());
        cluster.start(kStranger);
        QTRY_COMPARE_WITH_TIMEOUT(cluster.activeMaster(kStranger), u"cm-1"_s, kWait);

        const auto refused = cluster.command(kStranger, {u"switchover"_s, u"--to"_s, u"cm-2"_s});
        QCOMPARE(refused.code, 5);
        QVERIFY2(refused.err.contains("add it to cluster.machines"), refused.err.constData());
        QCOMPARE(cluster.activeMaster(0), u"cm-1"_s);

        for (const int i : kThree) {
            cluster.list(i, {0, 1, 2, kStranger});
            QCOMPARE(cluster.command(i, {u"reload"_s}).code, 0);
        }
        QTRY_COMPARE_WITH_TIMEOUT(
            cluster.status(0)[u"set"_s][u"voters"_s].toObject().size(), 4, kWait);
        QTRY_VERIFY_WITH_TIMEOUT(!cluster.alarms(0).contains(u"unknown-machine"_s), kWait);
        QCOMPARE(cluster.runs().size(), size_t(1));
    }
};

QTEST_GUILESS_MAIN(TestDaemonStrangers)
#include "tst_daemon_strangers.moc"
