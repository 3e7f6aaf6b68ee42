// Does a process that stands still, here or at the other end, cause no further connections?
// Each sleep is the input of its test: it blocks the event loop.

#include "link/connection_race.h"
#include "link/link.h"
#include "mesh/dial_slots.h"
#include "support/hand_client.h"
#include "support/mesh_machine.h"
#include "support/raw_socket.h"

#include <QAbstractEventDispatcher>
#include <QCryptographicHash>
#include <QPointer>
#include <QSignalSpy>
#include <QTcpServer>
#include <QTcpSocket>
#include <QTest>
#include <QWebSocket>
#include <QWebSocketHandshakeOptions>

#include <array>
#include <thread>

using namespace clustd;
using namespace clustd::test;
using crypto::PeerRole;
using namespace std::chrono_literals;
using namespace Qt::Literals::StringLiterals;

namespace {

/// Dials @p port as the machine n2. The link is a child of @p owner.
QPointer<link::Link> dialAsSecondMachine(quint16 port, MeshMachine &owner)
{
    auto *made
        = new link::Link({MeshMachine::uriOf(port), {PeerRole::Node, "n2", Incarnation{1}, {}, {}},
                             credentialsOf(kSecret, PeerRole::Node, "n2"),
                             {u"test"_s, {}, u""_s, u"voter"_s, 1}, {}, {}},
            nullptr, owner.clock, &owner);
    made->start();
    return made;
}

/// Accepts a WebSocket upgrade (RFC 6455, section 4.2.2).
QByteArray upgradeResponseTo(const QByteArray &request)
{
    const QByteArray header = "sec-websocket-key: ";
    QByteArray key = request.mid(request.toLower().indexOf(header) + header.size(), 24);
    key += "258EAFA5-E914-47DA-95CA-C5AB0DC85B11";
    return "HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
           "Sec-WebSocket-Accept: "
        + QCryptographicHash::hash(key, QCryptographicHash::Sha1).toBase64() + "\r\n\r\n";
}

} // namespace

