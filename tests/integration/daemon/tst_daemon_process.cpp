// Does clustd get along with whatever starts it, signals it, reads it, and edits its file
// meanwhile?

#include "support/daemon_cluster.h"

#include <QDeadlineTimer>
#include <QDir>
#include <QFile>
#include <QProcess>
#include <QTest>

#include <signal.h>

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;
using clustd::test::CommandResult;
using clustd::test::DaemonCluster;
using clustd::test::isSeen;
using clustd::test::kWait;

namespace {

bool holdsBack(qint64 pid, int number)
{
    QFile file(u"/proc/%1/status"_s.arg(pid));
    if (!file.open(QIODevice::ReadOnly))
        return false;
    const QByteArray text = file.readAll();
    const QByteArray blocked = text.mid(text.indexOf("SigBlk:") + 7, 17).trimmed();
    return (blocked.toULongLong(nullptr, 16) >> (number - 1) & 1) != 0;
}

} // namespace

class TestDaemonProcess : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    /// It reads what strangers send.
    void theDaemonMayDoNothing()
    {
        if (::geteuid() != 0)
            QSKIP("only root has rights to give up");
        DaemonCluster cluster(DaemonCluster::Options{.machines = 1});
        cluster.start(0);
        const auto lineOf = [&cluster](const char *name) {
            QFile file(u"/proc/%1/status"_s.arg(cluster.daemonPid(0)));
            const QByteArray text = file.open(QIODevice::ReadOnly) ? file.readAll() : QByteArray();
            const qsizetype begin = text.indexOf(name) + qsizetype(qstrlen(name));
            return text.mid(begin, text.indexOf('\n', begin) - begin).simplified();
        };
        // Not even that of those who may give orders to this clustd and to the others here
        QTRY_COMPARE_WITH_TIMEOUT(lineOf("Groups:"), "65534"_ba, kWait);
        QTRY_COMPARE_WITH_TIMEOUT(lineOf("CapPrm:"), "0000000000000000"_ba, kWait);
        QVERIFY(!lineOf("Uid:").startsWith("0 "));
        // Root's: others of its user cannot look into it.
        QTRY_COMPARE_WITH_TIMEOUT(
            QFileInfo(u"/proc/%1/environ"_s.arg(cluster.daemonPid(0))).ownerId(), 0U, kWait);
    }

    /// By a tool that reloads or rotates right after a start, whatever it takes for the signal.
    void signalsRightAfterTheStartDoNoHarm_data()
    {
        QTest::addColumn<int>("number");
        QTest::newRow("reload") << SIGHUP;
        QTest::newRow("one that means nothing here") << SIGUSR1;
        QTest::newRow("nobody reads its log") << SIGPIPE;
    }

    void signalsRightAfterTheStartDoNoHarm()
    {
        QFETCH(int, number);
        DaemonCluster cluster(DaemonCluster::Options{.machines = 1});
        cluster.start(0);
        QTRY_VERIFY_WITH_TIMEOUT(holdsBack(cluster.guardPid(0), number), kWait);
        // Until the guard and its child are there, and some time beyond.
        QDeadlineTimer end(500ms);
        while (!end.hasExpired()) {
            cluster.signalGuard(0, number);
            if (const qint64 daemon = cluster.childPid(0); daemon > 0)
                ::kill(pid_t(daemon), number);
            QTest::qWait(1);
        }
        QVERIFY(cluster.isRunning(0));
        QCOMPARE(cluster.waitForMaster(), 0);
        QVERIFY2(!cluster.log(0).contains(u"killed by signal"_s), qPrintable(cluster.log(0)));
    }

    /// `systemctl stop` just then: for the service manager 143 would be a failure.
    void askedToEndRightAfterTheStartItEndsInOrder()
    {
        DaemonCluster cluster(DaemonCluster::Options{.machines = 1});
        cluster.start(0);
        QTRY_VERIFY_WITH_TIMEOUT(cluster.childPid(0) > 0, kWait);
        cluster.signalGuard(0, SIGTERM);
        QCOMPARE(cluster.waitEnded(0, std::chrono::milliseconds(kWait)), 0);
    }

    void closedStreamsAreOpenedOnNothing()
    {
        DaemonCluster::Options options = DaemonCluster::Options{.machines = 1};
        options.enter = [](int) {
            return QStringList{u"/bin/sh"_s, u"-c"_s, u"exec \"$@\" <&- >&- 2>&-"_s, u"sh"_s};
        };
        DaemonCluster cluster(options);
        cluster.start(0);
        QCOMPARE(cluster.waitForMaster(), 0);
        for (const qint64 pid : {cluster.guardPid(0), cluster.childPid(0)}) {
            for (const int fd : {0, 1, 2})
                QCOMPARE(
                    QFile::symLinkTarget(u"/proc/%1/fd/%2"_s.arg(pid).arg(fd)), u"/dev/null"_s);
        }
    }

    void whatIsMadeOfTheFileIsInNobodysWay_data()
    {
        QTest::addColumn<QByteArray>("text");
        QTest::newRow("no YAML") << QByteArray("server: {\n\tcluster");
        QTest::newRow("empty") << QByteArray();
        QTest::newRow("gone") << QByteArray("gone");
        QTest::newRow("of another machine")
            << QByteArray("server: {remote_address: 'ws://127.0.0.1:9'}\n"
                          "cluster: {id: other, machines: [], secret: "
                          "'TmV2ZXItZ3Jvdy1vbGQtaW4tYS1yZXBvc2l0b3J5IQ'}\nstate_dir: elsewhere\n");
    }

    void whatIsMadeOfTheFileIsInNobodysWay()
    {
        QFETCH(QByteArray, text);
        DaemonCluster cluster(DaemonCluster::Options{.machines = 1});
        QCOMPARE(cluster.startOnFirst(), QString());
        QFile file(cluster.configFile(0));
        QVERIFY(file.remove());
        if (text != "gone") {
            QVERIFY(file.open(QIODevice::WriteOnly));
            file.write(text);
            file.close();
            QVERIFY(file.setPermissions(QFile::ReadOwner | QFile::WriteOwner));
        }
        const CommandResult status = cluster.command(0, {u"status"_s});
        QVERIFY2(status.out.contains("cm-1 is master"), status.err);
        QCOMPARE(cluster.command(0, {u"pause"_s}).code, 0);
        const CommandResult stop = cluster.command(0, {u"stop"_s});
        QVERIFY2(stop.code == 0, stop.err);
        QCOMPARE(cluster.waitEnded(0, std::chrono::milliseconds(kWait)), 0);
    }

    /// Nobody is left to be asked, and the file says nothing.
    void fenceFindsItsPlansBesideAFaultyFile()
    {
        DaemonCluster cluster(DaemonCluster::Options{.machines = 1});
        QCOMPARE(cluster.startOnFirst(), QString());
        cluster.cutPower(0);
        const QString plans
            = QDir(cluster.folder() + u"/state-cm-1"_s).entryList({u"guard-*"_s}).value(0);
        QVERIFY(QFile::exists(cluster.folder() + u"/state-cm-1/"_s + plans + u"/plan"_s));
        QFile file(cluster.configFile(0));
        QVERIFY(file.open(QIODevice::WriteOnly | QIODevice::Truncate));
        file.write("cluster: [\n");
        file.close();
        const CommandResult fence = cluster.command(0, {u"fence"_s});
        QVERIFY2(fence.code == 0, fence.err);
        QVERIFY(!QFile::exists(cluster.folder() + u"/state-cm-1/"_s + plans + u"/plan"_s));
    }

    /// "It works by hand": in a shell with another PATH, other limits and another folder.
    void driversAreTriedWhereTheDaemonStands()
    {
        DaemonCluster::Options options = DaemonCluster::Options{.machines = 1};
        options.enter = [](int) {
            return QStringList{u"/bin/sh"_s, u"-c"_s,
                u"cd / && ulimit -n 200 && PATH=/usr/bin:/bin exec \"$@\""_s, u"sh"_s};
        };
        options.drivers = [](int) {
            return u"drivers:\n  - {name: web, type: exec, run: sleep 1000, check: 'mytool'}\n"
                   "  - {name: said, type: exec, run: sleep 1000, check: 'ulimit -n; pwd'}\n"_s;
        };
        DaemonCluster cluster(options);
        cluster.start(0);
        QTRY_VERIFY_WITH_TIMEOUT(cluster.childPid(0) > 0, kWait);
        QFile tool(cluster.folder() + u"/mytool"_s);
        QVERIFY(tool.open(QIODevice::WriteOnly));
        tool.write("#!/bin/sh\n");
        tool.close();
        QVERIFY(tool.setPermissions(QFile::ReadOwner | QFile::ExeOwner));

        const QString program = QFile::symLinkTarget(u"/proc/%1/exe"_s.arg(cluster.guardPid(0)));
        const auto byHand = [&](const QStringList &words) {
            QProcess process;
            QProcessEnvironment environment = QProcessEnvironment::systemEnvironment();
            environment.insert(u"PATH"_s, cluster.folder() + u':' + environment.value(u"PATH"_s));
            process.setProcessEnvironment(environment);
            process.start(program, words + QStringList{u"--config"_s, cluster.configFile(0)});
            process.waitForFinished(kWait);
            return CommandResult{process.exitCode(), process.readAllStandardOutput(),
                process.readAllStandardError()};
        };
        QTRY_VERIFY_WITH_TIMEOUT(byHand({u"driver"_s, u"test"_s, u"said"_s, u"check"_s}).out
                == "200\n" + cluster.folder().toUtf8() + '\n',
            kWait);
        const CommandResult tried = byHand({u"driver"_s, u"test"_s, u"web"_s, u"check"_s});
        QCOMPARE(tried.code, 1);
        QVERIFY2(tried.out.contains("mytool: not found"), tried.out);
        const CommandResult looked = byHand({u"doctor"_s});
        QVERIFY2(looked.out.contains("not found or not executable: mytool"), looked.out);
    }

    void aStopThatIsKnownNotToWorkIsAnAlarm()
    {
        DaemonCluster::Options options = DaemonCluster::Options{.machines = 1};
        options.drivers = [](int) {
            return u"drivers:\n  - {name: web, type: exec, start: 'true', stop: /opt/none/stop.sh}\n"_s;
        };
        DaemonCluster cluster(options);
        cluster.start(0);
        QTRY_VERIFY_WITH_TIMEOUT(cluster.alarms(0).contains(u"stop-broken"_s), kWait);
    }

    void whoHoldsAMachineBackIsNamed_data()
    {
        QTest::addColumn<DaemonCluster::Fault>("fault");
        QTest::addColumn<QByteArray>("who");
        QTest::newRow("the daemon was killed")
            << DaemonCluster::Fault::KillDaemon << QByteArray("the guard (pid ");
        QTest::newRow("and the guard")
            << DaemonCluster::Fault::KillAllButFencer << QByteArray("the fencer (pid ");
    }

    /// Else its administrator reads 'connection refused'.
    void whoHoldsAMachineBackIsNamed()
    {
        QFETCH(DaemonCluster::Fault, fault);
        QFETCH(QByteArray, who);
        DaemonCluster::Options options = DaemonCluster::Options{.machines = 1};
        options.drivers = [](int) {
            return u"drivers:\n  - {name: web, type: exec, start: 'true', "
                   "stop: 'test ! -e FOLDER/broken'}\n"_s;
        };
        DaemonCluster cluster(options);
        cluster.start(0);
        QTRY_COMPARE_WITH_TIMEOUT(cluster.activeMaster(0), u"cm-1"_s, kWait);
        QFile broken(cluster.folder() + u"/broken"_s);
        QVERIFY(broken.open(QIODevice::WriteOnly));
        cluster.strike(0, fault);
        const QByteArray why = "the command that stops \"web\" ended with exit code 1";
        const auto says = [&](const QStringList &command) {
            const CommandResult result = cluster.command(0, command);
            return (result.out + result.err).contains(why)
                && (result.out + result.err).contains(who);
        };
        QTRY_VERIFY_WITH_TIMEOUT(says({u"status"_s}), kWait);
        QVERIFY(says({u"doctor"_s}));
        QVERIFY(says({u"stop"_s, u"--wait"_s, u"10ms"_s}));
        QVERIFY(broken.remove());
    }

    /// By a cleaner. The machine must be able to serve at the next failover, and not only look
    /// healthy.
    void aMasterWhoseStateWasDeletedHandsOverAndStartsAnew()
    {
        DaemonCluster cluster({});
        QCOMPARE(cluster.startOnFirst(), QString());
        const QString folder = cluster.folder() + u"/state-cm-1"_s;
        const qint64 before = cluster.childPid(0);
        QVERIFY(QDir(folder).removeRecursively());
        QVERIFY(cluster.waitForSuccessor(0) > 0);
        QTRY_VERIFY_WITH_TIMEOUT(QFile::exists(folder + u"/vote"_s), kWait);
        QVERIFY(cluster.childPid(0) != before);
        QVERIFY(isSeen([&] {
            return cluster.command(1, {u"switchover"_s, u"--to"_s, u"cm-1"_s}).code == 0;
        }));
        QCOMPARE(cluster.waitForMaster(), 0);
        QCOMPARE(cluster.judge(), QString());
    }

    void whatFollowsEndsWithItsReader_data()
    {
        QTest::addColumn<QString>("command");
        QTest::newRow("watch") << u"watch"_s;
        QTest::newRow("watch --json") << u"watch --json"_s;
        QTest::newRow("events") << u"events -f --json"_s;
    }

    /// At once, though nothing more happens that could be printed.
    void whatFollowsEndsWithItsReader()
    {
        QFETCH(QString, command);
        DaemonCluster cluster(DaemonCluster::Options{.machines = 1});
        QCOMPARE(cluster.startOnFirst(), QString());
        QProcess shell;
        const QString program = QFile::symLinkTarget(u"/proc/%1/exe"_s.arg(cluster.guardPid(0)));
        shell.start(u"/bin/sh"_s,
            {u"-c"_s,
                u"{ '%1' %2 --config '%3'; echo $? >&2; } | sleep 1"_s.arg(
                    program, command, cluster.configFile(0))});
        QVERIFY(shell.waitForFinished(kWait));
        QVERIFY2(shell.readAllStandardError().endsWith("0\n"), qPrintable(command));
    }
};

QTEST_GUILESS_MAIN(TestDaemonProcess)
#include "tst_daemon_process.moc"
