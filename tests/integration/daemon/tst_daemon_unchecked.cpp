// Do `status --wait` and planned moves wait for a follower whose preflight checks have no result
// yet, while failovers do not (R13)?

#include "support/daemon_cluster.h"

#include <QDir>
#include <QJsonArray>
#include <QTest>

#include <algorithm>
#include <csignal>
#include <future>

using namespace Qt::Literals::StringLiterals;
using clustd::test::CommandResult;
using clustd::test::DaemonCluster;
using clustd::test::isSeen;
using clustd::test::kWait;

namespace {

/// The `preflight` command of cm-2 runs while the directory `held` exists, and fails if `broken`
/// exists. Its service needs the link `program`. cm-3 is a witness, unless the election is naive.
DaemonCluster::Options optionsFor(bool isNaive = false)
{
    DaemonCluster::Options options;
    options.machines = isNaive ? 2 : 3;
    options.clusterExtra = [isNaive](int i) {
        return isNaive ? u"  election: naive\n"_s : i == 2 ? u"  role: witness\n"_s : QString();
    };
    options.drivers = [](int i) {
        return u"drivers:\n  - {name: web, type: exec, run: [%1, infinity], timeouts: {start: "
               u"10m}, "
               u"preflight: '%2'}\n"_s.arg(i == 1 ? u"FOLDER/program"_s : u"sleep"_s,
                   i == 1 ? u"while test -d FOLDER/held; do sleep 0.1; done; "
                            u"test ! -d FOLDER/broken"_s
                          : u"true"_s);
    };
    return options;
}

QString start(DaemonCluster &cluster, bool isNaive = false)
{
    for (int i = 0; i < 2 && !isNaive; ++i) {
        const QString witness = u"ws://127.0.0.1:%1"_s.arg(cluster.port(2));
        cluster.replaceInConfig(
            i, u"- "_s + witness, u"- {uri: '%1', role: witness}"_s.arg(witness));
    }
    return QFile::link(u"/bin/sleep"_s, cluster.folder() + u"/program"_s)
        ? cluster.startOnFirst()
        : u"cannot create the link"_s;
}

bool isSecondUnchecked(const DaemonCluster &cluster)
{
    const QJsonArray nodes = cluster.status(0)[u"nodes"_s].toArray();
    return std::ranges::any_of(nodes, [](const QJsonValue &node) {
        return node[u"id"_s] == u"cm-2"_s && node[u"preflight_pending"_s].toBool();
    });
}

bool setMaintenanceOfSecond(const DaemonCluster &cluster, const QString &word)
{
    return cluster.command(1, {u"maintenance"_s, word}).code == 0;
}

} // namespace

