// Is each step of a move right, if the test decides what happens between the steps? It uses real
// sockets in network namespaces, and needs root, ip and nft.

#include "drivers/vip/clients/client_worker.h"
#include "support/test_network.h"

#include <QTcpServer>
#include <QTcpSocket>
#include <QTest>

#include <fcntl.h>
#include <sched.h>
#include <sys/socket.h>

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

    std::shared_ptr<HeldAddresses> addAddress(int machine, Term token = Term{1})
    {
        enter(machine);
        auto held = std::make_shared<HeldAddresses>();
        held->driver = u"address"_s;
        held->token = token;
        held->addresses.emplace_back(std::array<std::uint8_t, 4>{10, 99, 1, 100});
        RouteSocket routes;
        const bool isAdded = findInterface(routes, "eth0", held->interface) == 0
            && m_network->ip(machine, u"addr add %1/24 dev eth0"_s.arg(m_address))
            && m_network->ip(kClient, u"neigh flush all"_s);
        return isAdded ? held : nullptr;
    }

    void removeAddress(HeldAddresses &held, int machine = kMaster)
    {
        held.state = HeldAddresses::State::Removed;
        QVERIFY(m_network->ip(machine, u"addr del %1/24 dev eth0"_s.arg(m_address)));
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

    [[nodiscard]] bool runOn(int machine, const QString &command) const
    {
        return test::outputOf(u"ip netns exec %1 %2"_s.arg(m_network->name(machine), command))
            .has_value();
    }

    /// Returns the service's end of the next connection. Nothing reads from it.
    Descriptor acceptClient() const
    {
        return Descriptor(::accept(int(m_server->socketDescriptor()), nullptr, nullptr));
    }

    static void wake(
        ClientWorker &worker, const SharedAddresses &held, const QByteArrayList &pieces)
    {
        for (const QByteArray &piece : pieces)
            worker.addClientsToWake(held->token, piece);
        worker.hold(held);
        worker.wakeClients();
    }

    /// Returns the pieces that list the connections of the master, which then loses power.
    QByteArrayList loseMaster(int machine = kMaster)
    {
        ClientWorker worker;
        QByteArrayList pieces;
        connect(&worker, &ClientWorker::connectionsChanged, this, [&](const QByteArray &piece) {
            pieces += piece;
            worker.requestChanges(false);
        });
        worker.hold(m_held);
        worker.wakeClients();
        removeAddress(*m_held, machine);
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
        worker.beginMove(m_held, {true, {}}, {});
        QVERIFY(isReset(*early));
        const auto late = connectClient();
        QCOMPARE(late->state(), QAbstractSocket::ConnectedState);
        removeAddress(*m_held);
        worker.release(m_held);
        QVERIFY(isReset(*late));
    }

    /// A distant client acknowledges the last reply only after the address has moved.
    void aDeferredResetFollowsTheLastReply()
    {
        ClientWorker worker;
        worker.hold(m_held);
        const auto client = connectClient();
        const Descriptor service = acceptClient();
        worker.beginMove(m_held, {true, {}, {}, true}, QDeadlineTimer(QDeadlineTimer::Forever));
        QVERIFY(runOn(kClient, u"ip route add blackhole %1"_s.arg(m_address)));
        QCOMPARE(::write(service.get(), "reply", 5), 5);
        QVERIFY(client->waitForReadyRead());
        QCOMPARE(client->state(), QAbstractSocket::ConnectedState);
        removeAddress(*m_held);
        worker.release(m_held);
        QVERIFY(isReset(*client));
    }

    /// The client misses the old master's tickle, so nothing is recorded at the removal.
    void aClientThatSpeaksOnlyAfterTheRemovalIsReset()
    {
        ClientWorker worker;
        worker.hold(m_held);
        const auto client = connectClient();
        client->write("unread");
        QVERIFY(client->waitForBytesWritten());
        QVERIFY(runOn(kClient, u"ip route add blackhole %1"_s.arg(m_address)));
        worker.beginMove(m_held, {true, {}}, {});
        removeAddress(*m_held);
        worker.release(m_held);
        QVERIFY(runOn(kClient, u"ip route delete blackhole %1"_s.arg(m_address)));
        client->write("late");
        QVERIFY(isReset(*client));
    }

    void aLostResetIsRepeated()
    {
        ClientWorker worker;
        worker.hold(m_held);
        const auto client = connectClient();
        worker.beginMove(m_held, {true, {}, {}, true}, QDeadlineTimer(QDeadlineTimer::Forever));
        QVERIFY(runOn(kClient,
            u"nft table ip t { chain c { type filter hook input priority 0; tcp flags rst limit rate 1/hour burst 1 packets drop; }; }"_s));
        removeAddress(*m_held);
        worker.release(m_held);
        QVERIFY(isReset(*client));
    }

    void onlyADatabasePortIsRefused()
    {
        constexpr quint16 kDatabasePort = 5432;
        ClientWorker worker;
        worker.hold(m_held);
        QVERIFY(m_network->speak(kClient, m_address));
        worker.beginMove(m_held, {true, {kDatabasePort}}, {});
        removeAddress(*m_held);
        enter(kClient);
        QTcpSocket client, databaseClient;
        client.connectToHost(QHostAddress(m_address), kPort);
        databaseClient.connectToHost(QHostAddress(m_address), kDatabasePort);
        enter(kMaster);
        worker.release(m_held);
        enter(kClient); // Qt makes a second attempt, with a new socket.
        QTRY_COMPARE(databaseClient.error(), QAbstractSocket::ConnectionRefusedError);
        QVERIFY(addAddress(kSuccessor));
        QTcpServer successor;
        QVERIFY(successor.listen(QHostAddress::Any, kPort));
        QTRY_COMPARE_WITH_TIMEOUT(client.state(), QAbstractSocket::ConnectedState, 20'000);
    }

    void acknowledgedDataOutliveTheMove_data()
    {
        QTest::addColumn<int>("size");
        QTest::addColumn<bool>("isRead");
        QTest::addColumn<bool>("isClosed");
        QTest::addColumn<int>("error");
        QTest::newRow("unread") << 10 << false << false << 0;
        QTest::newRow("the sender has closed") << 10 << true << true << 0;
        QTest::newRow("an upload that a proxy may still hold") << 100'000 << true << false << 0;
        QTest::newRow("only a request") << 10 << true << false << ECONNABORTED;
    }

    void acknowledgedDataOutliveTheMove()
    {
        QFETCH(int, size);
        QFETCH(bool, isRead);
        QFETCH(bool, isClosed);
        ClientWorker worker;
        worker.hold(m_held);
        const auto client = connectClient();
        const Descriptor accepted = acceptClient();
        QByteArray data(size, 'x');
        client->write(data);
        while (client->bytesToWrite() > 0)
            QVERIFY(client->waitForBytesWritten());
        QCOMPARE(::recv(accepted.get(), data.data(), std::size_t(size),
                     MSG_WAITALL | (isRead ? 0 : MSG_PEEK)),
            size);
        if (isClosed) {
            QCOMPARE(::shutdown(int(client->socketDescriptor()), SHUT_WR), 0);
            QCOMPARE(::recv(accepted.get(), data.data(), 1, 0), 0);
        }
        worker.beginMove(m_held, {true, {}}, {});
        removeAddress(*m_held);
        worker.release(m_held);
        QVERIFY(isReset(*client));
        int error = -1;
        socklen_t length = sizeof error;
        ::getsockopt(accepted.get(), SOL_SOCKET, SO_ERROR, &error, &length);
        QTEST(error, "error");
    }

    void aDriverThatStopsLaterKeepsItsConnectionsUntilThen()
    {
        auto first = std::make_shared<HeldAddresses>();
        first->driver = u"first"_s;
        first->token = m_held->token;
        first->interface = m_held->interface;
        for (std::uint8_t i = 0; i < 20; ++i) // The kernel's filter must widen them to subnets.
            first->addresses.emplace_back(
                std::array<std::uint8_t, 4>{10, 99, 1, std::uint8_t(60 + 3 * i)});
        ClientWorker worker;
        worker.hold(m_held);
        worker.hold(first);
        const auto early = connectClient();
        worker.beginMove(first, {true, {}}, {});
        first->state = HeldAddresses::State::Removed;
        worker.release(first);
        QVERIFY(isAlive(*early, *m_server));
        const auto late = connectClient();
        worker.beginMove(m_held, {true, {}}, {});
        removeAddress(*m_held);
        worker.release(m_held);
        QVERIFY(isReset(*early));
        QVERIFY(isReset(*late));
    }

    void aContainerMayUseThePortOfClustd()
    {
        m_held->daemonPort = kPort;
        QVERIFY(runOn(kMaster, u"sysctl net.ipv4.ip_forward=1"_s));
        QVERIFY(runOn(kMaster,
            u"nft \"add chain inet cut published { type nat hook prerouting priority -100; tcp dport 81 dnat ip to %1:%2; }\""_s
                .arg(test::TestNetwork::address(kMaster))
                .arg(kPort)));
        const auto published = connectClient(81);
        const auto direct = connectClient();
        const ConnectionScanner::Scan scan = ConnectionScanner().scan({{m_held->driver, m_held}});
        QCOMPARE(scan.sockets.size(), 0U);
        QCOMPARE(scan.translated.size(), 1U);
        QCOMPARE(scan.translated[0].serverPort, 81);
    }

    void aConnectionThatOutlivesItsListenerIsReset()
    {
        ClientWorker worker;
        worker.hold(m_held);
        const auto client = connectClient();
        QVERIFY(isAlive(*client, *m_server));
        worker.wakeClients();
        m_server->close();
        worker.beginMove(m_held, {true, {}}, {});
        QVERIFY(isReset(*client));
    }

    void aCancelledMoveResetsNothing()
    {
        ClientWorker worker;
        worker.hold(m_held);
        const auto client = connectClient();
        worker.beginMove(m_held, {false, {}}, {});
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
        QVERIFY(kernel.find(sockets[0].connection, 0));
        QCOMPARE(kernel.destroy(sockets[0]), 0);
        QVERIFY(!kernel.find(sockets[0].connection, 0));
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
        wake(worker, held, pieces);
        // The first round is over. Its tickle would have made the successor look up the client.
        QCOMPARE(m_network->neighbour(kSuccessor, test::TestNetwork::address(kClient)), "");
        held->state = HeldAddresses::State::Held;
        QVERIFY(isReset(*client));
    }

    void theSocketOfAKilledServiceDoesNotHideItsClient()
    {
        const auto client = connectClient();
        Descriptor accepted = acceptClient();
        const auto survivor = connectClient();
        const QByteArrayList pieces = loseMaster();
        QVERIFY(runOn(kMaster, u"nft add rule inet cut output tcp flags & fin != 0 drop"_s));
        accepted.reset();
        ClientWorker worker;
        wake(worker, addAddress(kMaster, Term{3}), pieces);
        QVERIFY(isReset(*client));
        QVERIFY(isAlive(*survivor, *m_server));
    }

    void aStaleSocketDoesNotHideAClientThatReusesItsPort()
    {
        const auto first = connectClient();
        const Descriptor stale = acceptClient();
        const auto survivor = connectClient();
        const quint16 sourcePort = first->localPort();
        removeAddress(*m_held);
        m_held = addAddress(kSuccessor, Term{2});
        QTcpServer successor;
        QVERIFY(successor.listen(QHostAddress::Any, kPort));
        first->write("x");
        QVERIFY(isReset(*first));
        enter(kClient);
        QTcpSocket second;
        QVERIFY(second.bind(QHostAddress::AnyIPv4, sourcePort));
        second.connectToHost(QHostAddress(m_address), kPort);
        QVERIFY(second.waitForConnected());
        enter(kSuccessor);
        const QByteArrayList pieces = loseMaster(kSuccessor);
        ClientWorker worker;
        wake(worker, addAddress(kMaster, Term{3}), pieces);
        QVERIFY(isReset(second));
        QVERIFY(isAlive(*survivor, *m_server));
    }

    void aHostThatLimitsItsChallengeAcksIsWoken()
    {
        std::vector<std::unique_ptr<QTcpSocket>> clients(550);
        m_server->close();
        m_server->setListenBacklogSize(1000);
        QVERIFY(m_server->listen(QHostAddress::Any, kPort));
        m_server->pauseAccepting();
        for (std::unique_ptr<QTcpSocket> &client : clients)
            client = connectClient();
        const QByteArrayList pieces = loseMaster();
        // No SYN-ACK gets an answer, so the clients beyond the first 500 depend on a plain ACK.
        QVERIFY(runOn(kClient, u"nft add rule inet cut input tcp flags & syn != 0 drop"_s));
        ClientWorker worker;
        wake(worker, addAddress(kSuccessor), pieces);
        QTRY_COMPARE_WITH_TIMEOUT(
            std::ranges::count(clients, QAbstractSocket::UnconnectedState, &QTcpSocket::state), 50,
            20'000);
    }
};

} // namespace clustd::drivers

QTEST_GUILESS_MAIN(clustd::drivers::TestClientWorker)
#include "tst_client_worker.moc"
