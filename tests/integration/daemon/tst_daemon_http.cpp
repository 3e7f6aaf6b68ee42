// Do load balancers and monitoring hear the truth from real daemons, whatever happens to them?

#include "support/daemon_cluster.h"
#include "support/free_ports.h"
#include "support/http_tools.h"

#include <QDir>
#include <QFile>
#include <QJsonArray>
#include <QJsonDocument>
#include <QTcpServer>
#include <QTcpSocket>
#include <QTest>

#include <algorithm>
#include <memory>

#include <signal.h>

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;
using clustd::test::DaemonCluster;
using clustd::test::freePorts;
using clustd::test::isSeen;
using clustd::test::kPatience;
using clustd::test::kWait;
using Fault = DaemonCluster::Fault;

namespace {

struct Answer
{
    int status = 0; ///< 0: none within the time
    QByteArray body;
};

Answer get(quint16 port, const QString &path, const QStringList &options = {})
{
    QProcess curl;
    QStringList arguments{
        u"--silent"_s, u"--max-time"_s, u"2"_s, u"--write-out"_s, u"\n%{http_code}"_s};
    arguments << options << u"http://127.0.0.1:%1%2"_s.arg(port).arg(path);
    curl.start(u"curl"_s, arguments);
    if (!curl.waitForFinished(kWait))
        return {};
    const QByteArray out = curl.readAllStandardOutput();
    const qsizetype last = out.lastIndexOf('\n');
    return {out.mid(last + 1).toInt(), out.left(last)};
}

QByteArray agentLine(quint16 port)
{
    QTcpSocket socket;
    socket.connectToHost(QHostAddress::LocalHost, port);
    while (socket.waitForReadyRead(2000)) { }
    return socket.readAll();
}

/// The path of a new file.
QString write(const QString &path, const QByteArray &text)
{
    QFile file(path);
    return file.open(QIODevice::WriteOnly) && file.write(text) == text.size() ? path : QString();
}

/// @param sections of the file of machine @p i, in place of `drivers:`; none: the stamping service
DaemonCluster::Options options(int machines, std::function<QString(int i)> sections = {})
{
    DaemonCluster::Options options;
    options.machines = machines;
    options.drivers = std::move(sections);
    return options;
}

/// Each machine answers on a port of its own.
struct Balanced
{
    /// @param drivers the `drivers:` section of machine @p i; none: the stamping service
    explicit Balanced(int machines = 3, const std::function<QString(int i)> &drivers = {})
        : agents(freePorts(3 * machines))
        , web(agents.mid(machines))
        , hostAgents(agents.mid(2 * qsizetype{machines}))
        , cluster(options(machines, [this, drivers](int i) {
            const QString section = drivers
                ? drivers(i)
                : u"drivers:\n  - {name: stamp, type: exec, run: ['%1', FOLDER/stamps-cm-%2]}\n"_s
                      .arg(DaemonCluster::stampService())
                      .arg(i + 1);
            return section
                + u"http: {bind: '127.0.0.1:%1', agent: '127.0.0.1:%2', host_agent: '127.0.0.1:%3'}\n"_s
                      .arg(web[i])
                      .arg(agents[i])
                      .arg(hostAgents[i]);
        }))
    {
    }

    [[nodiscard]] int status(int i, const QString &path) const { return get(web[i], path).status; }
    [[nodiscard]] QByteArray agent(int i) const { return agentLine(agents[i]); }

    QList<quint16> agents; ///< After them those of `web`
    QList<quint16> web;
    QList<quint16> hostAgents;
    DaemonCluster cluster;
};

/// With all its threads; a signal reaches them one after the other.
bool isStopped(qint64 pid)
{
    const QString tasks = u"/proc/%1/task/"_s.arg(pid);
    const QStringList numbers = QDir(tasks).entryList(QDir::Dirs | QDir::NoDotAndDotDot);
    return std::all_of(numbers.begin(), numbers.end(), [&tasks](const QString &number) {
        QFile file(tasks + number + u"/stat"_s);
        return !file.open(QIODevice::ReadOnly) || file.readAll().contains(") T ");
    });
}

} // namespace