class TestDaemonUnchecked : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void aMoveWaitsForTheResult_data()
    {
        QTest::addColumn<bool>("isNaive");
        QTest::newRow("quorum") << false;
        QTest::newRow("naive") << true;
    }
    void aMoveWaitsForTheResult()
    {
        QFETCH(bool, isNaive);
        DaemonCluster cluster(optionsFor(isNaive));
        QCOMPARE(start(cluster, isNaive), QString());
        const QDir folder(cluster.folder());
        QVERIFY(setMaintenanceOfSecond(cluster, u"on"_s) && folder.mkdir(u"held"_s));
        QVERIFY(setMaintenanceOfSecond(cluster, u"off"_s));
        QVERIFY(isSeen([&] { return isSecondUnchecked(cluster); }));

        const CommandResult refused = cluster.command(0, {u"switchover"_s, u"--wait=8s"_s});
        QCOMPARE(refused.code, 1);
        QVERIFY2(refused.err.contains("cm-2 has not finished its preflight checks")
                && refused.err.contains("--ignore-preflight"),
            refused.err);
        QVERIFY(!cluster.alarms(0).contains(u"cannot-serve"_s));

        auto move = std::async(std::launch::async, [&cluster] {
            return cluster.command(0, {u"maintenance"_s, u"on"_s});
        });
        QCOMPARE(cluster.command(0, {u"status"_s, u"--wait=4s"_s}).code, 7);
        QVERIFY(folder.rmdir(u"held"_s));
        const CommandResult moved = move.get();
        QVERIFY2(moved.code == 0, moved.err);
        QCOMPARE(cluster.waitForMaster(), 1);
    }

    void aWaitingMoveCanBeCancelled()
    {
        DaemonCluster cluster(optionsFor());
        QCOMPARE(start(cluster), QString());
        const QDir folder(cluster.folder());
        QVERIFY(setMaintenanceOfSecond(cluster, u"on"_s) && folder.mkdir(u"held"_s));
        QVERIFY(setMaintenanceOfSecond(cluster, u"off"_s));
        QVERIFY(isSeen([&] { return isSecondUnchecked(cluster); }));
        const auto beginWaiting = [&cluster](QProcess &process, int i, const QStringList &words) {
            const QString line = words.first() + u" asked by"_s;
            const qsizetype before = cluster.log(0).count(line);
            process.start(
                cluster.program(), words + QStringList{u"--config"_s, cluster.configFile(i)});
            return isSeen([&] { return cluster.log(0).count(line) > before; });
        };
        const QStringList on{u"maintenance"_s, u"on"_s, u"cm-1"_s};
        QProcess command;
        for (const int asked : {0, 2}) {
            QVERIFY(beginWaiting(command, asked, on));
            QVERIFY(
                ::kill(pid_t(command.processId()), SIGINT) == 0 && command.waitForFinished(kWait));
            const QByteArray said = command.readAllStandardError();
            QVERIFY2(command.exitCode() == 1 && said.contains("cancelled before it began")
                    && said.contains("the service has not moved"),
                said);
        }
        QVERIFY(beginWaiting(command, 0, on));
        QCOMPARE(cluster.command(0, {u"maintenance"_s, u"off"_s}).code, 0);
        QVERIFY(command.waitForFinished(kWait));
        QVERIFY(command.readAllStandardError().contains("cancelled before it began"));

        const qsizetype cancellations = cluster.log(0).count(u"cancel asked by"_s);
        QVERIFY(beginWaiting(command, 2, {u"switchover"_s}));
        command.kill();
        QVERIFY(command.waitForFinished(kWait));
        QVERIFY(isSeen([&] { return cluster.log(0).count(u"cancel asked by"_s) > cancellations; }));
        QVERIFY(folder.rmdir(u"held"_s));
        QCOMPARE(cluster.command(0, {u"status"_s, u"--wait=20s"_s}).code, 0);
        QCOMPARE(cluster.command(0, {u"switchover"_s, u"--to"_s, u"cm-2"_s}).code, 0);
    }

    void whatAnUpdateHasBrokenIsNeverOk_data()
    {
        QTest::addColumn<bool>("losesProgram");
        QTest::addColumn<bool>("isRestarted");
        QTest::newRow("the test fails after a maintenance") << false << false;
        QTest::newRow("the test fails after a restart") << false << true;
        QTest::newRow("the program is missing after a maintenance") << true << false;
    }
    void whatAnUpdateHasBrokenIsNeverOk()
    {
        QFETCH(bool, losesProgram);
        QFETCH(bool, isRestarted);
        DaemonCluster cluster(optionsFor());
        QCOMPARE(start(cluster), QString());
        QCOMPARE(cluster.command(0, {u"status"_s, u"--wait=1m"_s}).code, 0);
        QDir folder(cluster.folder());
        if (isRestarted) {
            cluster.strike(1, DaemonCluster::Fault::EndDaemon);
            QVERIFY(cluster.waitEnded(1, std::chrono::milliseconds(kWait)));
        } else {
            QVERIFY(setMaintenanceOfSecond(cluster, u"on"_s));
        }
        QVERIFY(losesProgram ? folder.remove(u"program"_s) : folder.mkdir(u"broken"_s));
        if (isRestarted)
            cluster.start(1);
        else
            QVERIFY(setMaintenanceOfSecond(cluster, u"off"_s));

        QCOMPARE(cluster.command(1, {u"status"_s, u"--wait=4s"_s}).code, 7);
        QCOMPARE(cluster.command(0, {u"maintenance"_s, u"on"_s}).code, 1);
        QVERIFY(isSeen([&] { return cluster.alarms(0).contains(u"cannot-serve"_s); }));
        QCOMPARE(cluster.activeMaster(0), u"cm-1"_s);
    }

    void otherMovesDoNotWait_data()
    {
        QTest::addColumn<QString>("cause");
        for (const char *cause : {"override", "shutdown", "power cut"})
            QTest::newRow(cause) << QString::fromLatin1(cause);
    }
    void otherMovesDoNotWait()
    {
        QFETCH(QString, cause);
        DaemonCluster cluster(optionsFor());
        QCOMPARE(start(cluster), QString());
        QVERIFY(
            setMaintenanceOfSecond(cluster, u"on"_s) && QDir(cluster.folder()).mkdir(u"held"_s));
        QVERIFY(setMaintenanceOfSecond(cluster, u"off"_s));
        QVERIFY(isSeen([&] { return isSecondUnchecked(cluster); }));
        if (cause == u"override")
            QCOMPARE(cluster.command(0, {u"switchover"_s, u"--ignore-preflight"_s}).code, 0);
        else
            cluster.strike(0,
                cause == u"shutdown" ? DaemonCluster::Fault::EndDaemon
                                     : DaemonCluster::Fault::CutPower);
        QCOMPARE(cluster.waitForSuccessor(0), 1);
    }
};

QTEST_GUILESS_MAIN(TestDaemonUnchecked)
#include "tst_daemon_unchecked.moc"
