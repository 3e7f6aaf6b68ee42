// Does whoever asks over HTTP get the truth, only what is for them, and in time, whatever others do
// to the same port?

#include "http/event_stream.h"
#include "http/metrics.h"
#include "http/server.h"
#include "support/patience.h"
#include "support/refused_threads.h"
#include "unit/control/sample_status.h"

#include <QElapsedTimer>
#include <QJsonDocument>
#include <QJsonObject>
#include <QRegularExpression>
#include <QTcpServer>
#include <QTcpSocket>
#include <QTest>

#include <memory>

using namespace clustd;
using namespace clustd::http;
using namespace std::chrono_literals;
using namespace Qt::Literals::StringLiterals;
using test::kPatience;

namespace {

constexpr int kWait = 10'000 * kPatience;
constexpr Duration kHeartbeat = 200ms * kPatience;
const std::string kToken = "a-token-of-this-test";

/// A machine as the server sees it.
class Machine final : public Backend
{
public:
    Machine()
    {
        status.nodes[0].drivers[0].output = u"password=hunter2"_s;
        for (int i = 1; i <= 3; ++i)
            happen(u"link-up"_s);
    }

    [[nodiscard]] control::ClusterStatus clusterStatus() const override
    {
        ++timesAsked;
        return status;
    }
    [[nodiscard]] std::vector<control::LinkRow> clusterLinks() const override { return {}; }
    [[nodiscard]] PlannedWorkSummary plannedWork(
        const control::ClusterStatus & /*status*/) const override
    {
        return {};
    }
    [[nodiscard]] Events eventsAfter(std::optional<quint64> since, std::size_t most) const override
    {
        Events found{{}, events.size()};
        for (const control::EventEntry &entry : events) {
            if (since && entry.seq > *since && found.entries.size() < most)
                found.entries.push_back(entry);
        }
        if (!found.entries.empty())
            found.next = found.entries.back().seq;
        return found;
    }

    void happen(const QString &name)
    {
        events.push_back({events.size() + 1, u"2026-01-01T00:00:00.000Z"_s, 1, u"cm-1"_s, 1, name,
            {{u"output"_s, u"password=hunter2"_s}}});
    }

    control::ClusterStatus status = control::sampleStatus();
    std::vector<control::EventEntry> events;
    mutable int timesAsked = 0;
};

struct Answer
{
    int status = 0; ///< 0: none came
    QByteArray head;
    QByteArray body;
};

Answer parsed(const QByteArray &bytes)
{
    const qsizetype end = bytes.indexOf("\r\n\r\n");
    return end < 0 ? Answer()
                   : Answer{bytes.mid(9, 3).toInt(), bytes.left(end), bytes.mid(end + 4)};
}

class Client
{
public:
    explicit Client(quint16 port) { m_socket.connectToHost(QHostAddress::LocalHost, port); }
    /// Connects from 127.0.0.@p host.
    Client(quint16 port, int host)
    {
        m_socket.bind(QHostAddress(u"127.0.0.%1"_s.arg(host)));
        m_socket.connectToHost(QHostAddress::LocalHost, port);
    }

    [[nodiscard]] bool awaitConnection() { return m_socket.waitForConnected(kWait); }
    void say(const QByteArray &text) { m_socket.write(text); }
    [[nodiscard]] QByteArray heard()
    {
        m_heard += m_socket.readAll();
        return m_heard;
    }
    [[nodiscard]] bool isClosed() { return m_socket.state() == QAbstractSocket::UnconnectedState; }
    /// Until the other side closes, while the event loop of this thread, which the server asks,
    /// turns.
    [[nodiscard]] QByteArray all()
    {
        return QTest::qWaitFor([this] { return isClosed(); }, kWait) ? heard() : QByteArray();
    }
    /// The same while it stands still.
    [[nodiscard]] QByteArray allWhileStalled()
    {
        m_socket.waitForConnected(kWait);
        while (m_socket.waitForReadyRead(kWait)) { }
        return heard();
    }

private:
    QTcpSocket m_socket;
    QByteArray m_heard;
};

QByteArray request(
    const QByteArray &path, const QByteArray &method = "GET", const QByteArray &headers = {})
{
    return method + ' ' + path + " HTTP/1.1\r\nHost: x\r\n" + headers + "\r\n";
}

} // namespace

class TestHttpServer : public QObject
{
    Q_OBJECT

    SystemClock m_clock;
    std::unique_ptr<Machine> m_machine;
    std::unique_ptr<Server> m_server;

