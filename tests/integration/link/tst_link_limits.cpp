#include "link/listener.h"
#include "link/tcp_socket.h"
#include "support/hand_client.h"
#include "support/link_fixture.h"
#include "support/mesh_machine.h"
#include "support/raw_socket.h"
#include "support/tcp_proxy.h"
#include "wire/codec.h"

#include <QCborArray>
#include <QTcpSocket>
#include <QTest>
#include <QTimer>

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

/// Does every bound of docs/PROTOCOL.md, Limits, hold against who sends too much, too slowly or
/// nothing, on both sides of a connection?
using namespace clustd;
using namespace clustd::test;
using crypto::PeerRole;
using namespace std::chrono_literals;
using namespace Qt::Literals::StringLiterals;

namespace {

constexpr int kSealedOverhead = 28;

/// A map that nobody knows, of exactly @p size bytes: borne and ignored.
QByteArray plaintextOf(qsizetype size)
{
    const QByteArray head
        = QByteArray::fromHex("a2656576656e746178637061645a"); // {event: "x", pad: h''}
    const qsizetype rest = size - head.size() - 4;
    QByteArray plaintext = head;
    for (const int shift : {24, 16, 8, 0})
        plaintext += static_cast<char>(static_cast<quint64>(rest) >> shift);
    return plaintext + QByteArray(rest, 'p');
}

std::unique_ptr<HandClient> clientOf(
    const MeshMachine &machine, PeerRole role, const std::string &name)
{
    return std::make_unique<HandClient>(
        MeshMachine::uriOf(machine.port()), role, name, credentialsOf(kSecret, role, name));
}

/// Admits everyone; the listener alone, without a mesh behind it.
struct OpenGate : link::Gatekeeper
{
    void judge(link::Link &link) override { link.admit({Duration::zero(), 15s}); }
};

link::Link::ServerSide serverSide()
{
    auto keys = std::vector<crypto::ClusterKeys>();
    keys.push_back(crypto::ClusterKeys::derive(kSecret, "test").value());
    link::Link::ServerSide self;
    self.id = "n1";
    self.incarnation = Incarnation{1};
    // Shared with every handshake under way.
    self.keys = std::make_shared<const std::vector<crypto::ClusterKeys>>(std::move(keys));
    self.ready.uri = u"ws://127.0.0.1:1"_s;
    self.ready.role = u"voter"_s;
    self.ready.priority = 1;
    return self;
}

struct OpenListener
{
    SystemClock clock;
    OpenGate gate;
    link::Listener listener{gate, clock};

    /// @return whether it listens
    [[nodiscard]] bool listen(const QHostAddress &address)
    {
        listener.setSelf(serverSide());
        return listener.listen(address, 0).has_value();
    }
};

} // namespace

class TestLinkLimits : public LinkFixture
{
    Q_OBJECT
private Q_SLOTS:
    void frame0OverItsLimitIsTooBig();
    void fragmentsCountTogether();
    void longestMessageOfAMachineIsRead();
    void longerMessageOfAMachineIsTooBig();
    void longestMessageOfAClientIsRead();
    void longerMessageOfAClientIsTooBig();
    void clientThatFloodsIsBusy();
    void clientThatFloodsBelowTheMessagesIsBusy();
    void clientThatComesAgainFindsItsOldAllowance();
    void clientThatComesTooOftenIsBusy();
    void machineMaySendAsMuchAsItLikes();
    void mapOfTooManyEntriesIsMalformed();
    void messageOfTooManyItemsIsMalformed();
    void helloInDripsIsTimedOut();
    void clientThatNeverSaysReadyIsTimedOut();
    void serversThatFallSilentAreTimedOut();
    void serverThatSendsRubbishIsRefused_data();
    void serverThatSendsRubbishIsRefused();
    void serverThatRefusesTheUpgradeIsDialledAgain();
    void anotherPathIsMalformed();
    void sixtyFifthObserverReplacesAnIdleOne();
    void serverThatProvesOurOwnNameIsAnAlarm();
    void displacedStrangersDoNotPileUp();
    void aLookAtThePortIsNoRefusal();
    void bothEndsSendWithoutDelay();
};