class TestLinkStalls : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    /// The event loop of glib defers timers while data arrive, which would hide a missing grace.
    void initTestCase()
    {
        QVERIFY2(QAbstractEventDispatcher::instance()->inherits("QEventDispatcherUNIX"),
            "set QT_NO_GLIB=1, as the daemon does");
    }

    void frozenPeersDoNotKeepAVoterWaiting()
    {
        MeshMachine a("n1"), b("n2");
        QCOMPARE(a.listen(), QString());
        QCOMPARE(b.listen(), QString());
        std::array<QTcpServer, 12> frozen;
        std::vector<Instant> dialledAt;
        for (QTcpServer &server : frozen) {
            QVERIFY(server.listen(QHostAddress::LocalHost));
            connect(&server, &QTcpServer::newConnection, &a,
                [&] { dialledAt.push_back(clusterNow()); });
            a.knows(server.serverPort());
        }
        a.knows(b.port());
        const Instant began = clusterNow();
        a.mesh->start();
        QTRY_VERIFY(a.isUp(b));
        QVERIFY(!a.refusedFor("timeout"));
        QCOMPARE(dialledAt.size(), frozen.size());
        QVERIFY(dialledAt[mesh::kDialSlots] >= began + mesh::kDialSlotTime);
    }

    void aWaitingUpgradeRequestIsRead()
    {
        MeshMachine a("n1");
        QCOMPARE(a.listen(), QString());
        QTcpSocket client;
        client.connectToHost(QHostAddress(QHostAddress::LocalHost), a.port());
        QVERIFY(client.waitForConnected());
        // Connections are accepted in order, so the first one has been accepted after this.
        const RawSocket later(a.port(), upgradeHead());
        QTRY_VERIFY(!later.read().isEmpty());
        client.write(upgradeHead());
        client.flush();
        a.clock.ahead = link::kHandshakeTime;
        std::this_thread::sleep_for(300ms);
        QTRY_VERIFY(client.bytesAvailable() > 0);
        QVERIFY(client.readAll().startsWith("HTTP/1.1 101"));
    }

    void aWaitingUpgradeResponseIsRead()
    {
        MeshMachine a("n1");
        QTcpServer server;
        QVERIFY(server.listen(QHostAddress::LocalHost));
        connect(&server, &QTcpServer::newConnection, &server, [&server] {
            QTcpSocket *socket = server.nextPendingConnection();
            // After a stall in a socket's slot, the timers run before the next poll.
            connect(socket, &QTcpSocket::readyRead, socket, [socket] {
                socket->write(upgradeResponseTo(socket->readAll()));
                socket->flush();
                std::this_thread::sleep_for(link::kHandshakeTime + 200ms);
            });
        });
        link::ConnectionRace race(MeshMachine::uriOf(server.serverPort()), a.clock, nullptr);
        QSignalSpy wins(&race, &link::ConnectionRace::won);
        race.start({});
        QVERIFY(wins.wait(8000));
    }

    void aWaitingHelloIsRead()
    {
        MeshMachine a("n1");
        QCOMPARE(a.listen(), QString());
        QWebSocket client;
        const QSignalSpy messages(&client, &QWebSocket::binaryMessageReceived);
        QWebSocketHandshakeOptions options;
        options.setSubprotocols({QString::fromLatin1(link::kSubprotocol)});
        client.open(MeshMachine::uriOf(a.port()), options);
        crypto::ClientHandshake handshake({PeerRole::Node, "n2", Incarnation{1}, {}, {}},
            credentialsOf(kSecret, PeerRole::Node, "n2"), crypto::HandshakeRandom::draw().value());
        // After a stall in a socket's slot, the timers run before the next poll.
        const auto answerAndStall = [&](const QByteArray &ticket) {
            client.sendBinaryMessage(handshake.hello(ticket).value());
            client.flush();
            std::this_thread::sleep_for(link::kHandshakeTime + 200ms);
        };
        connect(&client, &QWebSocket::binaryMessageReceived, &client, answerAndStall,
            Qt::SingleShotConnection);
        QTRY_VERIFY_WITH_TIMEOUT(messages.size() > 1, 8000);
        QVERIFY(handshake.finish(messages[1][0].toByteArray()));
    }

    void aWaitingPongProtectsTheConnectedDaemon()
    {
        MeshMachine a("n1"), twin("n2", 2);
        a.config.heartbeat = 500ms;
        QCOMPARE(a.listen(), QString());
        QCOMPARE(twin.listen(), QString());
        const QPointer<link::Link> first = dialAsSecondMachine(a.port(), a);
        QTRY_VERIFY(
            a.viewOf(twin).rtt > Duration::zero() && first->meter().rtt() > Duration::zero());
        auto *socket = first->findChild<QWebSocket *>();
        connect(socket, &QWebSocket::binaryMessageReceived, socket, [socket] {
            socket->flush();
            std::this_thread::sleep_for(600ms);
        });
        twin.knows(a.port());
        twin.mesh->start();
        QTRY_VERIFY(a.hasAlarm("duplicate-id"));
        QVERIFY(a.downs.empty());
    }

    void anIncompleteFrameDoesNotKeepALinkUp()
    {
        MeshMachine a("n1");
        QCOMPARE(a.listen(), QString());
        const QPointer<link::Link> client = dialAsSecondMachine(a.port(), a);
        QTRY_COMPARE(a.ups.size(), 1U);
        // This header announces 1024 bytes, and the client then stops answering.
        client->findChild<QWebSocket *>()->disconnect(client);
        client->findChild<QTcpSocket *>()->write(QByteArray::fromHex("82fe04000102030405"));
        QTRY_COMPARE_WITH_TIMEOUT(a.downs.size(), 1U, 10'000);
        QVERIFY2(a.downReasons[0].contains(u"nothing received"), qPrintable(a.downReasons[0]));
    }

    void aLateWriteIsNoStalledNetwork()
    {
        MeshMachine a("n1");
        QCOMPARE(a.listen(), QString());
        const QPointer<link::Link> client = dialAsSecondMachine(a.port(), a);
        QTRY_VERIFY(client->isUp());
        client->watchProgress(std::make_shared<link::LossMeter>());
        const QSignalSpy stalls(client.data(), &link::Link::stalled);
        QSignalSpy pongs(client.data(), &link::Link::roundTripMeasured);
        for (int round = 0; round < 3; ++round) {
            // A quick reply makes the peer's kernel delay its next acknowledgement.
            client->pingNow();
            QVERIFY(pongs.wait());
            std::this_thread::sleep_for(link::kStallTimeMin + 10ms);
            QVERIFY(client->send(heartbeat(1)));
            std::this_thread::sleep_for(link::kStallTimeMin + 10ms);
            client->findChild<QWebSocket *>()->flush();
            client->pingNow();
            QVERIFY(pongs.wait());
        }
        QCOMPARE(stalls.size(), 0);
    }

    void aFullPeerIsNoStalledNetwork()
    {
        MeshMachine a("n1");
        QCOMPARE(a.listen(), QString());
        const QPointer<link::Link> client = dialAsSecondMachine(a.port(), a);
        QTRY_VERIFY(client->isUp());
        client->watchProgress(std::make_shared<link::LossMeter>());
        // The peer shares this thread, so it reads nothing from here on.
        const wire::Encoded block{QByteArray(64'000, 'x')};
        for (int round = 0; round < 12; ++round) {
            QVERIFY(client->send(block));
            client->findChild<QWebSocket *>()->flush();
            std::this_thread::sleep_for(link::kStallTimeMin + 10ms);
        }
        QVERIFY(client->queuedBytes() > 0);
        QVERIFY(!client->isStalled());
    }
};

QTEST_GUILESS_MAIN(TestLinkStalls)
#include "tst_link_stalls.moc"
