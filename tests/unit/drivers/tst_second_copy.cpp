// Does a follower notice a service that somebody has started there, and nothing else?

#include "drivers/exec/local_check.h"
#include "unit/drivers/driver_by_hand.h"
#include "util/process_stat.h"

#include <QFile>
#include <QTcpServer>
#include <QTcpSocket>
#include <QTest>

#include <memory>

#include <sys/prctl.h>

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace clustd::drivers {
namespace {

const QByteArray kStartAndStop = "start: 'true', stop: 'true', ";

/// A fast watch beside an `exec` driver whose own watch never begins.
class FastWatch
{
public:
    /// DIR in @p keys stands for the test's directory. Returns the faults of the configuration.
    QString make(QByteArray keys)
    {
        keys.replace("DIR", hand.folder.path().toUtf8());
        QString fault = hand.make("{name: web, type: exec, check_interval: 20ms, " + keys + "}");
        if (!fault.isEmpty())
            return fault;
        Driver &driver = *hand.driver;
        watch = new SecondCopyWatch(driver,
            [this, &driver] {
                ++m_turns;
                auto probe = localProbeOf(driver, driver.config().own.as<ExecSettings>());
                if (probe)
                    probe->socketListCommand = listSockets;
                return probe;
            },
            {1ms, 1ms});
        QObject::connect(&driver, &Driver::alarmed, &driver,
            [this](const QString &code, const clustd::control::AlarmMessage &what) {
                history += code + (what.isEmpty() ? u" cleared"_s : u" raised"_s);
            });
        return {};
    }

    /// Waits until a turn of the watch has both begun and ended.
    [[nodiscard]] bool awaitTurn()
    {
        return QTest::qWaitFor([this, goal = m_turns + 2] { return m_turns >= goal; }, 20000);
    }

    [[nodiscard]] bool create(const QString &name) const
    {
        return QFile(hand.folder.filePath(name)).open(QIODevice::WriteOnly);
    }
    [[nodiscard]] bool remove(const QString &name) const
    {
        return QFile::remove(hand.folder.filePath(name));
    }

    QStringList history;
    QStringList listSockets; ///< This command replaces the query to systemd.
    DriverByHand hand;
    SecondCopyWatch *watch = nullptr; ///< The driver owns it.

private:
    int m_turns = 0;
};

const QStringList kRaised{u"second-copy raised"_s};
const QStringList kRaisedAndCleared{u"second-copy raised"_s, u"second-copy cleared"_s};

} // namespace

class TestSecondCopy : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void classifiesChecks_data()
    {
        QTest::addColumn<QByteArray>("check");
        QTest::addColumn<LocalCheck>("expected");
        const auto row = [](const char *check, LocalCheck expected) {
            QTest::newRow(check) << QByteArray(check) << expected;
        };
        row("http://127.0.0.1:8080/health", LocalCheck::Loopback);
        row("tcp://[::1]:5432", LocalCheck::Loopback);
        row("curl -fsS https://localhost/ | grep -q up", LocalCheck::Loopback);
        row("http://192.0.2.100/", LocalCheck::Impossible);
        row("http://localhost.example/", LocalCheck::Impossible);
        row("curl -f http://192.0.2.100/", LocalCheck::Offline);
        row("curl -f localhost || curl -f 192.0.2.100", LocalCheck::Offline);
        row("curl -x localhost:3128 http://192.0.2.100/", LocalCheck::Offline);
        row("curl -fsL http://127.0.0.1/", LocalCheck::Offline);
        row("curl localhost $OTHER", LocalCheck::Offline);
        row("ssh web curl localhost", LocalCheck::Offline);
        row("/usr/local/bin/is-up localhost", LocalCheck::Offline);
        row("test -e /run/web.pid", LocalCheck::Offline);
    }
    void classifiesChecks()
    {
        QFETCH(QByteArray, check);
        QFETCH(LocalCheck, expected);
        DriverByHand hand;
        const QByteArray keys = "{name: web, type: exec, check: '" + check + "', ";
        QCOMPARE(hand.make(keys + "start: a, stop: b}"), QString());
        QCOMPARE(localCheckOf(hand.config.own.as<ExecSettings>(), false), expected);
        QVERIFY(localCheckOf(hand.config.own.as<ExecSettings>(), true) != LocalCheck::Loopback);
        QCOMPARE(hand.make(keys + "run: a}"), QString());
        QCOMPARE(localCheckOf(hand.config.own.as<ExecSettings>(), false),
            expected == LocalCheck::Loopback ? expected : LocalCheck::Impossible);
    }

    void alarmFollowsTheService()
    {
        FastWatch f;
        QCOMPARE(f.make(kStartAndStop + "check: 'test $CLUSTD_TERM = 0 -a -e DIR/up'"), QString());
        f.watch->begin();
        QVERIFY(f.awaitTurn() && f.create(u"up"_s) && f.awaitTurn());
        QCOMPARE(f.history, kRaised);
        f.watch->setOtherDriverStarting(true);
        f.watch->setOtherDriverStarting(false);
        QVERIFY(f.awaitTurn());
        QCOMPARE(f.history, kRaised);
        QVERIFY(f.remove(u"up"_s) && f.awaitTurn());
        QCOMPARE(f.history, kRaisedAndCleared);
        QVERIFY(f.create(u"up"_s) && f.awaitTurn());
        f.watch->end();
        QCOMPARE(f.history, kRaisedAndCleared + kRaisedAndCleared);
    }

    void scriptCannotReachTheMaster()
    {
        QTcpServer master;
        QVERIFY(master.listen(QHostAddress::LocalHost));
        FastWatch f;
        QCOMPARE(f.make(kStartAndStop + "check: [bash, -c, 'test -e DIR/elected && : </dev/tcp/"
                     + "127.0.0.1/" + QByteArray::number(master.serverPort()) + "']"),
            QString());
        f.watch->begin();
        QVERIFY(f.awaitTurn() && f.create(u"elected"_s) && f.awaitTurn());
        QCOMPARE(f.history, QStringList());
        QVERIFY(!master.hasPendingConnections());
        f.watch->end();
        QCOMPARE(f.hand.check(), u"ok"_s);
    }

    /// The disk breaks, the service moves away, and the disk is repaired.
    void checkThatPassesWithoutTheServiceIsIgnored()
    {
        FastWatch f;
        QCOMPARE(f.make(kStartAndStop + "check: 'test ! -e DIR/broken'"), QString());
        f.watch->begin();
        QVERIFY(f.awaitTurn() && f.create(u"broken"_s));
        f.watch->end();
        f.watch->begin();
        QVERIFY(f.awaitTurn() && f.remove(u"broken"_s) && f.awaitTurn());
        QCOMPARE(f.history, QStringList());
    }

    void serverOnLoopback_data()
    {
        QTest::addColumn<QString>("server");
        QTest::addColumn<QStringList>("expected");
        QTest::newRow("a second copy") << u"copy"_s << kRaised;
        QTest::newRow("a proxy that waits for a master") << u"proxy"_s << QStringList();
        QTest::newRow("another driver") << u"driver"_s << QStringList();
    }
    void serverOnLoopback()
    {
        QFETCH(QString, server);
        QFETCH(QStringList, expected);
        // An empty reply counts as no answer.
        const auto reply = std::make_shared<QByteArray>(
            server == u"proxy" ? "HTTP/1.0 503 No master\r\n\r\n" : "");
        QTcpServer listener;
        QVERIFY(listener.listen(QHostAddress::LocalHost));
        connect(&listener, &QTcpServer::newConnection, &listener, [&] {
            QTcpSocket *socket = listener.nextPendingConnection();
            connect(socket, &QTcpSocket::readyRead, socket, [reply, socket] {
                socket->write(*reply);
                socket->disconnectFromHost();
            });
        });
        FastWatch f;
        QCOMPARE(f.make("run: a, check: 'http://127.0.0.1:"
                     + QByteArray::number(listener.serverPort()) + "/'"),
            QString());
        f.watch->begin();
        QVERIFY(f.awaitTurn());
        f.watch->setOtherDriverStarting(server == u"driver");
        *reply = "HTTP/1.0 200 OK\r\n\r\n";
        f.watch->setOtherDriverStarting(false);
        QVERIFY(f.awaitTurn() && f.awaitTurn());
        QCOMPARE(f.history, expected);
    }

    void findsActivationSockets_data()
    {
        QTest::addColumn<QByteArray>("start");
        QTest::addColumn<QByteArray>("check");
        QTest::addColumn<bool>("isSkipped");
        const auto row = [](const char *start, const char *check, bool isSkipped) {
            QTest::addRow("%s, %s", start, check)
                << QByteArray(start) << QByteArray(check) << isSkipped;
        };
        row("a", "http://127.0.0.1:8080/", true);
        row("a", "tcp://localhost:8080", true);
        row("a", "curl -f localhost:8080/up | grep -q yes", true);
        row("a", "curl -fk \"https://[::1]/\"", true);
        row("a", "curl --unix-socket /var/run/app.sock http://localhost/", true);
        row("a", "socat - ABSTRACT-CONNECT:cache", true);
        row("systemctl start app", "/usr/local/bin/is-up", true);
        row("sudo /bin/systemctl start app.socket", "http://127.0.0.1/", true);
        row("systemctl start app", "systemctl is-active app", false);
        row("a", "test -S /run/app.sock", false);
        row("a", "http://127.0.0.1/", false);
        row("a", "tcp://127.0.0.1:53", false);
        row("a", "tcp://127.0.0.1:9000", false);
        row("systemctl start web", "nc -z localhost 8080", false); // It runs without a network.
        row("docker start web", "docker top web", false);
    }
    void findsActivationSockets()
    {
        QFETCH(QByteArray, start);
        QFETCH(QByteArray, check);
        QFETCH(bool, isSkipped);
        const QStringList listing{u"127.0.0.1:8080   Stream   web.socket    web.service"_s,
            u"[::]:443         Stream   tls.socket"_s,
            u"0.0.0.0:53       Datagram dns.socket    dns.service"_s,
            u"192.0.2.1:9000   Stream   far.socket    far.service"_s,
            u"/run/app.sock    Stream   app.socket    app.service"_s,
            u"/run/docker.sock Stream   docker.socket docker.service"_s,
            u"@cache           Stream   cache.socket  cache.service"_s};
        DriverByHand hand;
        QCOMPARE(hand.make("{name: web, type: exec, stop: b, start: '" + start + "', check: '"
                     + check + "'}"),
            QString());
        const auto probe = localProbeOf(*hand.driver, hand.config.own.as<ExecSettings>());
        QCOMPARE(probe && reachesActivationSocket(probe->reach, listing), isSkipped);
    }

    void checkRunsOnlyWhileSystemdDoesNotHoldItsSocket()
    {
        FastWatch f;
        QCOMPARE(f.make(kStartAndStop + "check: 'touch DIR/app.sock; test -e DIR/up'"), QString());
        const QString socket = f.hand.folder.filePath(u"app.sock"_s);
        const QStringList held{u"echo"_s, socket + u" Stream app.socket app.service"_s};
        for (const QStringList &query : {held, QStringList{u"false"_s}}) {
            f.listSockets = query;
            f.watch->begin();
            QVERIFY(f.awaitTurn());
            QVERIFY(!QFile::exists(socket));
        }
        f.listSockets = {u"true"_s};
        QVERIFY(f.awaitTurn() && f.create(u"up"_s) && f.awaitTurn());
        QCOMPARE(f.history, kRaised);
        f.listSockets = {u"false"_s};
        QVERIFY(f.awaitTurn());
        QCOMPARE(f.history, kRaised);
        f.listSockets = held;
        QVERIFY(f.awaitTurn());
        QCOMPARE(f.history, kRaisedAndCleared);
    }

    void masterRaisesNoAlarm()
    {
        FastWatch f;
        QCOMPARE(f.make(kStartAndStop + "check: 'test -e DIR/up'"), QString());
        f.watch->begin();
        QVERIFY(f.awaitTurn());
        f.hand.driver->setAwaited(true);
        QVERIFY(f.awaitTurn() && f.create(u"up"_s) && f.awaitTurn());
        QCOMPARE(f.history, QStringList());
    }

    void checkLeavesNoDaemonBehind()
    {
        QCOMPARE(::prctl(PR_SET_CHILD_SUBREAPER, 1), 0); // The runner is one, too.
        FastWatch f;
        QCOMPARE(f.make(kStartAndStop
                     + "check: 'test -e DIR/pid || { setsid sleep 1000 & echo $! >DIR/pid; }; "
                       "false'"),
            QString());
        f.watch->begin();
        QVERIFY(f.awaitTurn());
        QFile pid(f.hand.folder.filePath(u"pid"_s));
        QVERIFY(pid.open(QIODevice::ReadOnly));
        const pid_t daemon = pid.readAll().trimmed().toInt();
        QVERIFY(daemon > 0);
        const auto isGone = [daemon] {
            const std::optional<Process> process = readProcess(daemon);
            return !process || process->isDead();
        };
        QVERIFY(QTest::qWaitFor(isGone, 20000));
    }
};

} // namespace clustd::drivers

QTEST_GUILESS_MAIN(clustd::drivers::TestSecondCopy)
#include "tst_second_copy.moc"