void TestLinkLimits::frame0OverItsLimitIsTooBig()
{
    const auto eve = clientOf(*m_n1, PeerRole::Observer, "eve");
    QTRY_VERIFY(eve->hasSession());
    eve->sendRaw(eve->sealed(plaintextOf(1024 - kSealedOverhead + 1)));
    QTRY_VERIFY(eve->isClosed());
    QCOMPARE(eve->closeCode(), 1009);
    QTRY_VERIFY(m_n1->refusedFor("too-big"));
    QVERIFY(m_n1->clientUps.empty());
}

void TestLinkLimits::fragmentsCountTogether()
{
    RawSocket eve(m_n1->port(), upgradeHead());
    QTRY_VERIFY(eve.read().contains("101 Switching"));
    QByteArray begin = binaryFrame(QByteArray(600, 'x'), true, 2);
    begin[0] = 0x02; // Not the last fragment.
    QByteArray more = binaryFrame(QByteArray(600, 'x'), true, 0);
    more[0] = 0x00;
    eve.write(begin + more);
    QTRY_VERIFY(eve.isClosed());
    QTRY_VERIFY(m_n1->refusedFor("too-big"));
}

void TestLinkLimits::longestMessageOfAMachineIsRead()
{
    const auto n7 = clientOf(*m_n1, PeerRole::Node, "n7");
    QTRY_VERIFY(n7->hasSession());
    n7->sendReady();
    QTRY_COMPARE(m_n1->ups.size(), 2U);
    n7->sendPlaintext(plaintextOf(1024 * 1024 - kSealedOverhead));
    n7->sendContent(election::Heartbeat{Term{1}, 1, nullptr});
    QTRY_COMPARE(m_n1->heartbeatsInOrder(), 1U);
    QVERIFY(!n7->isClosed());
}

void TestLinkLimits::longerMessageOfAMachineIsTooBig()
{
    const auto n7 = clientOf(*m_n1, PeerRole::Node, "n7");
    QTRY_VERIFY(n7->hasSession());
    n7->sendReady();
    QTRY_COMPARE(m_n1->ups.size(), 2U);
    n7->sendPlaintext(plaintextOf(1024 * 1024 - kSealedOverhead + 1));
    QTRY_VERIFY(n7->isClosed());
    QTRY_COMPARE(m_n1->downs.size(), 1U);
    QVERIFY2(m_n1->downReasons[0].startsWith(u"too-big"_s), qPrintable(m_n1->downReasons[0]));
}

void TestLinkLimits::longestMessageOfAClientIsRead()
{
    const auto alice = clientOf(*m_n1, PeerRole::Admin, "alice");
    QTRY_VERIFY(alice->hasSession());
    alice->sendReady();
    QTRY_COMPARE(m_n1->clientUps.size(), 1U);
    alice->sendPlaintext(plaintextOf(16 * 1024 - kSealedOverhead));
    alice->sendContent(wire::Request{1, u"get_master"_s, {}, {}});
    QTRY_VERIFY(std::any_of(m_n1->clientContents.begin(), m_n1->clientContents.end(),
        [](const auto &content) { return std::holds_alternative<wire::Request>(content); }));
    QVERIFY(!alice->isClosed());
}

void TestLinkLimits::longerMessageOfAClientIsTooBig()
{
    const auto alice = clientOf(*m_n1, PeerRole::Admin, "alice");
    QTRY_VERIFY(alice->hasSession());
    alice->sendReady();
    QTRY_COMPARE(m_n1->clientUps.size(), 1U);
    alice->sendPlaintext(plaintextOf(16 * 1024 - kSealedOverhead + 1));
    QTRY_VERIFY(alice->isClosed());
    QCOMPARE(alice->closeCode(), 1009);
    QTRY_COMPARE(m_n1->clientDowns, 1);
    QVERIFY(m_n1->clientContents.empty());
}

/// A kernel that closes a connection with unread data resets it (RFC 1122, 4.2.2.13), and who still
/// writes then may not get to read why.
static bool isBusyOrCut(const HandClient &client)
{
    return client.closedWith() == u"busy" || client.closedWith().isEmpty();
}

