// Do programs of this machine reach its daemon over the Unix socket, and is none kept out by
// another user's, by one that sends nonsense or by a long path?

#include "control/control_client.h"
#include "control/majority_finder.h"
#include "link/local_channel.h"
#include "serving/local_clients.h"

#include <QDir>
#include <QTemporaryDir>
#include <QTest>

#include <memory>
#include <vector>

#include <sys/socket.h>
#include <unistd.h>

using namespace clustd;
using namespace clustd::serving;
using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

Descriptor newSocket()
{
    return Descriptor(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
}

/// Answers each request with its method.
class Daemon
{
public:
    explicit Daemon(const QString &path)
    {
        Descriptor listening = newSocket();
        if (!link::LocalAddress(path).bind(listening.get()) || ::listen(listening.get(), 64) != 0)
            qFatal("cannot listen at %s", qPrintable(path));
        clients = std::make_unique<LocalClients>(std::move(listening), u"cm-1"_s);
        QObject::connect(clients.get(), &LocalClients::up, clients.get(),
            [this](const mesh::ClientInfo &client) { ups.push_back(client); });
        QObject::connect(clients.get(), &LocalClients::down, clients.get(), [this] { ++downs; });
        QObject::connect(clients.get(), &LocalClients::received, clients.get(),
            [this](mesh::ClientId id, const wire::Content &content) {
                if (const auto *request = std::get_if<wire::Request>(&content))
                    clients->send(
                        id, wire::Response{request->id, {{u"was"_s, request->method}}, {}});
            });
    }
    std::unique_ptr<LocalClients> clients;
    std::vector<mesh::ClientInfo> ups;
    int downs = 0;
};

std::unique_ptr<control::ControlClient> clientOf(const QString &path)
{
    control::ControlClient::Setup setup;
    QUrl uri;
    uri.setScheme(u"unix"_s);
    uri.setPath(path);
    setup.uris = {uri};
    auto client = std::make_unique<control::ControlClient>(std::move(setup));
    client->open();
    return client;
}

} // namespace

class TestLocalClients : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void aRequestIsAnswered_data()
    {
        QTest::addColumn<QString>("folder");
        QTest::newRow("a short path") << u"a"_s;
        QTest::newRow("one that is too long for a socket") << QString(200, u'a');
        QTest::newRow("one with blanks and umlauts") << u"Größe 1"_s;
    }
    void aRequestIsAnswered()
    {
        QFETCH(QString, folder);
        const QTemporaryDir temporary;
        QVERIFY(QDir(temporary.path()).mkdir(folder));
        const QString path = temporary.filePath(folder + u"/control"_s);
        Daemon daemon(path);
        const auto client = clientOf(path);
        QString answer;
        client->request(u"get_master"_s, {}, 5s, [&](const control::ControlClient::Answer &given) {
            answer = given ? given->value(u"was"_s).toString() : given.error().message;
        });
        QTRY_COMPARE(answer, u"get_master"_s);
        QCOMPARE(client->server(), u"cm-1"_s);
        QCOMPARE(daemon.ups.size(), 1U);
        QCOMPARE(daemon.ups[0].role, crypto::PeerRole::Admin);
        client->close();
        QTRY_COMPARE(daemon.downs, 1);
    }

    void whereNobodyListensTheRequestFails()
    {
        const QTemporaryDir temporary;
        const auto client = clientOf(temporary.filePath(u"control"_s));
        QString code;
        client->request(u"get_master"_s, {}, 5s, [&](const control::ControlClient::Answer &given) {
            code = given ? QString() : given.error().code;
        });
        QTRY_COMPARE(code, QString::fromLatin1(control::kUnreachable));
    }

    void errorsDoNotBeginWithTheSocketPath()
    {
        const QTemporaryDir temporary;
        const QString path = temporary.filePath(u"control"_s);
        const QString uri = u"unix:"_s + path;
        QString text;
        const auto client = clientOf(path);
        client->request(u"get_master"_s, {}, 5s, [&](const control::ControlClient::Answer &given) {
            text = given ? QString() : control::toError(given.error(), uri).text();
        });
        QTRY_VERIFY2(text.startsWith(u"no connection to %1: "_s.arg(path)), qPrintable(text));

        const wire::ResponseError refusal{u"refused"_s, u"cm-2 is a witness"_s, {}};
        QCOMPARE(control::toError(refusal, uri).text(), refusal.message);
        QCOMPARE(control::toError(refusal, u"ws://cm-1:3001"_s).where, u"ws://cm-1:3001"_s);
    }

    /// A member of the group may not read the secret, and `clustd watch` looks elsewhere.
    void withoutASecretNobodyElseIsAsked()
    {
        control::MajorityFinder scout({}, u"clustd"_s);
        bool isOver = false;
        connect(&scout, &control::MajorityFinder::exhausted, this, [&isOver] { isOver = true; });
        scout.look({QUrl(u"ws://127.0.0.1:1"_s)});
        QTRY_VERIFY(isOver);
    }

    void nonsenseEndsTheConnectionAndNoOther_data()
    {
        QTest::addColumn<QByteArray>("bytes");
        QTest::newRow("another protocol") << QByteArray("GET / HTTP/1.1\r\n\r\n");
        QTest::newRow("no CBOR") << QByteArray("\0\0\0\4nono", 8);
        QTest::newRow("a length that nothing has") << QByteArray("\xff\xff\xff\xff", 4);
    }
    void nonsenseEndsTheConnectionAndNoOther()
    {
        QFETCH(QByteArray, bytes);
        const QTemporaryDir temporary;
        const QString path = temporary.filePath(u"control"_s);
        Daemon daemon(path);
        const auto good = clientOf(path);
        QTRY_VERIFY(good->isUp());
        const Descriptor bad = newSocket();
        QVERIFY(link::LocalAddress(path).connect(bad.get()));
        QCOMPARE(::write(bad.get(), bytes.constData(), size_t(bytes.size())), bytes.size());
        QTRY_COMPARE(daemon.downs, 1);
        QVERIFY(good->isUp());
    }

    void oneUserHasSoManyAndNoMore()
    {
        const QTemporaryDir temporary;
        const QString path = temporary.filePath(u"control"_s);
        Daemon daemon(path);
        std::vector<std::unique_ptr<control::ControlClient>> clients;
        for (int i = 0; i < LocalClients::kConnectionsPerUserMax; ++i) {
            clients.push_back(clientOf(path));
            QTRY_VERIFY(clients.back()->isUp());
        }
        const auto late = clientOf(path);
        QString code;
        late->request(u"get_master"_s, {}, 5s, [&](const control::ControlClient::Answer &given) {
            code = given ? QString() : given.error().code;
        });
        QTRY_COMPARE(code, QString::fromLatin1(control::kUnreachable));
        clients.pop_back();
        QTRY_COMPARE(daemon.downs, 1);
        const auto next = clientOf(path);
        QTRY_VERIFY(next->isUp());
    }
};

QTEST_GUILESS_MAIN(TestLocalClients)
#include "tst_local_clients.moc"
