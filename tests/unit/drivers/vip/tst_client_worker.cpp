// Is each step of a move right, if the test decides what happens between the steps? It uses real
// sockets in network namespaces, and needs root, ip and nft.

#include "drivers/vip/clients/client_worker.h"
#include "support/test_network.h"

#include <QTcpServer>
#include <QTcpSocket>
#include <QTest>

#include <fcntl.h>
#include <sched.h>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

class TestClientWorker : public QObject
{
    Q_OBJECT

    static constexpr int kMaster = 0, kSuccessor = 1, kClient = 2;
    static constexpr quint16 kPort = 80;

    /// Sockets stay in the namespace in which they were created.
    void enter(int machine) const
    {
        const QByteArray path = "/run/netns/" + m_network->name(machine).toLatin1();
        QCOMPARE(::setns(Descriptor(::open(path.constData(), O_RDONLY)).get(), CLONE_NEWNET), 0);
    }

    std::shared_ptr<HeldAddresses> addAddress(int machine)
    {
        enter(machine);
        auto held = std::make_shared<HeldAddresses>();
        held->driver = u"address"_s;
        held->token = Term{1};
        held->addresses.emplace_back(std::array<std::uint8_t, 4>{10, 99, 1, 100});
        RouteSocket routes;
        const bool isAdded = findInterface(routes, "eth0", held->interface) == 0
            && m_network->ip(machine, u"addr add %1/24 dev eth0"_s.arg(m_address))
            && m_network->ip(kClient, u"neigh flush all"_s);
        return isAdded ? held : nullptr;
    }

    void removeAddress(HeldAddresses &held)
    {
        held.state = HeldAddresses::State::Removed;
        QVERIFY(m_network->ip(kMaster, u"addr del %1/24 dev eth0"_s.arg(m_address)));
    }

    std::unique_ptr<QTcpSocket> connectClient(quint16 port = kPort)
    {
        enter(kClient);
        auto client = std::make_unique<QTcpSocket>();
        client->connectToHost(QHostAddress(m_address), port);
        client->waitForConnected();
        enter(kMaster);
        return client;
    }

    /// Whether a byte of @p client still reaches the connection that @p server has accepted.
    static bool isAlive(QTcpSocket &client, QTcpServer &server)
    {
        if (!server.hasPendingConnections() && !server.waitForNewConnection(10'000))
            return false;
        client.write("x");
        client.flush();
        return server.nextPendingConnection()->waitForReadyRead();
    }

    static bool isReset(QTcpSocket &client)
    {
        return QTest::qWaitFor(
            [&client] { return client.state() == QAbstractSocket::UnconnectedState; }, 20'000);
    }

    /// Returns the pieces that list the connections of the master, which then loses power.
    QByteArrayList loseMaster()
    {
        ClientWorker worker;
        QByteArrayList pieces;
        connect(&worker, &ClientWorker::connectionsChanged, this, [&](const QByteArray &piece) {
            pieces += piece;
            worker.requestChanges(false);
        });
        worker.hold(m_held);
        worker.wakeClients();
        removeAddress(*m_held);
        return pieces;
    }

    const QString m_address = u"10.99.1.100"_s;
    const Descriptor m_ownNamespace{::open("/proc/self/ns/net", O_RDONLY)};
    std::unique_ptr<test::TestNetwork> m_network;
    std::shared_ptr<HeldAddresses> m_held;
    std::unique_ptr<QTcpServer> m_server;

private Q_SLOTS:
    void init()
    {
        if (const QString why = test::TestNetwork::make(m_network); !why.isEmpty())
            QSKIP(qPrintable(why));
        m_held = addAddress(kMaster);
        QVERIFY(m_held);
        m_server = std::make_unique<QTcpServer>();
        QVERIFY(m_server->listen(QHostAddress::Any, kPort));
    }

    void cleanup()
    {
        m_server.reset();
        if (m_network)
            QCOMPARE(::setns(m_ownNamespace.get(), CLONE_NEWNET), 0);
        m_network.reset();
    }

    void aLatecomerIsResetWithoutASuccessor()
    {
        ClientWorker worker;
        worker.hold(m_held);
        const auto early = connectClient();
        worker.beginMove(m_held, {true, {}});
        QVERIFY(isReset(*early));
        const auto late = connectClient();
        QCOMPARE(late->state(), QAbstractSocket::ConnectedState);
        removeAddress(*m_held);
        worker.release(m_held);
        QVERIFY(isReset(*late));
    }

    void aPortThatHasClosedIsStillRefused()
    {
        ClientWorker worker;
        worker.hold(m_held);
        worker.wakeClients();
        QVERIFY(m_network->speak(kClient, m_address));
        m_server.reset();
        worker.beginMove(m_held, {true, {}});
        removeAddress(*m_held);
        enter(kClient);
        QTcpSocket client;
        client.connectToHost(QHostAddress(m_address), kPort);
        enter(kMaster);
        worker.release(m_held);
        enter(kClient); // Qt makes a second attempt, with a new socket.
        QTRY_COMPARE(client.error(), QAbstractSocket::ConnectionRefusedError);
    }

    void aConnectionThatOutlivesItsListenerIsReset()
    {
        ClientWorker worker;
        worker.hold(m_held);
        const auto client = connectClient();
        QVERIFY(isAlive(*client, *m_server));
        worker.wakeClients();
        m_server->close();
        worker.beginMove(m_held, {true, {}});
        QVERIFY(isReset(*client));
    }

    void aCancelledMoveResetsNothing()
    {
        ClientWorker worker;
        worker.hold(m_held);
        const auto client = connectClient();
        worker.beginMove(m_held, {false, {}});
        removeAddress(*m_held);
        worker.release(m_held);
        QVERIFY(addAddress(kMaster));
        QVERIFY(isAlive(*client, *m_server));
    }

    void destroyingAClosedSocketSparesItsListener()
    {
        const auto client = connectClient();
        const std::vector<TcpSocket> sockets
            = ConnectionScanner().scan({{m_held->driver, m_held}}).sockets;
        QCOMPARE(sockets.size(), 1U);
        TcpSockets kernel;
        QVERIFY(kernel.canList() && kernel.canDestroy());
        QVERIFY(kernel.contains(sockets[0].connection, 0));
        QCOMPARE(kernel.destroy(sockets[0]), 0);
        QVERIFY(!kernel.contains(sockets[0].connection, 0));
        QVERIFY(kernel.destroy(sockets[0]) != 0);
        QCOMPARE(connectClient()->state(), QAbstractSocket::ConnectedState);
    }

    void aSuccessorTicklesOnlyWhileItHoldsTheAddress()
    {
        const auto client = connectClient();
        const QByteArrayList pieces = loseMaster();
        const auto held = addAddress(kSuccessor);
        QVERIFY(held);
        held->state = HeldAddresses::State::Suspended;
        ClientWorker worker;
        for (const QByteArray &piece : pieces)
            worker.addClientsToWake(held->token, piece);
        worker.hold(held);
        worker.wakeClients();
        // The first round is over. Its tickle would have made the successor look up the client.
        QCOMPARE(m_network->neighbour(kSuccessor, test::TestNetwork::address(kClient)), "");
        held->state = HeldAddresses::State::Held;
        QVERIFY(isReset(*client));
    }
};

} // namespace clustd::drivers

QTEST_GUILESS_MAIN(clustd::drivers::TestClientWorker)
#include "tst_client_worker.moc"
