// Do the commands that need no daemon print data alone on standard output, everything else on
// standard error, and end with the documented codes?

#include "support/command_folder.h"
#include "unit/config/sample_config.h"

#include <QFile>
#include <QJsonArray>
#include <QTcpServer>
#include <QTest>

using namespace clustd::config;
using namespace clustd::test;
using namespace Qt::Literals::StringLiterals;

class TestOfflineCommands : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void init() { QTest::failOnWarning(QRegularExpression(u".*"_s)); }

    void checkPrintsWhatFollowsFromTheFile()
    {
        Folder folder;
        const Outcome good = folder.clustd({u"check"_s, folder.write(u"a.yml"_s, kSample)});
        QCOMPARE(good.exitCode, 0);
        QCOMPARE(good.err, QByteArray());
        QVERIFY(good.out.contains("2 of 3 voters are needed; 1 may fail"));
        QVERIFY(good.out.contains("at worst 1880ms (failover_within: 2s) if the master loses"));
        QVERIFY(good.out.contains("a partial partition or a hung daemon can add to that"));
        QVERIFY(good.out.contains("lease (L) 1200ms"));
        QVERIFY(!good.out.contains(kGoodSecret));
    }

    void checkSaysWhetherThisMachineCanServe()
    {
        Folder folder;
        const QString program = folder.write(u"web"_s, "#!/bin/sh\n");
        const QString path = folder.write(u"a.yml"_s,
            QByteArray(kSample) + "drivers: [{name: web, type: exec, run: ['" + program.toUtf8()
                + "']}]\n");
        const Outcome lacking = folder.clustd({u"check"_s, path});
        QCOMPARE(lacking.exitCode, 0);
        QVERIFY2(lacking.out.contains("CANNOT run the service: web: "), lacking.out.constData());
        QVERIFY(json(folder.clustd({u"check"_s, path, u"--json"_s}))[u"lacks"].toString().contains(
            program));
        QVERIFY(
            !folder.clustd({u"check"_s, path, u"--file-only"_s}).out.contains("run the service"));

        QVERIFY(QFile::setPermissions(program, QFileDevice::ReadOwner | QFileDevice::ExeOwner));
        QVERIFY(folder.clustd({u"check"_s, path}).out.contains("lacks no prerequisite"));

        // Without it the daemon does not start.
        const QString watched = folder.write(u"b.yml"_s,
            QByteArray(kSample) + "  failover_within: 10s\nwatchdog: /dev/no-such-watchdog\n"
                + "drivers: [{name: web, type: exec, run: [/bin/true]}]\n");
        QVERIFY(
            json(folder.clustd({u"check"_s, watched, u"--json"_s}))[u"lacks"].toString().contains(
                u"/dev/no-such-watchdog"));
    }

    void checkPrintsEveryFault()
    {
        Folder folder;
        QByteArray yaml = kSample;
        yaml.replace("3001\n  remote", "x\n  remote").replace("cm-1", "cm 1");
        const QString path = folder.write(u"a.yml"_s, yaml);
        const Outcome bad = folder.clustd({u"check"_s, path});
        QCOMPARE(bad.exitCode, 3);
        QCOMPARE(bad.out, QByteArray());
        QVERIFY(bad.err.contains(path.toUtf8() + ":2: server.bind_port: 'x'"));
        QVERIFY(bad.err.contains(path.toUtf8() + ":5: cluster.id: 'cm 1'"));
    }

    void checkSpeaksJson()
    {
        Folder folder;
        const QString two = folder.write(
            u"two.yml"_s, QByteArray(kSample).replace("    - ws://10.0.0.3:3001\n", ""));
        const Outcome good = folder.clustd({u"check"_s, two, u"--json"_s});
        QCOMPARE(good.exitCode, 0);
        QVERIFY(good.err.contains("tolerates no failure"));
        const QJsonObject data = json(good);
        QCOMPARE(data[u"schema"].toInt(), 1);
        QCOMPARE(data[u"valid"].toBool(), true);
        QCOMPARE(data[u"quorum"][u"may_fail"].toInt(-1), 0);
        QCOMPARE(data[u"timing"][u"lease_ms"].toDouble(), 1200.0);
        QCOMPARE(data[u"warnings"][0][u"line"].toInt(), 7);

        const Outcome bad
            = folder.clustd({u"check"_s, folder.write(u"bad.yml"_s, "log: 1\n"), u"--json"_s});
        QCOMPARE(bad.exitCode, 3);
        QCOMPARE(json(bad)[u"valid"].toBool(true), false);
        QCOMPARE(json(bad)[u"errors"].toArray().size(), 3);
        QCOMPARE(json(bad)[u"code"].toString(), u"config"_s);
    }

    /// Whatever the command: a program that reads its output learns what is wrong with the file.
    void aRefusedFileIsAnObjectForJson_data()
    {
        QTest::addColumn<QStringList>("words");
        for (const char *words : {"status", "switchover", "stop", "fence", "reload", "events",
                 "token admin bob", "check", "run"})
            QTest::newRow(words) << QString::fromUtf8(words).split(u' ');
    }

    void aRefusedFileIsAnObjectForJson()
    {
        QFETCH(QStringList, words);
        Folder folder;
        const QString bad = folder.write(u"bad.yml"_s, "log: 1\n");
        const Outcome outcome = folder.clustd(words + QStringList{u"-c"_s, bad, u"--json"_s});
        QCOMPARE(outcome.exitCode, 3);
        const QJsonObject data = json(outcome);
        QCOMPARE(data[u"schema"].toInt(), 1);
        QCOMPARE(data[u"ok"].toBool(true), false);
        QCOMPARE(data[u"code"].toString(), u"config"_s);
        QCOMPARE(data[u"file"].toString(), bad);
        QVERIFY(data[u"error"].toString().startsWith(bad));
        QCOMPARE(data[u"errors"][0][u"key"].toString(), u"cluster.secret"_s);
        QVERIFY(outcome.err.contains("cluster.machines: is missing"));

        const Outcome absent = folder.clustd(words + QStringList{u"-c"_s, bad + u'x', u"--json"_s});
        QCOMPARE(absent.exitCode, 3);
        QVERIFY(json(absent)[u"errors"][0][u"what"].toString().contains(u"No such file"));
        const Outcome none = folder.clustd(words + QStringList{u"--json"_s});
        QCOMPARE(none.exitCode, 3);
        QCOMPARE(json(none)[u"code"].toString(), u"config"_s);
    }

    /// Whatever keeps a daemon from running here, this machine is not master.
    void withoutADaemonNoMachineIsMaster()
    {
        Folder folder;
        const QString good = folder.write(u"good.yml"_s, kSample);
        const QString bad = folder.write(u"bad.yml"_s, "log: 1\n");
        for (const QStringList &words :
            {QStringList{u"--config"_s, good}, {u"--config"_s, bad}, {u"--config"_s, bad + u'x'}}) {
            const Outcome outcome = folder.clustd(QStringList{u"is-master"_s} + words);
            QCOMPARE(outcome.exitCode, 1);
            QCOMPARE(outcome.out + outcome.err, QByteArray());
        }
        const Outcome spoken = folder.clustd({u"is-master"_s, u"--json"_s, u"-c"_s, good});
        QCOMPARE(spoken.exitCode, 1);
        QCOMPARE(json(spoken)[u"is_master"], QJsonValue(false));
        QCOMPARE(folder.clustd({u"is-master"_s, u"cm-1"_s}).exitCode, 2);
    }

    /// As `clustd keygen >&-`, or started by a program that closes them all.
    void closedStreamsAreNothingsPlace()
    {
        QProcess process;
        process.start(u"/bin/sh"_s,
            {u"-c"_s, u"\"$0\" keygen <&- >&-"_s, QStringLiteral(CLUSTD_BINARY_DIR "/bin/clustd")});
        QVERIFY(process.waitForFinished());
        QCOMPARE(process.exitCode(), 0);
        QCOMPARE(process.readAllStandardError(), QByteArray());
    }

    void findsItsFile()
    {
        Folder folder;
        const QString named = folder.write(u"named.yml"_s, kSample);
        const QString bad = folder.write(u"bad.yml"_s, "x: 1\n");
        QCOMPARE(folder.clustd({u"check"_s, u"--config"_s, named}, bad).exitCode, 0);
        QCOMPARE(folder.clustd({u"check"_s}, named).exitCode, 0);
        QCOMPARE(folder.clustd({u"check"_s}, bad).exitCode, 3);
        folder.write(u"config.yml"_s, kSample);
        const Outcome here = folder.clustd({u"check"_s});
        QCOMPARE(here.exitCode, 0);
        QVERIFY(here.out.startsWith("config.yml is valid"));
    }

    void keygenMakesASecretThatIsAccepted()
    {
        Folder folder;
        const QByteArray first = folder.clustd({u"keygen"_s}).out;
        const QByteArray second
            = json(folder.clustd({u"keygen"_s, u"--json"_s}))[u"secret"].toString().toUtf8();
        QCOMPARE(first.size(), 65);
        QCOMPARE(QByteArray::fromBase64(first.trimmed()).size(), 48);
        QCOMPARE(second.size(), 64);
        QVERIFY(first.trimmed() != second);
        const QString path
            = folder.write(u"a.yml"_s, QByteArray(kSample).replace(kGoodSecret, second));
        QCOMPARE(folder.clustd({u"check"_s, path}).exitCode, 0);
    }

    void tokenIsMadeForOneRoleAndName()
    {
        Folder folder;
        const QString path = folder.write(u"a.yml"_s,
            QByteArray(kSample) + "access: {revoked: [admin/mallory, observer/eve+*]}\n");
        const auto token = [&](const QString &role, const QString &name) {
            return folder.clustd({u"token"_s, role, name, u"--config"_s, path});
        };
        QVERIFY(token(u"admin"_s, u"mallory"_s).err.contains("choose another name"));
        QCOMPARE(token(u"observer"_s, u"eve"_s).exitCode, 1);
        QCOMPARE(token(u"admin"_s, u"eve"_s).exitCode, 0);
        QCOMPARE(token(u"admin"_s, u"cli"_s).exitCode, 2);
        const Outcome alice = token(u"observer"_s, u"alice"_s);
        QCOMPARE(alice.exitCode, 0);
        QVERIFY(alice.out.startsWith("clustd2:clustd:observer:alice+"));
        QVERIFY(alice.out.endsWith('\n') && alice.out.count('\n') == 1);
        // One made anew is another one, and says how to take it back.
        QVERIFY(token(u"observer"_s, u"alice"_s).out != alice.out);
        const QByteArray id = "observer/" + alice.out.split(':').at(3);
        QVERIFY2(alice.err.contains("revoked: [" + id + "]"), alice.err.constData());
        const QJsonObject data = json(folder.clustd(
            {u"token"_s, u"admin"_s, u"bob"_s, u"--for"_s, u"90d"_s, u"-c"_s, path, u"--json"_s}));
        QCOMPARE(data[u"role"].toString(), u"admin"_s);
        QVERIFY(data[u"id"].toString().startsWith(u"admin/bob+"));
        const QDateTime until = QDateTime::fromString(data[u"until"].toString(), Qt::ISODate);
        QCOMPARE(QDateTime::currentDateTimeUtc().addSecs(-60).daysTo(until), 90);
        QVERIFY(data[u"token"].toString().startsWith(u"clustd2:clustd:admin:bob+"));
        QCOMPARE(
            folder.clustd({u"token"_s, u"admin"_s, u"bob"_s, u"--for"_s, u"0d"_s, u"-c"_s, path})
                .exitCode,
            2);
    }

    void tokenRefusesWhatCannotHoldOne()
    {
        Folder folder;
        const QString path = folder.write(u"a.yml"_s, kSample);
        const auto token = [&](const QString &role, const QString &name) {
            return folder.clustd({u"token"_s, role, name, u"--config"_s, path});
        };
        QCOMPARE(token(u"node"_s, u"cm-2"_s).exitCode, 2);
        QCOMPARE(token(u"obsrver"_s, u"alice"_s).exitCode, 2);
        QVERIFY(token(u"obsrver"_s, u"alice"_s).err.contains("did you mean observer?"));
        QCOMPARE(token(u"observer"_s, u"a/b"_s).exitCode, 2);
        QCOMPARE(folder.clustd({u"token"_s, u"observer"_s}).exitCode, 2);
        folder.write(u"a.yml"_s, "cluster: {}\n");
        QCOMPARE(token(u"observer"_s, u"alice"_s).exitCode, 3);
    }

    void aUsageErrorIsJsonAndHasARemedy_data()
    {
        QTest::addColumn<QString>("line");
        QTest::addColumn<QString>("remedy");
        QTest::newRow("command") << u"--json stauts"_s << u"clustd status?"_s;
        QTest::newRow("argument") << u"switchover cm-2 --json"_s << u"--to cm-2"_s;
        QTest::newRow("value") << u"maintenance maybe --json"_s << u"on|off"_s;
        QTest::newRow("name") << u"init -c new.yml --no-start --name a:b --json"_s << u"A-Z"_s;
    }

    void aUsageErrorIsJsonAndHasARemedy()
    {
        QFETCH(QString, line);
        QFETCH(QString, remedy);
        Folder folder;
        const Outcome outcome = folder.clustd(line.split(u' '));
        QCOMPARE(outcome.exitCode, 2);
        QCOMPARE(json(outcome)[u"code"].toString(), u"usage"_s);
        QVERIFY2(json(outcome)[u"error"].toString().contains(remedy), outcome.out);
    }

    void connectWithoutAConfigurationAsksForAToken()
    {
        if (QFile::exists(u"/etc/clustd/config.yml"_s))
            QSKIP("this host has a configuration");
        QTcpServer server;
        QVERIFY(server.listen(QHostAddress::LocalHost));
        Folder folder;
        const Outcome outcome = folder.clustd(
            {u"status"_s, u"--connect"_s, u"127.0.0.1:%1"_s.arg(server.serverPort())});
        QCOMPARE(outcome.exitCode, 3);
        QVERIFY2(outcome.err.contains("--token-file"), outcome.err);
    }

    void doctorNamesWhatIsWrongHereAndHowToPutItRight()
    {
        Folder folder;
        QByteArray config = kSample;
        config += "state_dir: state\n"
                  "drivers:\n"
                  "  - {name: web, type: exec, run: [/no/such/program, -x]}\n";
        const QString path = folder.write(u"a.yml"_s, config);
        const Outcome unhealthy = folder.clustd({u"doctor"_s, u"-c"_s, path, u"--json"_s});
        QCOMPARE(unhealthy.exitCode, 1);
        QVERIFY(!json(unhealthy)[u"ok"].toBool());
        QStringList faults;
        const QJsonArray checks = json(unhealthy)[u"checks"].toArray();
        for (const QJsonValue check : checks) {
            if (check[u"health"].toString() == u"error")
                faults << check[u"what"].toString();
        }
        QVERIFY2(faults.contains(u"web: not found or not executable: /no/such/program"_s),
            unhealthy.out);

        const Outcome refused
            = folder.clustd({u"doctor"_s, u"-c"_s, folder.write(u"b.yml"_s, "cluster: {}\n")});
        QCOMPARE(refused.exitCode, 3);
        QVERIFY(refused.out.startsWith("error    file"));
    }

    void doctorSaysThatAPortOfHttpIsTaken()
    {
        Folder folder;
        QTcpServer other;
        QVERIFY(other.listen(QHostAddress::LocalHost));
        const QByteArray endpoint = "127.0.0.1:" + QByteArray::number(other.serverPort());
        const Outcome told = folder.clustd({u"doctor"_s, u"-c"_s,
            folder.write(
                u"a.yml"_s, kSample + "state_dir: state\nhttp: {bind: '" + endpoint + "'}\n")});
        QVERIFY2(
            told.out.contains("http.bind: " + endpoint + ": another program is using this port"),
            told.out);
    }

    void aDriverIsTriedByHandAsTheDaemonWould()
    {
        Folder folder;
        const QByteArray drivers
            = "state_dir: state\n"
              "drivers:\n"
              "  - name: web\n"
              "    type: exec\n"
              "    start: 'echo $CLUSTD_ACTION of $CLUSTD_NODE as $CLUSTD_MASTER; echo $KIND >&2'\n"
              "    stop: 'sleep 60'\n"
              "    check: 'echo all is lost; exit 3'\n"
              "    env: {KIND: kept}\n"
              "    timeouts: {stop: 200ms}\n"
              "  - name: worker\n"
              "    type: exec\n"
              "    run: [/bin/sh, -c, 'echo works; : > running; exec sleep 60']\n"
              "    check: 'until [ -e running ]; do :; done'\n";
        // Nothing listens at port 9 of this machine.
        const QString path = folder.write(u"a.yml"_s,
            QByteArray(kSample).replace(
                "bind_port: 3001", "bind_address: 127.0.0.1\n  bind_port: 9")
                + drivers);
        const auto tried = [&](const QStringList &words) {
            return folder.clustd(
                QStringList{u"driver"_s, u"test"_s} + words + QStringList{u"-c"_s, path});
        };
        const Outcome check = tried({u"web"_s, u"check"_s});
        QCOMPARE(check.exitCode, 1);
        QCOMPARE(check.out, QByteArray("all is lost\n"));
        QVERIFY2(check.err.contains("web: check exited with code 3"), check.err);

        // Nobody says whether the service runs somewhere.
        for (const QString &action : {u"start"_s, u"stop"_s}) {
            const Outcome refused = tried({u"web"_s, action});
            QCOMPARE(refused.exitCode, 1);
            QVERIFY2(refused.err.contains("no daemon is running here"), refused.err);
            QVERIFY2(refused.err.contains("use --force"), refused.err);
        }
        const Outcome start = tried({u"web"_s, u"start"_s, u"--force"_s});
        QVERIFY2(start.exitCode == 0, start.err);
        QCOMPARE(start.out, QByteArray("start of cm-1 as cm-1\nkept\n"));
        const Outcome stop = tried({u"web"_s, u"stop"_s, u"--force"_s, u"--json"_s});
        QCOMPARE(stop.exitCode, 1);
        QVERIFY2(json(stop)[u"error"].toString().contains(u"200ms"), stop.out);

        const Outcome service = tried({u"worker"_s, u"start"_s, u"--force"_s});
        QVERIFY2(service.exitCode == 0, service.err);
        QCOMPARE(service.out, QByteArray("works\n"));
        QCOMPARE(tried({u"worker"_s, u"stop"_s, u"--force"_s}).exitCode, 1);

        QCOMPARE(tried({u"wbe"_s, u"check"_s}).exitCode, 2);
        QCOMPARE(tried({u"web"_s, u"restart"_s}).exitCode, 2);
    }

    /// JSON is read on a terminal too, and what a command prints is anybody's.
    void noCommandsOutputReachesATerminalAsItWas()
    {
        Folder folder;
        const QString path = folder.write(u"a.yml"_s,
            kSample
                + "state_dir: state\n"
                  "drivers:\n"
                  "  - {name: web, type: exec, run: [/bin/true],\n"
                  "     check: 'printf \"\\302\\2332J \\342\\200\\256x\"; exit 1'}\n");
        for (const QString &form : {u"--json"_s, u"--force"_s}) {
            const Outcome outcome = folder.clustd(
                {u"driver"_s, u"test"_s, u"web"_s, u"check"_s, u"-c"_s, path, form});
            const QByteArray all = outcome.out + outcome.err;
            QVERIFY2(all.contains("2J"), all);
            QVERIFY2(!all.contains("\xc2\x9b") && !all.contains("\xe2\x80\xae"), all);
            if (form == u"--json")
                QCOMPARE(json(outcome)[u"output"][0].toString(), u"\ufffd2J \u202ex"_s);
        }
    }

    void theDemosStoryAloneIsTold()
    {
        Folder folder;
        const Outcome outcome = folder.clustd({u"demo"_s, u"--json"_s});
        QCOMPARE(outcome.exitCode, 2);
        QCOMPARE(json(outcome)[u"code"].toString(), u"usage"_s);
        QVERIFY(outcome.err.contains("use --auto --json"));
    }

    void theDemoSaysThatItHasNoPlace()
    {
        Folder folder;
        qputenv("TMPDIR", "/nonexistent");
        const auto restored = qScopeGuard([] { qunsetenv("TMPDIR"); });
        const Outcome outcome = folder.clustd({u"demo"_s, u"--auto"_s});
        QCOMPARE(outcome.exitCode, 1);
        QVERIFY2(outcome.err.contains("set TMPDIR"), outcome.err);
    }

    void wrongUsageEndsWithTwo()
    {
        Folder folder;
        const Outcome outcome = folder.clustd({u"chekc"_s});
        QCOMPARE(outcome.exitCode, 2);
        QCOMPARE(outcome.out, QByteArray());
        QVERIFY(outcome.err.contains("did you mean clustd check?"));
        QCOMPARE(folder.clustd({u"keygen"_s, u"--jsno"_s}).exitCode, 2);
        // What acts on this machine alone must not do so where another one is meant.
        for (const QString &command :
            {u"run"_s, u"check"_s, u"stop"_s, u"fence"_s, u"doctor"_s, u"demo"_s, u"keygen"_s}) {
            const Outcome elsewhere
                = folder.clustd({command, u"--connect"_s, u"ws://127.0.0.1:9"_s});
            QCOMPARE(elsewhere.exitCode, 2);
            QVERIFY2(elsewhere.err.contains("does not take --connect"), elsewhere.err);
        }
        QCOMPARE(folder.clustd({u"pause"_s, u"--reason"_s, u"--version"_s}).exitCode, 2);
    }
};

QTEST_GUILESS_MAIN(TestOfflineCommands)
#include "tst_offline_commands.moc"