    Server::Settings settings() const
    {
        const Endpoint any{u"127.0.0.1"_s, 0};
        return {any, any, {}, kHeartbeat, u"web"_s, u"cm-1"_s};
    }
    /// @p ago: since when the event loop of the node stands still
    void publish(Standing standing, Duration lease = 1h, Duration ago = {})
    {
        const Instant now = m_clock.now();
        m_server->publish({standing, now + lease, now - ago});
    }
    Answer ask(
        const QByteArray &path, const QByteArray &method = "GET", const QByteArray &headers = {})
    {
        Client client(m_server->webPort());
        client.say(request(path, method, headers));
        return parsed(client.all());
    }
    QByteArray askAgent(const QByteArray &said = {})
    {
        Client client(m_server->agentPort());
        client.say(said);
        return client.all();
    }

private Q_SLOTS:
    void init()
    {
        QTest::failOnWarning(QRegularExpression(u".*"_s));
        m_machine = std::make_unique<Machine>();
        m_server = std::make_unique<Server>(*m_machine, m_clock);
        const auto started = m_server->start(settings());
        QVERIFY2(started, started ? "" : qPrintable(started.error().text()));
    }
    void cleanup()
    {
        m_server.reset();
        m_machine.reset();
    }

    void aRefusedThreadIsStartedByARetry()
    {
        {
            const test::RefusedThreads refused;
            QVERIFY(!m_server->start(settings()));
        }
        QVERIFY(m_server->retry());
        QCOMPARE(ask("/nothing").status, 404);
    }

    void eachPathHasItsAnswer_data()
    {
        QTest::addColumn<Standing>("standing");
        QTest::addColumn<QByteArray>("path");
        QTest::addColumn<int>("status");
        for (const QByteArray &group : {""_ba, "/groups/main"_ba}) {
            const auto row = [&](Standing standing, const QByteArray &path, int status) {
                QTest::addRow("%s of %d", (group + path).constData(), int(standing))
                    << standing << group + path << status;
            };
            for (const QByteArray &path : {"/master"_ba, "/primary"_ba}) {
                row(Standing::Active, path, 200);
                row(Standing::Follower, path, 503);
            }
            for (const QByteArray &path : {"/replica"_ba, "/backup"_ba}) {
                row(Standing::Active, path, 503);
                row(Standing::Follower, path, 200);
                row(Standing::Maintenance, path, 503);
            }
            row(Standing::Follower, "/health", 200);
            row(Standing::Follower, "/cluster", 200);
            if (hasMetrics())
                row(Standing::Follower, "/metrics", 200);
            row(Standing::Follower, "/index.html", 404);
            row(Standing::Follower, "/master/", 404);
        }
        QTest::newRow("another group") << Standing::Active << "/groups/db/master"_ba << 404;
    }

    void eachPathHasItsAnswer()
    {
        QFETCH(Standing, standing);
        QFETCH(QByteArray, path);
        QFETCH(int, status);
        publish(standing);
        for (const QByteArray &method : {"GET"_ba, "HEAD"_ba, "OPTIONS"_ba}) {
            const Answer answer = ask(path, method);
            QCOMPARE(answer.status, status);
            const bool isPage = path.endsWith("/cluster") || path.endsWith("/metrics");
            QCOMPARE(answer.body.isEmpty(), method == "HEAD" || (method == "OPTIONS" && isPage));
            QCOMPARE(answer.head.contains("Allow: GET, HEAD, OPTIONS"), method == "OPTIONS");
        }
        QCOMPARE(ask(path, "POST", "Content-Length: 0\r\n").status, 405);
        QVERIFY(ask(path).head.contains("X-Frame-Options: DENY"));
    }

    void aReplicaMayBeAskedHowFarItIsBehind()
    {
        const auto statusOf = [this](const QByteArray &query, std::int64_t lag) {
            const Instant now = m_clock.now();
            m_server->publish({Standing::Follower, now, now, lag});
            return ask("/replica" + query).status;
        };
        QCOMPARE(statusOf({}, 3 << 20), 200);
        QCOMPARE(statusOf("?lag=3MB", 3 << 20), 200);
        QCOMPARE(statusOf("?lag=2MB", 3 << 20), 503);
        QCOMPARE(statusOf("?lag=1GB", -1), 503);
        QCOMPARE(statusOf("?lag=much", 0), 400);
    }

    void whatOlderLoadBalancersSayIsUnderstood()
    {
        publish(Standing::Active);
        Client client(m_server->webPort());
        client.say("OPTIONS /master HTTP/1.0\r\n\r\n");
        QCOMPARE(parsed(client.all()).status, 200);
    }

