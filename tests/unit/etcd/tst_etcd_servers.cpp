// Does a machine stay logged in, however a release of etcd says that its token is no longer good?
// The real ones are asked in tests/integration/etcd.

#include "etcd/etcd_register.h"
#include "etcd/servers.h"
#include "etcd/watch.h"
#include "support/refused_threads.h"
#include "util/host_lookup.h"

#include <QJsonDocument>
#include <QTcpServer>
#include <QTcpSocket>
#include <QTest>

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;
using namespace clustd;
using namespace clustd::etcd;

namespace {

/// Speaks as etcd's gateway does where there are users.
class Gateway
{
public:
    Gateway()
    {
        server.listen(QHostAddress::LocalHost);
        QObject::connect(&server, &QTcpServer::newConnection, &server, [this] {
            QTcpSocket *socket = server.nextPendingConnection();
            QObject::connect(socket, &QTcpSocket::disconnected, socket, &QObject::deleteLater);
            QObject::connect(
                socket, &QTcpSocket::readyRead, &server, [this, socket] { answer(*socket); });
        });
    }
    [[nodiscard]] QUrl url() const
    {
        return QUrl(u"http://127.0.0.1:%1"_s.arg(server.serverPort()));
    }

    QTcpServer server;
    QByteArray password = "secret";
    QByteArray token = "first";
    QByteArray refusal; ///< Of another token; empty: it hangs up
    bool ignoresOtherTokens = false; ///< As etcd does after a restore.
    bool holdsLogins = false;
    int logins = 0;
    int watches = 0;
    QTcpSocket *stream = nullptr; ///< The connection of the latest watch.
    std::function<void()> onLogin; ///< Once

private:
    void answer(QTcpSocket &socket)
    {
        const QByteArray asked = socket.property("asked").toByteArray() + socket.readAll();
        socket.setProperty("asked", asked);
        const qsizetype end = asked.indexOf("\r\n\r\n");
        if (end < 0 || !asked.endsWith('}'))
            return;
        socket.setProperty("asked", QByteArray());
        if (asked.startsWith("POST /v3/watch")) {
            ++watches;
            stream = &socket;
            socket.write("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n");
            return;
        }
        const bool isLogin = asked.startsWith("POST /v3/auth/authenticate");
        logins += isLogin ? 1 : 0;
        if (const auto act = isLogin ? std::exchange(onLogin, {}) : nullptr)
            act();
        if (isLogin && holdsLogins)
            return;
        const QByteArray shown
            = QJsonDocument::fromJson(asked.mid(end + 4))[u"password"].toString().toUtf8();
        if (isLogin && shown == password)
            say(socket, "200 OK", "{\"token\":\"" + token + "\"}");
        else if (isLogin)
            say(socket, "400 Bad Request", R"({"message":"invalid user ID or password","code":3})");
        else if (asked.toLower().contains("authorization: " + token + "\r\n"))
            say(socket, "200 OK", R"({"result":{"ID":"7","TTL":"60"}})");
        else if (!asked.toLower().contains("authorization: "))
            say(socket, "400 Bad Request", R"({"message":"user name is empty","code":3})");
        else if (ignoresOtherTokens)
            return;
        else if (refusal.isEmpty())
            socket.close();
        else
            say(socket, "401 Unauthorized", refusal);
    }
    static void say(QTcpSocket &socket, const QByteArray &status, const QByteArray &body)
    {
        socket.write("HTTP/1.1 " + status + "\r\nContent-Type: application/json\r\nContent-Length: "
            + QByteArray::number(body.size()) + "\r\n\r\n" + body);
    }
};

Result<QJsonObject> answerOf(Servers &servers, Urgency urgency = Urgency::Now)
{
    std::optional<Result<QJsonObject>> answer;
    servers.ask(
        u"/v3/lease/keepalive"_s, {{u"ID"_s, u"7"_s}},
        [&answer](const Result<QJsonObject> &said) { answer = said; }, urgency);
    if (!QTest::qWaitFor([&answer] { return answer.has_value(); }, 30'000))
        return fail(ErrorCode::Timeout, {}, u"silence"_s);
    return *answer;
}

Credentials credentialsFor(const Gateway &gateway)
{
    return {{gateway.url()}, {}, u"clustd"_s, u"secret"_s};
}

} // namespace

class TestEtcdServers : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void aNameIsReachedWithoutAThreadForItsLookup()
    {
        const Gateway gateway;
        Credentials credentials = credentialsFor(gateway);
        // Only its last addresses are known, and nothing listens at the first.
        const QString name = u"etcd.invalid"_s;
        restoreLastAddresses(name, u"127.0.0.9 127.0.0.1"_s);
        credentials.endpoints.front().setHost(name);
        std::optional<test::RefusedThreads> refused(std::in_place);
        Servers servers(credentials, {1s, 5s, 1s});
        QObject waiter;
        bool isLookedUp = false;
        lookUpHost(name, LastAddresses::WithoutThread, &waiter,
            [&](const QHostInfo &) { isLookedUp = true; });
        QTRY_VERIFY(isLookedUp);
        refused.reset();
        const Result<QJsonObject> answer = answerOf(servers);
        QVERIFY2(answer, answer ? "" : qPrintable(answer.error().text()));
    }

    void aTokenThatIsRefusedIsRenewed_data()
    {
        QTest::addColumn<QByteArray>("refusal");
        QTest::newRow("plainly")
            << R"({"error":"etcdserver: invalid auth token","message":"etcdserver: invalid auth token","code":16})"_ba;
        QTest::newRow("in a stream")
            << R"({"error":{"grpc_code":16,"http_code":401,"message":"etcdserver: invalid auth token","http_status":"Unauthorized"}})"_ba;
        QTest::newRow("without a word") << QByteArray();
    }
    void aTokenThatIsRefusedIsRenewed()
    {
        QFETCH(QByteArray, refusal);
        Gateway gateway;
        gateway.refusal = refusal;
        Servers servers(credentialsFor(gateway), {1s, 10s, 1s});
        QVERIFY(answerOf(servers));
        QVERIFY(answerOf(servers));
        QCOMPARE(gateway.logins, 1);
        gateway.token = "second";
        const Result<QJsonObject> answer = answerOf(servers);
        QVERIFY2(answer, answer ? "" : qPrintable(answer.error().text()));
        QCOMPARE(gateway.logins, 2);
    }

    void aTokenThatARestoredServerIgnoresIsRenewed()
    {
        Gateway gateway;
        Servers servers(credentialsFor(gateway), {100ms, 400ms, 10ms});
        QVERIFY(answerOf(servers, Urgency::CanWait));
        gateway.token = "second";
        gateway.ignoresOtherTokens = true;
        QVERIFY(!answerOf(servers));
        QVERIFY(QTest::qWaitFor([&] { return answerOf(servers).has_value(); }, 30'000));
        QCOMPARE(gateway.logins, 2);
    }

    void aSlowLoginIsRepeatedOnlyForTheLease()
    {
        Gateway busy;
        busy.holdsLogins = true;
        Credentials credentials = credentialsFor(busy);
        credentials.endpoints << busy.url();
        Servers servers(credentials, {50ms, 300ms, 10ms});
        for (int request = 0; request < 3; ++request)
            QVERIFY(!answerOf(servers));
        QCOMPARE(busy.logins, 1);
        busy.holdsLogins = false;
        servers.logIn([](const Result<void> &) {}, Urgency::Lease);
        QTRY_COMPARE(servers.token(), busy.token);
    }

    void aRequestThatCanWaitLetsTheMastersLogInFirst()
    {
        Gateway gateway;
        gateway.refusal = R"({"message":"etcdserver: invalid auth token","code":16})";
        Servers servers(credentialsFor(gateway), {1s, 1h, 1s});
        QVERIFY(answerOf(servers, Urgency::CanWait));
        gateway.token = "second";
        servers.forgetToken();
        bool isLoggedIn = false;
        servers.logIn(
            [&isLoggedIn](const Result<void> &result) { isLoggedIn = result.has_value(); });
        // Three probes take longer than the login would.
        for (int round = 0; round < 3; ++round) {
            QEventLoop loop;
            servers.probe(0, [&loop](const Result<QJsonObject> &) { loop.quit(); });
            loop.exec();
        }
        QCOMPARE(gateway.logins, 1);
        QVERIFY(answerOf(servers, Urgency::Lease));
        QVERIFY(isLoggedIn);
    }

    void aLoginAvoidsAServerThatHangs()
    {
        Gateway hung;
        hung.server.pauseAccepting();
        Gateway working;
        Credentials credentials = credentialsFor(hung);
        credentials.endpoints << working.url();
        Servers servers(credentials, {50ms, 10s, 10ms});
        QVERIFY(answerOf(servers));
        QCOMPARE(working.logins, 1);
    }

    void readsThatCanWaitDoNotPileUp()
    {
        Gateway gateway;
        EtcdRegister reg(credentialsFor(gateway), {u"/clustd"_s, u"web"_s, NodeId{"n1"}},
            election::Timing::derive(20s));
        int answers = 0;
        connect(&reg, &EtcdRegister::heard, this, [&answers] { ++answers; });
        for (std::uint64_t number = 1; number <= 5; ++number)
            reg.call({number, std::nullopt, true});
        QTRY_VERIFY(answers > 0);
        QVERIFY(answerOf(reg.servers()));
        QCOMPARE(answers, 1);
    }

    void aWatchThatIsCatchingUpIsKept()
    {
        Gateway gateway;
        Servers servers(credentialsFor(gateway), {100ms, 300ms, 10ms});
        Watch watch(servers, "/clustd/");
        watch.begin();
        QTRY_COMPARE_WITH_TIMEOUT(gateway.watches, 1, 30'000);
        watch.expect(1000);
        QTimer backlog;
        connect(&backlog, &QTimer::timeout, gateway.stream,
            [&gateway] { gateway.stream->write("3\r\n{}\n\r\n"); });
        backlog.start(20ms);
        QVERIFY(!QTest::qWaitFor([&gateway] { return gateway.watches > 1; }, 1300));
        backlog.stop();
        QTRY_COMPARE_WITH_TIMEOUT(gateway.watches, 2, 30'000);
    }

    /// Each login costs etcd dearly, and all machines have the same password.
    void aRefusedLoginIsNotTriedAgainAtOnce()
    {
        Gateway gateway;
        gateway.password = "another";
        Servers servers(credentialsFor(gateway), {1s, 10s, 1h});
        for (int i = 0; i < 5; ++i) {
            const Result<QJsonObject> refusal = answerOf(servers);
            QVERIFY(!refusal);
            QVERIFY2(refusal.error().what.contains(u"login as clustd: "),
                qPrintable(refusal.error().text()));
        }
        QCOMPARE(gateway.logins, 1);
        Credentials renewed = credentialsFor(gateway);
        renewed.password = u"another"_s;
        servers.renew(renewed);
        QVERIFY(answerOf(servers));
    }

    void aPasswordThatComesDuringALoginIsTried()
    {
        Gateway gateway;
        gateway.password = "another";
        Servers servers(credentialsFor(gateway), {1s, 10s, 1h});
        Credentials renewed = credentialsFor(gateway);
        renewed.password = u"another"_s;
        gateway.onLogin = [&] { servers.renew(renewed); };
        const Result<QJsonObject> answer = answerOf(servers);
        QVERIFY2(answer, answer ? "" : qPrintable(answer.error().text()));
        QCOMPARE(gateway.logins, 2);
    }
};

QTEST_GUILESS_MAIN(TestEtcdServers)
#include "tst_etcd_servers.moc"