void TestLinkLimits::clientThatFloodsIsBusy()
{
    const auto alice = clientOf(*m_n1, PeerRole::Observer, "alice");
    QTRY_VERIFY(alice->hasSession());
    alice->sendReady();
    QTRY_COMPARE(m_n1->clientUps.size(), 1U);
    // Both meshes run on this thread, so their link would time out during a long preparation.
    QByteArrayList pings;
    for (std::uint64_t i = 0; i < 20000; ++i) {
        pings += alice->sealed(wire::encode(wire::Ping{i, i}));
        if (i % 100 == 0)
            QCoreApplication::processEvents();
    }
    // Each is answered; all of them would come in one turn of the event loop.
    for (const QByteArray &ping : std::as_const(pings))
        alice->sendRaw(ping);
    QTRY_VERIFY(alice->isClosed());
    QVERIFY(isBusyOrCut(*alice));
    QTRY_COMPARE(m_n1->clientDowns, 1);
}

/// Pings of WebSocket itself are answered by the library, and are not shown to us.
void TestLinkLimits::clientThatFloodsBelowTheMessagesIsBusy()
{
    const auto alice = clientOf(*m_n1, PeerRole::Observer, "alice");
    QTRY_VERIFY(alice->hasSession());
    alice->sendReady();
    QTRY_COMPARE(m_n1->clientUps.size(), 1U);
    alice->sendPings(200'000);
    QTRY_VERIFY(alice->isClosed());
    QVERIFY(isBusyOrCut(*alice));
    QTRY_COMPARE(m_n1->clientDowns, 1);
}

/// Four connections, or one after another, may send no more than one.
void TestLinkLimits::clientThatComesAgainFindsItsOldAllowance()
{
    std::vector<std::unique_ptr<HandClient>> links;
    for (int i = 0; i < 4; ++i) {
        links.push_back(clientOf(*m_n1, PeerRole::Observer, "alice"));
        QTRY_VERIFY(links.back()->hasSession());
        links.back()->sendReady();
    }
    QTRY_COMPARE(m_n1->clientUps.size(), 4U);
    // Each is little by itself: 40 KiB and some 100 frames together.
    for (const auto &link : links) {
        for (int i = 0; i < 2; ++i)
            link->sendPlaintext(plaintextOf(12 * 1024));
    }
    QTRY_VERIFY(
        std::any_of(links.begin(), links.end(), [](const auto &link) { return link->isClosed(); }));
    const auto closed = std::find_if(
        links.begin(), links.end(), [](const auto &link) { return link->isClosed(); });
    QCOMPARE((*closed)->closedWith(), u"busy"_s);
}

void TestLinkLimits::clientThatComesTooOftenIsBusy()
{
    bool wasBusy = false;
    for (int i = 0; i < 500 && !wasBusy; ++i) {
        const auto alice = clientOf(*m_n1, PeerRole::Observer, "alice");
        QVERIFY(isSeen([&] { return alice->hasSession() || alice->isClosed(); }));
        wasBusy = alice->closedWith() == u"busy";
    }
    QVERIFY(wasBusy);
    // Others are not kept out by that.
    const auto bob = clientOf(*m_n1, PeerRole::Observer, "bob");
    QTRY_VERIFY(bob->hasSession());
}

void TestLinkLimits::machineMaySendAsMuchAsItLikes()
{
    constexpr std::uint64_t kCount = 3000;
    for (std::uint64_t seq = 1; seq <= kCount; ++seq)
        QVERIFY(m_n3->mesh->send(
            m_n1->config.self, election::HeartbeatAck{Term{1}, seq, true, nullptr}));
    QTRY_COMPARE(m_n1->heard.size(), std::size_t(kCount));
    QVERIFY(m_n1->isUp(*m_n3));
}

void TestLinkLimits::mapOfTooManyEntriesIsMalformed()
{
    // 13000 of them, 64 KiB, once took two seconds of the thread that decides.
    const auto alice = clientOf(*m_n1, PeerRole::Observer, "alice");
    QTRY_VERIFY(alice->hasSession());
    alice->sendReady();
    QTRY_COMPARE(m_n1->clientUps.size(), 1U);
    QCborMap params;
    for (int i = 0; i < 129; ++i)
        params[QString::number(i)] = i;
    alice->sendContent(wire::Request{1, u"get_master"_s, params, {}});
    QTRY_VERIFY(alice->isClosed());
    QCOMPARE(alice->closedWith(), u"malformed"_s);
    QVERIFY(m_n1->clientContents.empty());
}

void TestLinkLimits::messageOfTooManyItemsIsMalformed()
{
    const auto alice = clientOf(*m_n1, PeerRole::Observer, "alice");
    QTRY_VERIFY(alice->hasSession());
    alice->sendReady();
    const auto ask = [&](qsizetype count) {
        QCborArray numbers;
        for (qsizetype i = 0; i < count; ++i)
            numbers.append(1);
        alice->sendContent(wire::Request{1, u"whatif"_s, {{u"down"_s, numbers}}, {}});
    };
    ask(900);
    QTRY_COMPARE(m_n1->clientContents.size(), 1U);
    ask(1000);
    QTRY_VERIFY(alice->isClosed());
    QCOMPARE(alice->closedWith(), u"malformed"_s);
}

void TestLinkLimits::helloInDripsIsTimedOut()
{
    RawSocket loris(m_n1->port(), upgradeHead());
    QTRY_VERIFY(loris.read().contains("101 Switching"));
    const QByteArray hello = binaryFrame(QByteArray(200, 'x'), true);
    qsizetype sent = 0;
    QTimer drip;
    connect(&drip, &QTimer::timeout, &loris, [&] {
        if (sent < hello.size())
            loris.write(hello.mid(sent++, 1));
    });
    drip.start(50ms);
    QTRY_VERIFY_WITH_TIMEOUT(loris.isClosed(), 10000);
    QVERIFY(sent < hello.size());
    QTRY_VERIFY(m_n1->refusedFor("timeout"));
}

void TestLinkLimits::clientThatNeverSaysReadyIsTimedOut()
{
    // It has proven its name, and yet it may not hold a place for ever without being up.
    const auto alice = clientOf(*m_n1, PeerRole::Observer, "alice");
    QTRY_VERIFY(alice->hasSession());
    QTRY_VERIFY_WITH_TIMEOUT(alice->isClosed(), 10000);
    QCOMPARE(alice->closedWith(), u"timeout"_s);
    QTRY_VERIFY(m_n1->refusedFor("timeout"));
    QVERIFY(m_n1->clientUps.empty());
}

void TestLinkLimits::serversThatFallSilentAreTimedOut()
{
    // One accepts and says nothing, one upgrades and gives no ticket, one gives a ticket and no
    // welcome.
    QTcpServer silent;
    QVERIFY(silent.listen(QHostAddress::LocalHost));
    ReplayServer withoutTicket({QByteArray()});
    auto random = crypto::HandshakeRandom::draw();
    const std::vector<crypto::ClusterKeys> noKeys;
    const crypto::ServerHandshake handshake({"n9", Incarnation{1}, {}}, noKeys, std::move(*random));
    ReplayServer withoutWelcome({binaryFrame(handshake.ticket(), false)});

    MeshMachine n2("n2");
    QCOMPARE(n2.listen(), QString());
    n2.knows(silent.serverPort());
    n2.knows(withoutTicket.port());
    n2.knows(withoutWelcome.port());
    n2.mesh->start();
    QTRY_VERIFY_WITH_TIMEOUT(n2.refusalCount >= 3, 10000);
    QCOMPARE(n2.refusals.count(u"timeout"_s), n2.refusals.size());
    QVERIFY(n2.ups.empty());
}

void TestLinkLimits::serverThatSendsRubbishIsRefused_data()
{
    QTest::addColumn<QByteArray>("first");
    QTest::addColumn<QString>("reason");
    QTest::newRow("garbage for a ticket")
        << binaryFrame(QByteArray(38, 'x'), false) << u"malformed"_s;
    QTest::newRow("an empty ticket") << binaryFrame({}, false) << u"malformed"_s;
    QTest::newRow("text") << binaryFrame("hello", false, 1) << u"malformed"_s;
    QTest::newRow("a reserved opcode") << binaryFrame("hello", false, 3) << u"malformed"_s;
    QTest::newRow("a ticket of 1025 bytes")
        << binaryFrame(QByteArray(1025, 'x'), false) << u"too-big"_s;
}

void TestLinkLimits::serverThatSendsRubbishIsRefused()
{
    QFETCH(QByteArray, first);
    QFETCH(QString, reason);
    ReplayServer impostor({first});
    MeshMachine n2("n2");
    QCOMPARE(n2.listen(), QString());
    n2.knows(impostor.port());
    n2.mesh->start();
    QTRY_VERIFY(!n2.refusals.isEmpty());
    QCOMPARE(n2.refusals.first(), reason);
    QVERIFY(n2.ups.empty());
}

void TestLinkLimits::serverThatRefusesTheUpgradeIsDialledAgain()
{
    QTcpServer http;
    QVERIFY(http.listen(QHostAddress::LocalHost));
    int count = 0;
    connect(&http, &QTcpServer::newConnection, &http, [&] {
        ++count;
        // Left open: it is the client who must not wait.
        http.nextPendingConnection()->write("HTTP/1.1 404 Not Found\r\nContent-Length: 0\r\n\r\n");
    });
    MeshMachine n2("n2");
    QCOMPARE(n2.listen(), QString());
    n2.knows(http.serverPort());
    n2.mesh->start();
    QTRY_VERIFY(count >= 3);
    QVERIFY(!n2.mesh->peers().at(0).detail.isEmpty());
}

void TestLinkLimits::anotherPathIsMalformed()
{
    QByteArray head = upgradeHead();
    head.replace("GET / ", "GET /other ");
    RawSocket lost(m_n1->port(), head);
    QTRY_VERIFY(lost.isClosed());
    QTRY_VERIFY(m_n1->refusedFor("malformed"));
    QVERIFY(lost.read().contains("malformed"));
}

void TestLinkLimits::sixtyFifthObserverReplacesAnIdleOne()
{
    std::vector<std::unique_ptr<HandClient>> all;
    for (int i = 0; i < 64; ++i) {
        all.push_back(clientOf(*m_n1, PeerRole::Observer, "c" + std::to_string(i)));
        QTRY_VERIFY(all.back()->hasSession());
        all.back()->sendReady();
    }
    // Nobody has said a word, but for a moment each counts as one in use.
    std::unique_ptr<HandClient> late;
    const auto isIn = [&] {
        if (!late || late->isClosed())
            late = clientOf(*m_n1, PeerRole::Observer, "late");
        return late->hasSession();
    };
    QTRY_VERIFY_WITH_TIMEOUT(isIn(), 10000);
    late->sendReady();
    all.push_back(std::move(late));
    QTRY_COMPARE(m_n1->clientDowns, 1);
    QTRY_COMPARE(
        std::count_if(all.begin(), all.end(), [](const auto &one) { return one->isClosed(); }), 1);
    QTRY_COMPARE(m_n1->mesh->clients().size(), 64U);
}

void TestLinkLimits::serverThatProvesOurOwnNameIsAnAlarm()
{
    // It does not look whether we have its name, so we must.
    OpenListener open;
    link::Listener &listener = open.listener;
    QVERIFY(open.listen(QHostAddress::LocalHost));
    MeshMachine twin("n1", 7);
    QCOMPARE(twin.listen(), QString());
    twin.knows(listener.port(), "n9");
    twin.mesh->start();
    QTRY_VERIFY(twin.alarms.contains(u"own-id 127.0.0.1:%1"_s.arg(listener.port())));
    QVERIFY(twin.ups.empty());
}

void TestLinkLimits::displacedStrangersDoNotPileUp()
{
    // They never answer a close frame. Were each waited for, a flood would eat up the descriptors
    // that the service needs to start. Qt closes at once what has nothing left to write.
    OpenListener open;
    link::Listener &listener = open.listener;
    QVERIFY(open.listen(QHostAddress::Any));
    qsizetype most = 0;
    connect(&listener, &link::Listener::linkMade, this,
        [&] { most = std::max(most, listener.findChildren<link::Link *>().size()); });
    int refusals = 0;
    connect(&listener, &link::Listener::refused, this, [&] { ++refusals; });
    std::vector<std::unique_ptr<RawSocket>> strangers;
    for (int i = 0; i < 800; ++i) {
        const QHostAddress source(0x7f000000U + 0x20000U + static_cast<quint32>(i % 200));
        strangers.push_back(std::make_unique<RawSocket>(listener.port(), upgradeHead(), source));
    }
    QTRY_VERIFY_WITH_TIMEOUT(refusals >= 800 - 64, 20000);
    // Beside those who may be there, a few turns' worth that are about to be deleted.
    QVERIFY2(most <= 64 + 4 * 8, qPrintable(QString::number(most)));
}

void TestLinkLimits::aLookAtThePortIsNoRefusal()
{
    // As load balancers, monitoring and `clustd doctor` do it, all day long.
    OpenListener open;
    link::Listener &listener = open.listener;
    QVERIFY(open.listen(QHostAddress::Any));
    QStringList refused;
    connect(&listener, &link::Listener::refused, this,
        [&](const QHostAddress &from) { refused += from.toString(); });
    const auto visit = [&](const QByteArray &says, const QString &source) {
        QTcpSocket visitor;
        visitor.bind(QHostAddress(source));
        visitor.connectToHost(QHostAddress::LocalHost, listener.port());
        QVERIFY(visitor.waitForConnected());
        QCoreApplication::processEvents(); // Accepted, or not yet: both happen.
        visitor.write(says);
        visitor.disconnectFromHost();
        QTRY_COMPARE(visitor.state(), QAbstractSocket::UnconnectedState);
    };
    visit({}, u"127.0.0.2"_s);
    visit("x", u"127.0.0.3"_s);
    visit({}, u"127.0.0.4"_s);
    visit("GET / HTTP/1.1\r\n\r\n", u"127.0.0.5"_s);
    QTRY_COMPARE(refused, (QStringList{u"127.0.0.3"_s, u"127.0.0.5"_s}));
}

void TestLinkLimits::bothEndsSendWithoutDelay()
{
    OpenListener open;
    link::Listener &listener = open.listener;
    QVERIFY(open.listen(QHostAddress::LocalHost));
    link::Link *accepted = nullptr;
    connect(&listener, &link::Listener::linkMade, this, [&](link::Link *made) { accepted = made; });
    link::Link::ClientSide self;
    self.uri = MeshMachine::uriOf(listener.port());
    self.self = {PeerRole::Observer, "alice", {}, {}, {}};
    self.credentials = credentialsOf(kSecret, PeerRole::Observer, "alice");
    link::Link dialled(std::move(self), nullptr, open.clock, nullptr);
    dialled.start();
    QTRY_VERIFY(dialled.isUp());
    QTRY_VERIFY(accepted != nullptr && accepted->isUp());
    for (const link::Link *end :
        {static_cast<const link::Link *>(&dialled), static_cast<const link::Link *>(accepted)}) {
        auto *tcp = end->findChild<QTcpSocket *>();
        QVERIFY(tcp != nullptr);
        QCOMPARE(tcp->socketOption(QAbstractSocket::LowDelayOption).toInt(), 1);
        QCOMPARE(tcp->socketOption(QAbstractSocket::KeepAliveOption).toInt(), 1);
        // No packet of a link may be one that a tunnel swallows.
        int segment = 0;
        socklen_t size = sizeof segment;
        QCOMPARE(getsockopt(static_cast<int>(tcp->socketDescriptor()), IPPROTO_TCP, TCP_MAXSEG,
                     &segment, &size),
            0);
        QVERIFY2(segment > 0 && segment <= link::kSegmentMax, qPrintable(QString::number(segment)));
    }
}

QTEST_GUILESS_MAIN(TestLinkLimits)
#include "tst_link_limits.moc"