    void aStalledLoopIsNoMaster()
    {
        publish(Standing::Active, 1h, 2 * kHeartbeat);
        for (const QByteArray &path : {"/master"_ba, "/health"_ba}) {
            Client client(m_server->webPort());
            client.say(request(path));
            const Answer answer = parsed(client.allWhileStalled());
            QCOMPARE(answer.status, 503);
            QCOMPARE(answer.body, "stalled\n"_ba);
        }
        Client agent(m_server->agentPort());
        QCOMPARE(agent.allWhileStalled(), "ready down#stalled\n"_ba);
        Client metrics(m_server->webPort());
        metrics.say(request("/metrics"));
        const Answer stalled = parsed(metrics.allWhileStalled());
        QVERIFY2(stalled.body.contains(hasMetrics() ? "clustd_up{cluster=\"web\"} 0"
                                                    : "built without prometheus-cpp"),
            stalled.body);
        Client cluster(m_server->webPort());
        cluster.say(request("/cluster"));
        QCOMPARE(parsed(cluster.allWhileStalled()).status, 503);
        // It turns again, and is asked whether it does.
        QCOMPARE(ask("/master").status, 200);
        QCOMPARE(ask("/cluster").status, 200);
        QCOMPARE(askAgent(), "ready up\n"_ba);
    }

    void aLeaseThatEndsMeanwhileIsNoMaster()
    {
        publish(Standing::Active, -1ms);
        Client client(m_server->webPort());
        client.say(request("/master"));
        const Answer answer = parsed(client.allWhileStalled());
        QCOMPARE(answer.status, 503);
        QCOMPARE(answer.body, "lease expired\n"_ba);
    }

    void onlyWhoHasTheTokenReadsMoreThanYesOrNo()
    {
        Server::Settings closed = settings();
        closed.token = kToken;
        QVERIFY(m_server->start(closed));
        publish(Standing::Active);
        const QByteArray right = "Authorization: Bearer " + QByteArray::fromStdString(kToken);
        for (const QByteArray &path : {"/cluster"_ba, "/events"_ba, "/metrics"_ba}) {
            for (const QByteArray &wrong : {""_ba, "Authorization: Bearer wrong\r\n"_ba,
                     "Authorization: Bearer\r\n"_ba, "Authorization: Basic YTpi\r\n"_ba,
                     right + "x\r\n", right.chopped(1) + "\r\n"}) {
                const Answer refused = ask(path, "GET", wrong);
                QCOMPARE(refused.status, 401);
                QVERIFY(refused.head.contains("WWW-Authenticate: Bearer"));
            }
            for (QByteArray word : {"Bearer"_ba, "bearer"_ba}) // RFC 7235, section 2.1
                QCOMPARE(
                    ask(path, "HEAD", QByteArray(right).replace("Bearer", word) + "\r\n").status,
                    path == "/metrics" && !hasMetrics() ? 501 : 200);
        }
        QCOMPARE(ask("/master").status, 200);
        QCOMPARE(ask("/health").status, 200);
        QCOMPARE(ask("/replica").status, 503);
    }

    void whatDriversPrintedIsWithheld()
    {
        publish(Standing::Active);
        const Answer cluster = ask("/cluster");
        QVERIFY(cluster.head.contains("application/json"));
        const QJsonObject shown = QJsonDocument::fromJson(cluster.body).object();
        QCOMPARE(shown, control::toJson(control::withholdOutput(m_machine->status)));
        QVERIFY(!cluster.body.contains("hunter2"));
        QVERIFY(!ask("/metrics").body.contains("hunter2"));
    }

    void manyWhoAskCostOneStatus()
    {
        publish(Standing::Active);
        std::vector<std::unique_ptr<Client>> clients;
        for (int i = 0; i < 40; ++i) {
            clients.push_back(std::make_unique<Client>(m_server->webPort()));
            clients.back()->say(request("/cluster"));
        }
        QElapsedTimer timer;
        timer.start();
        for (const auto &client : clients)
            QCOMPARE(parsed(client->all()).status, 200);
        const auto most = 2 + timer.elapsed() / (Duration(100ms) / 1ms);
        QVERIFY2(m_machine->timesAsked <= most, qPrintable(QString::number(m_machine->timesAsked)));
    }

    void nameOfAnEventIsOneField()
    {
        control::EventEntry entry;
        entry.event = u"odd\r\nretry: 9"_s;
        const QByteArray text = QByteArray::fromStdString(toText(entry));
        QVERIFY2(text.startsWith("id: 0\nevent: odd%0D%0Aretry%3A%209\ndata: {"), text.constData());
    }