class TestDaemonHttp : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void onlyTheMasterSaysYesThroughAFailover_data()
    {
        QTest::addColumn<Fault>("fault");
        QTest::newRow("power is cut") << Fault::CutPower;
        QTest::newRow("the daemon is killed") << Fault::KillDaemon;
        QTest::newRow("the daemon hangs") << Fault::HangDaemon;
        QTest::newRow("the daemon is told to end") << Fault::EndDaemon;
    }

    void onlyTheMasterSaysYesThroughAFailover()
    {
        QFETCH(Fault, fault);
        Balanced machines;
        QCOMPARE(machines.cluster.startOnFirst(), QString());
        for (int i = 0; i < 3; ++i) {
            QTRY_COMPARE_WITH_TIMEOUT(machines.status(i, u"/health"_s), 200, kWait);
            QTRY_COMPARE_WITH_TIMEOUT(machines.status(i, u"/master"_s), i == 0 ? 200 : 503, kWait);
            QTRY_COMPARE_WITH_TIMEOUT(machines.status(i, u"/replica"_s), i == 0 ? 503 : 200, kWait);
            QCOMPARE(machines.agent(i), i == 0 ? "ready up\n"_ba : "ready down\n"_ba);
        }

        machines.cluster.strike(0, fault);
        const int next = machines.cluster.waitForSuccessor(0);
        QVERIFY(next > 0);
        QTRY_COMPARE_WITH_TIMEOUT(machines.status(next, u"/master"_s), 200, kWait);
        // Asked after its successor has said yes, the previous master never does.
        for (int i = 0; i < 10; ++i) {
            QVERIFY(machines.status(0, u"/master"_s) != 200);
            QCOMPARE(machines.status(next, u"/master"_s), 200);
        }
        QCOMPARE(machines.agent(next), "ready up\n"_ba);
        QVERIFY(machines.agent(0) != "ready up\n"_ba);
        QCOMPARE(machines.status(next, u"/replica"_s), 503);
    }

    /// The request waits in the kernel while the machine is paused, and is read when it goes on.
    void aPausedMachineDoesNotAnswerFromThePast()
    {
        Balanced machines;
        QCOMPARE(machines.cluster.startOnFirst(), QString());
        QTRY_COMPARE_WITH_TIMEOUT(machines.status(0, u"/master"_s), 200, kWait);
        const QList<qint64> paused = DaemonCluster::processesOf(machines.cluster.configFile(0))
            + DaemonCluster::processesOf(machines.cluster.folder() + u"/stamps-cm-1"_s);
        QVERIFY(paused.size() >= 3);
        for (const qint64 pid : paused)
            ::kill(pid_t(pid), SIGSTOP);
        QTRY_VERIFY(std::all_of(paused.begin(), paused.end(), isStopped));
        QTcpSocket early;
        early.connectToHost(QHostAddress::LocalHost, machines.web[0]);
        QVERIFY(early.waitForConnected(kWait));
        early.write("GET /master HTTP/1.0\r\n\r\n");
        QVERIFY(early.waitForBytesWritten(kWait));
        QVERIFY(machines.cluster.waitForSuccessor(0) > 0);
        QCOMPARE(early.readAll(), QByteArray());
        for (const qint64 pid : paused)
            ::kill(pid_t(pid), SIGCONT);
        while (early.waitForReadyRead(5000)) { }
        const QByteArray said = early.readAll();
        QVERIFY2(!said.contains(" 200 "), said);
        // It has found its place.
        QTRY_COMPARE_WITH_TIMEOUT(machines.status(0, u"/replica"_s), 200, kWait);
    }

    void maintenanceDrainsFirst()
    {
        Balanced machines(3, [](int) {
            return u"drivers:\n  - {name: slow, type: exec, start: 'true', stop: 'sleep 1'}\n"_s;
        });
        QCOMPARE(machines.cluster.startOnFirst(), QString());
        QTRY_COMPARE_WITH_TIMEOUT(machines.agent(0), "ready up\n"_ba, kWait);
        QTRY_COMPARE_WITH_TIMEOUT(machines.cluster.status(0)[u"can_lose"_s].toInt(), 1, kWait);
        QProcess order;
        order.start(QStringLiteral(CLUSTD_BINARY_DIR "/bin/clustd"),
            {u"maintenance"_s, u"on"_s, u"--config"_s, machines.cluster.configFile(0)});
        QVERIFY(isSeen([&] { return machines.agent(0) == "drain\n"; }));
        QCOMPARE(machines.status(0, u"/master"_s), 503);
        QTRY_COMPARE_WITH_TIMEOUT(machines.agent(0), "maint\n"_ba, kWait);
        QCOMPARE(machines.status(0, u"/replica"_s), 503);
        QTRY_COMPARE_WITH_TIMEOUT(order.state(), QProcess::NotRunning, kWait);
        QCOMPARE(machines.cluster.command(0, {u"maintenance"_s, u"off"_s}).code, 0);
        QTRY_COMPARE_WITH_TIMEOUT(machines.agent(0), "ready down\n"_ba, kWait);
        QTRY_COMPARE_WITH_TIMEOUT(machines.status(0, u"/replica"_s), 200, kWait);
    }

    void aHostIsInServiceWhateverItsRoleUnlessItIsLeaving()
    {
        Balanced machines;
        QCOMPARE(machines.cluster.startOnFirst(), QString());
        QTRY_COMPARE_WITH_TIMEOUT(machines.cluster.status(0)[u"can_lose"_s].toInt(), 1, kWait);
        const auto answersOf = [&machines](int i) {
            return QByteArray::number(machines.status(i, u"/in-service"_s)) + ' '
                + agentLine(machines.hostAgents[i]);
        };
        const auto isPlanned = [&machines] {
            return QString::fromUtf8(get(machines.web[0], u"/metrics"_s).body)
                .contains(QRegularExpression(u"clustd_only_planned_work.* 1\n"_s));
        };
        QCOMPARE(answersOf(0), "200 ready\n"_ba);
        QCOMPARE(answersOf(1), "200 ready\n"_ba);
        QCOMPARE(machines.cluster.command(1, {u"maintenance"_s, u"on"_s}).code, 0);
        QCOMPARE(answersOf(1), "503 drain\n"_ba);
        QCOMPARE(answersOf(2), "200 ready\n"_ba);
        if (machines.status(0, u"/metrics"_s) != 501) {
            QTRY_VERIFY_WITH_TIMEOUT(isPlanned(), kWait);
            QCOMPARE(machines.cluster.command(2, {u"stop"_s}).code, 0);
            QTRY_VERIFY_WITH_TIMEOUT(!isPlanned(), kWait);
        }
        const QStringList reporting{u"maintenance"_s, u"on"_s, u"--kind"_s, u"reporting"_s};
        QCOMPARE(machines.cluster.command(1, reporting).code, 0);
        QCOMPARE(answersOf(1), "200 ready\n"_ba);
    }

    void theClusterIsShownAsStatusShowsIt()
    {
        Balanced machines;
        QCOMPARE(machines.cluster.startOnFirst(), QString());
        // Asked one after the other, so something may change in between.
        QStringList different;
        const auto isTheSame = [&] {
            const QJsonObject shown
                = QJsonDocument::fromJson(get(machines.web[1], u"/cluster"_s).body).object();
            const QJsonObject status = machines.cluster.status(1);
            different.clear();
            for (const QString &key : {u"cluster"_s, u"self"_s, u"master"_s, u"active"_s, u"term"_s,
                     u"since"_s, u"why"_s, u"quorum"_s}) {
                if (shown[key] != status[key])
                    different += key;
            }
            return shown.keys() == status.keys() && different.isEmpty();
        };
        QVERIFY2(QTest::qWaitFor(isTheSame, kWait), qPrintable(different.join(u' ')));

        const QByteArray metrics = get(machines.web[1], u"/metrics"_s).body;
        QVERIFY2(
            metrics.contains("\nclustd_active{cluster=\"clustd\",group=\"main\"} 0\n"), metrics);
        QVERIFY2(metrics.contains("clustd_link_up{cluster=\"clustd\",peer=\"cm-1\"} 1\n"), metrics);
        machines.cluster.strike(0, Fault::CutPower);
        const auto counted = [&] {
            const QByteArray now = get(machines.web[1], u"/metrics"_s).body;
            return now.contains("clustd_failovers_total{cluster=\"clustd\",group=\"main\",cause="
                                "\"silent\"} 1\n")
                && now.contains(
                    "clustd_failover_gap_seconds_count{cluster=\"clustd\",group=\"main\"} 1\n");
        };
        QTRY_VERIFY_WITH_TIMEOUT(counted(), kWait);
    }

    /// The backend of docs/HTTP.md, with a service that answers HTTP.
    void aRequestWaitsForTheNextMasterInHaproxy()
    {
        const QString program = clustd::test::pathOf(u"haproxy"_s);
        if (program.isEmpty())
            QSKIP("haproxy is not installed");
        const QList<quint16> ports = freePorts(4);
        Balanced machines(3, [&ports](int i) {
            return u"drivers:\n  - {name: web, type: exec, run: [python3, -m, http.server, --bind, 127.0.0.1, '%1']}\n"_s
                .arg(ports[i]);
        });
        QByteArray backend = clustd::test::codeBlock("backend web\n");
        for (int i = 0; i < 3; ++i)
            backend.replace("10.0.0." + QByteArray::number(i + 1) + ":8080 check",
                "127.0.0.1:" + QByteArray::number(ports[i]) + " check port "
                    + QByteArray::number(machines.web[i]));
        const QString file = write(machines.cluster.folder() + u"/haproxy.cfg"_s,
            "defaults\n    mode http\n    timeout client 30s\n    timeout server 30s\n"
            "frontend clients\n    bind 127.0.0.1:"
                + QByteArray::number(ports[3]) + "\n    default_backend web\n" + backend);
        QProcess haproxy;
        haproxy.start(program, {u"-db"_s, u"-f"_s, file});
        machines.cluster.startAll();
        const int master = machines.cluster.waitForMaster();
        QVERIFY(master >= 0);
        QTRY_COMPARE_WITH_TIMEOUT(get(ports[3], u"/"_s).status, 200, kWait);
        machines.cluster.strike(master, Fault::CutPower);
        // What is under way when HAProxy marks the old master down is lost; the next one waits.
        const auto served = [&] {
            return get(ports[3], u"/"_s, {u"--max-time"_s, u"20"_s}).status;
        };
        QVERIFY(served() == 200 || served() == 200);
        QVERIFY(machines.cluster.waitForMaster() != master);
        haproxy.kill();
        QVERIFY(haproxy.waitForFinished(kWait));
    }

    void prometheusScrapesIt()
    {
        const QString program = clustd::test::pathOf(u"prometheus"_s);
        if (program.isEmpty())
            QSKIP("prometheus is not installed");
        Balanced machines(1);
        machines.cluster.start(0);
        QCOMPARE(machines.cluster.waitForMaster(), 0);
        const quint16 port = clustd::test::freePort();
        const QString file = write(machines.cluster.folder() + u"/prometheus.yml"_s,
            "global: {scrape_interval: 1s, evaluation_interval: 1s}\n"
            "rule_files: ['" CLUSTD_SOURCE_DIR "/resources/prometheus/clustd-alerts.yml']\n"
            "scrape_configs:\n  - job_name: clustd\n    static_configs: [{targets: ['127.0.0.1:"
                + QByteArray::number(machines.web[0]) + "']}]\n");
        QProcess prometheus;
        prometheus.start(program,
            {u"--config.file"_s, file, u"--storage.tsdb.path"_s,
                machines.cluster.folder() + u"/prometheus"_s, u"--web.listen-address"_s,
                u"127.0.0.1:%1"_s.arg(port)});
        const auto asked = [port](const QString &path) { return get(port, path).body; };
        QTRY_VERIFY_WITH_TIMEOUT(
            asked(u"/api/v1/query?query=clustd_active"_s).contains(",\"1\"]"), kWait);
        QTRY_VERIFY_WITH_TIMEOUT(asked(u"/api/v1/rules"_s).contains("\"health\":\"ok\""), kWait);
        const QByteArray rules = asked(u"/api/v1/rules"_s);
        QVERIFY2(!rules.contains("\"health\":\"err\""), rules);
        prometheus.kill();
        QVERIFY(prometheus.waitForFinished(kWait));
    }

    void whoComesBackGetsTheEventsThatItMissed()
    {
        Balanced machines(1);
        machines.cluster.start(0);
        QCOMPARE(machines.cluster.waitForMaster(), 0);
        const auto follow = [&](const QStringList &options) {
            return get(machines.web[0], u"/events"_s,
                QStringList{u"--no-buffer"_s, u"--max-time"_s, u"1"_s} + options)
                .body;
        };
        const QByteArray past = follow({u"--header"_s, u"Last-Event-ID: 0"_s});
        QVERIFY2(past.contains("id: 1\nevent: "), past);
        QVERIFY2(past.contains("event: active\n"), past);
        const QByteArray last = past.mid(past.lastIndexOf("\nid: ") + 5).split('\n').value(0);
        QCOMPARE(machines.cluster.command(0, {u"pause"_s}).code, 0);
        const QByteArray missed
            = follow({u"--header"_s, u"Last-Event-ID: "_s + QString::fromLatin1(last)});
        QVERIFY2(missed.contains("event: paused\n"), missed);
        QVERIFY2(!missed.contains("event: active\n"), missed);
    }

    void aPortThatIsTakenCostsNoElection()
    {
        QTcpServer other;
        QVERIFY(other.listen(QHostAddress::LocalHost));
        const quint16 port = other.serverPort();
        DaemonCluster cluster(
            options(1, [port](int) { return u"http: {bind: '127.0.0.1:%1'}\n"_s.arg(port); }));
        cluster.start(0);
        QCOMPARE(cluster.waitForMaster(), 0);
        QTRY_VERIFY_WITH_TIMEOUT(cluster.alarms(0).contains(u"http-failed"_s), kWait);
        other.close();
        QTRY_COMPARE_WITH_TIMEOUT(get(port, u"/master"_s).status, 200, kWait);
        QTRY_VERIFY_WITH_TIMEOUT(!cluster.alarms(0).contains(u"http-failed"_s), kWait);
    }

    void reloadTurnsItOnAndOff()
    {
        DaemonCluster cluster(options(1));
        cluster.start(0);
        QCOMPARE(cluster.waitForMaster(), 0);
        const quint16 port = clustd::test::freePort();
        QCOMPARE(get(port, u"/master"_s).status, 0);

        const QString http = u"http: {bind: '127.0.0.1:%1'}\n"_s.arg(port);
        cluster.replaceInConfig(0, u"log:"_s, http + u"log:"_s);
        const auto on = cluster.command(0, {u"reload"_s});
        QVERIFY2(on.code == 0, on.err);
        QVERIFY2(on.out.contains("http.bind: off -> 127.0.0.1 port"), on.out);
        QCOMPARE(get(port, u"/master"_s).status, 200);

        // With a token.
        QFile token(cluster.folder() + u"/token"_s);
        QVERIFY(token.open(QIODevice::WriteOnly));
        token.write("0123456789abcdef\n");
        token.close();
        token.setPermissions(QFile::ReadOwner);
        cluster.replaceInConfig(
            0, http, http.chopped(2) + u", token_file: '%1'}\n"_s.arg(token.fileName()));
        const auto closed = cluster.command(0, {u"reload"_s});
        QVERIFY2(closed.out.contains("http.token_file: changed"), closed.out + closed.err);
        QCOMPARE(get(port, u"/cluster"_s).status, 401);
        QCOMPARE(get(port, u"/cluster"_s, {u"--oauth2-bearer"_s, u"wrong"_s}).status, 401);
        QCOMPARE(
            get(port, u"/cluster"_s, {u"--oauth2-bearer"_s, u"0123456789abcdef"_s}).status, 200);
        QCOMPARE(get(port, u"/master"_s).status, 200);

        cluster.replaceInConfig(0, u"http: {"_s, u"# http: {"_s);
        QCOMPARE(cluster.command(0, {u"reload"_s}).code, 0);
        QCOMPARE(get(port, u"/master"_s).status, 0);
    }
};

QTEST_GUILESS_MAIN(TestDaemonHttp)
#include "tst_daemon_http.moc"