    void eventsFollowEachOther()
    {
        publish(Standing::Active);
        Client fresh(m_server->webPort());
        fresh.say(request("/events"));
        Client again(m_server->webPort());
        again.say(request("/events", "GET", "Last-Event-ID: 1\r\n"));
        Client query(m_server->webPort());
        query.say(request("/events?since=0"));
        QTRY_VERIFY_WITH_TIMEOUT(again.heard().contains("id: 3\n"), kWait);
        QVERIFY(again.heard().contains("Content-Type: text/event-stream"));
        QVERIFY(!again.heard().contains("id: 1\n"));
        QTRY_VERIFY_WITH_TIMEOUT(query.heard().contains("id: 1\n"), kWait);
        QTRY_VERIFY_WITH_TIMEOUT(fresh.heard().contains("retry: 1000"), kWait);

        for (int i = 4; i <= 6; ++i) {
            m_machine->happen(u"active"_s);
            m_server->noteEvents();
            const QByteArray id = "id: " + QByteArray::number(i) + "\nevent: active\ndata: {";
            for (Client *client : {&fresh, &again, &query})
                QTRY_VERIFY_WITH_TIMEOUT(client->heard().contains(id), kWait);
        }
        QVERIFY(!fresh.heard().contains("id: 3\n"));
        QVERIFY(fresh.heard().contains("\"group\":\"main\""));
        QVERIFY(!query.heard().contains("hunter2"));
        QCOMPARE(ask("/events", "GET", "Last-Event-ID: x\r\n").status, 400);
    }

    void aHundredEventsAtATimeComeWhole()
    {
        for (int i = 0; i < 1000; ++i)
            m_machine->happen(u"driver-started"_s);
        Client client(m_server->webPort());
        client.say(request("/events?since=0"));
        QTRY_VERIFY_WITH_TIMEOUT(client.heard().contains("id: 1003\n"), kWait);
        QCOMPARE(client.heard().count("\nevent: "), 1003);
    }

    void whoFollowsTakesNobodysPlace()
    {
        std::vector<std::unique_ptr<Client>> followers;
        for (int i = 0; i < 33; ++i) {
            followers.push_back(std::make_unique<Client>(m_server->webPort(), 1 + i / 8));
            followers.back()->say(request("/events"));
        }
        const auto count = [&](const QByteArray &status) {
            return std::count_if(followers.begin(), followers.end(), [&](const auto &client) {
                return client->heard().startsWith("HTTP/1.1 " + status);
            });
        };
        QTRY_COMPARE_WITH_TIMEOUT(count("503"), 1, kWait);
        QTRY_COMPARE_WITH_TIMEOUT(count("200"), 32, kWait);
        followers.clear();
        // One that has left is noticed when it is sent something.
        const auto hasPlace = [&] {
            m_machine->happen(u"active"_s);
            m_server->noteEvents();
            Client client(m_server->webPort());
            client.say(request("/events"));
            return QTest::qWaitFor([&] { return client.heard().contains("\r\n\r\n"); }, kWait)
                && parsed(client.heard()).status == 200;
        };
        QTRY_VERIFY_WITH_TIMEOUT(hasPlace(), kWait);
    }

    void oneAddressCannotTakeAllStreams()
    {
        std::vector<std::unique_ptr<Client>> followers;
        const auto follow = [&](int host) {
            Client &client
                = *followers.emplace_back(std::make_unique<Client>(m_server->webPort(), host));
            client.say(request("/events"));
            return QTest::qWaitFor([&] { return client.heard().contains("\r\n\r\n"); }, kWait)
                ? parsed(client.heard()).status
                : 0;
        };
        for (int i = 0; i < 8; ++i)
            QCOMPARE(follow(1), 200);
        QCOMPARE(follow(1), 503);
        QCOMPARE(follow(2), 200);
        QCOMPARE(ask("/cluster").status, 200);
    }

    /// Each address has its limit, and the oldest gives way: a flood keeps nobody out.
    void manyIdleConnectionsKeepNobodyOut()
    {
        publish(Standing::Active);
        std::vector<std::unique_ptr<Client>> idle;
        for (int i = 0; i < 300; ++i) {
            idle.push_back(std::make_unique<Client>(m_server->webPort()));
            // After an overflow of the backlog, it could arrive later and displace the request.
            QVERIFY(idle.back()->awaitConnection());
            idle.back()->say("GET /mas");
        }
        QCOMPARE(ask("/master").status, 200);
        std::vector<std::unique_ptr<Client>> mute;
        for (int i = 0; i < 300; ++i) {
            mute.push_back(std::make_unique<Client>(m_server->agentPort()));
            QVERIFY(mute.back()->awaitConnection());
        }
        QCOMPARE(askAgent(), "ready up\n"_ba);
    }

    void aSlowClientIsShownTheDoor()
    {
        publish(Standing::Active);
        Client slow(m_server->webPort());
        slow.say("GET /master HTTP/1.1\r\n");
        QElapsedTimer timer;
        timer.start();
        // A line now and then is no way to stay.
        while (!slow.isClosed() && timer.elapsed() < kWait) {
            slow.say("X-Patience: 1\r\n");
            QTest::qWait(100);
        }
        QVERIFY(slow.isClosed());
        QCOMPARE(parsed(slow.heard()).status, 0);
        QCOMPARE(ask("/master").status, 200);
    }

    void aHeadWithoutEndIsRefused()
    {
        Client client(m_server->webPort());
        client.say("GET /master HTTP/1.1\r\nX: " + QByteArray(64 * 1024, 'x') + "\r\n\r\n");
        QVERIFY(parsed(client.all()).status != 200);
    }

    void aLongBodyIsRefusedBeforeItsEnd()
    {
        Client small(m_server->webPort());
        small.say(request("/master", "POST", "Content-Length: 1024\r\n") + QByteArray(1024, 'x'));
        QCOMPARE(parsed(small.all()).status, 405);

        // A server that waited for the rest would close the connection only after 10 s.
        Client large(m_server->webPort());
        large.say(request("/master", "POST", "Content-Length: 1000000000\r\n")
            + QByteArray(64 * 1024, 'x'));
        QTRY_VERIFY_WITH_TIMEOUT(large.isClosed(), 5000);
    }

    void theAgentSaysOneLine()
    {
        publish(Standing::Active);
        QCOMPARE(askAgent(), "ready up\n"_ba);
        QCOMPARE(askAgent("whatever agent-send says\n"), "ready up\n"_ba);
        publish(Standing::Demoting);
        QCOMPARE(askAgent(), "drain\n"_ba);
        publish(Standing::Maintenance);
        QCOMPARE(askAgent(), "maint\n"_ba);
        publish(Standing::Follower);
        QCOMPARE(askAgent(), "ready down\n"_ba);
    }

    void aPortThatIsTakenIsNamedAndTriedAgain()
    {
        QTcpServer other;
        QVERIFY(other.listen(QHostAddress::LocalHost));
        Server::Settings taken = settings();
        taken.agent->port = other.serverPort();
        const auto refused = m_server->start(taken);
        QVERIFY(!refused);
        QCOMPARE(refused.error().where, u"http.agent: 127.0.0.1:%1"_s.arg(other.serverPort()));
        QCOMPARE(refused.error().what, u"another program is using this port"_s);
        QVERIFY(!m_server->retry());
        // The other port is served all the same, and stays as it is.
        publish(Standing::Active);
        QCOMPARE(ask("/master").status, 200);
        const quint16 port = m_server->webPort();
        other.close();
        QVERIFY(m_server->retry());
        QCOMPARE(askAgent(), "ready up\n"_ba);
        QCOMPARE(m_server->webPort(), port);

        taken.agent = Endpoint{u"192.0.2.1"_s, 3081};
        QCOMPARE(m_server->start(taken).error().what, u"this machine has no such address"_s);
    }

    void countersSurviveAReload()
    {
        if (!hasMetrics())
            QSKIP("needs prometheus-cpp");
        m_server->count({1, {}, 0, u"cm-1"_s, 1, u"promoting"_s, {}});
        QVERIFY(m_server->start(settings()));
        publish(Standing::Active);
        const QByteArray metrics = ask("/metrics").body;
        QVERIFY2(metrics.contains(
                     "\nclustd_elections_total{cluster=\"web\",group=\"main\",result=\"won\"} 1\n"),
            metrics);
    }

    void itEndsWhileOthersWait()
    {
        publish(Standing::Active);
        Client follower(m_server->webPort());
        follower.say(request("/events"));
        QTRY_VERIFY_WITH_TIMEOUT(follower.heard().contains("retry"), kWait);
        publish(Standing::Active, 1h, 2 * kHeartbeat);
        Client waiting(m_server->webPort());
        waiting.say(request("/master"));
        Client half(m_server->webPort());
        half.say("GET");
        m_server->stop();
        QVERIFY(!parsed(waiting.all()).head.contains("200"));
        QTRY_VERIFY_WITH_TIMEOUT(follower.isClosed() && half.isClosed(), kWait);
    }
};

QTEST_GUILESS_MAIN(TestHttpServer)
#include "tst_http_server.moc"
