#include "support/free_ports.h"
#include "support/mesh_machine.h"
#include "support/tcp_proxy.h"

#include <QTest>

#include <limits>
#include <utility>

/// Do two machines always end with exactly one working link, whoever dials, restarts or vanishes?
using namespace clustd;
using namespace clustd::test;
using namespace Qt::Literals::StringLiterals;

class TestMesh : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void machinesThatKnowEachOtherTalk();
    void oneSideThatCanDialIsEnough();
    void aLinkOutdatesTheErrorOfAnEarlierDial();
    void simultaneousDialsEndWithOneLink();
    void contentArrivesInOrderWhileTheSecondLinkGoes();
    void nothingIsLostWithTheSecondLink();
    void whoseOnlyLinkWasClosedForAnotherIsSpokenToAnew();
    void restartedPeerReplacesItsVanishedIncarnation();
    void whoSpeaksEveryFourthHeartbeatIsNotSuspect();
    void silentPeerIsSuspectThenTimedOut();
    void reconnectsAfterACut();
    void roundTripsAreMeasured();
    void messagesForAFormerIncarnationAreNotSent();
    void shutdownSaysByeAndFinishes();
    void peerThatDoesNotReadIsClosedAsSlow();
    void usedPortIsNamed();
    void tooOldMachineIsRefused_data();
    void tooOldMachineIsRefused();
};

void TestMesh::machinesThatKnowEachOtherTalk()
{
    MeshMachine a("n1"), b("n2", 7);
    QCOMPARE(a.listen(), QString());
    QCOMPARE(b.listen(), QString());
    a.knows(b.port());
    b.knows(a.port());
    a.mesh->start();
    b.mesh->start();
    QTRY_VERIFY(a.isUp(b) && b.isUp(a));
    QTRY_VERIFY(a.mesh->roster().complete && b.mesh->roster().complete);
    QCOMPARE(a.mesh->roster().machines.at(0).id, NodeId{"n2"});
    QCOMPARE(a.ups.at(0), (election::NodeIncarnation{NodeId{"n2"}, Incarnation{7}}));
    QCOMPARE(a.viewOf(b).ready->software, u"clustd test"_s);

    const Instant before = clusterNow();
    QVERIFY(a.mesh->send({NodeId{"n2"}, {}}, heartbeat(1)));
    QTRY_COMPARE(b.heard.size(), 1U);
    QCOMPARE(b.heard[0].from, a.config.self);
    QCOMPARE(std::get<election::Heartbeat>(b.heard[0].content).seq, 1U);
    QVERIFY(b.heard[0].at >= before && b.heard[0].at <= clusterNow());
}

void TestMesh::tooOldMachineIsRefused_data()
{
    QTest::addColumn<QString>("software");
    QTest::addColumn<bool>("refusesOldVersions");
    QTest::addColumn<bool>("isDialled");
    QTest::addColumn<bool>("isRefused");
    QTest::newRow("0.9.0 is dialled") << u"clustd 0.9.0"_s << true << true << true;
    QTest::newRow("0.1.0 dials") << u"clustd 0.1.0"_s << true << false << true;
    QTest::newRow("0.10.0") << u"clustd 0.10.0"_s << true << true << false;
    QTest::newRow("1.0.0") << u"clustd 1.0.0"_s << true << true << false;
    QTest::newRow("naive election") << u"clustd 0.9.0"_s << false << true << false;
}

void TestMesh::tooOldMachineIsRefused()
{
    QFETCH(QString, software);
    QFETCH(bool, refusesOldVersions);
    QFETCH(bool, isDialled);
    QFETCH(bool, isRefused);
    MeshMachine a("n1"), b("n2");
    a.config.refusesOldVersions = refusesOldVersions;
    b.config.software = software;
    QCOMPARE(a.listen(), QString());
    QCOMPARE(b.listen(), QString());
    a.knows(isDialled ? b.port() : freePort(), "n2");
    b.knows(isDialled ? freePort() : a.port(), "n1");
    connect(
        b.mesh.get(), &mesh::Mesh::peerUp, &b, [&] { b.mesh->send(a.config.self, heartbeat(1)); });
    a.mesh->start();
    b.mesh->start();
    QTRY_VERIFY(a.alarms.contains(u"version n2"_s) || !a.heard.empty());
    QCOMPARE(a.alarms.contains(u"version n2"_s), isRefused);
    QCOMPARE(a.ups.empty(), isRefused);
    QCOMPARE(a.heard.empty(), isRefused);
}

void TestMesh::oneSideThatCanDialIsEnough()
{
    MeshMachine a("n1"), b("n2");
    QCOMPARE(a.listen(), QString());
    QCOMPARE(b.listen(), QString());
    // n1 knows where n2 is, but a firewall lets nobody reach it: only n2 dials. It learns the id
    // all the same.
    const quint16 closedPort = freePort();
    a.knows(closedPort);
    b.config.remoteAddress = MeshMachine::uriOf(closedPort);
    b.knows(a.port());
    a.mesh->start();
    b.mesh->start();
    QTRY_VERIFY(a.isUp(b) && b.isUp(a));
    QTRY_VERIFY(a.mesh->roster().complete);
    QVERIFY(a.mesh->send(b.config.self, heartbeat(1)));
    QTRY_COMPARE(b.heard.size(), 1U);
}

void TestMesh::aLinkOutdatesTheErrorOfAnEarlierDial()
{
    QString detail;
    MeshMachine a("n1"), b("n2");
    QCOMPARE(a.listen(), QString());
    QCOMPARE(b.listen(), QString());
    a.knows(freePort(), "n2");
    b.knows(a.port());
    a.mesh->start();
    QTRY_VERIFY(a.viewOf(b).detail.contains(u"refused"));
    b.mesh->start();
    QTRY_VERIFY(a.isUp(b) && b.isUp(a));

    connect(a.mesh.get(), &mesh::Mesh::peerDown, &b, [&] { detail = a.viewOf(b).detail; });
    b.mesh.reset();
    QTRY_VERIFY(!detail.isEmpty());
    QCOMPARE(detail, a.downReasons.last());
}

void TestMesh::simultaneousDialsEndWithOneLink()
{
    for (std::uint64_t round = 1; round <= 10; ++round) {
        MeshMachine a("n1", round), b("n2", round);
        QCOMPARE(a.listen(), QString());
        QCOMPARE(b.listen(), QString());
        TcpProxy toA(a.port()), toB(b.port());
        a.knows(toB.port());
        b.knows(toA.port());
        a.mesh->start();
        b.mesh->start();
        QTRY_VERIFY(a.isUp(b) && b.isUp(a));
        QTRY_COMPARE(toA.openCount() + toB.openCount(), 1);
        QTRY_VERIFY(a.mesh->roster().complete && b.mesh->roster().complete);
        QVERIFY(a.mesh->send(b.config.self, heartbeat(1)));
        QVERIFY(b.mesh->send(a.config.self, heartbeat(1)));
        QTRY_VERIFY(a.heard.size() == 1 && b.heard.size() == 1);
        // One incarnation, one report: the second link was never visible.
        QCOMPARE(a.ups.size(), 1U);
        QCOMPARE(b.ups.size(), 1U);
        QVERIFY(a.downs.empty() && b.downs.empty());
    }
}

void TestMesh::contentArrivesInOrderWhileTheSecondLinkGoes()
{
    MeshMachine a("n1"), b("n2");
    QCOMPARE(a.listen(), QString());
    QCOMPARE(b.listen(), QString());
    a.knows(b.port());
    b.knows(a.port());
    a.mesh->start();
    b.mesh->start();
    // The lower id keeps the older link, so what it writes is never written to one that it closes.
    std::uint64_t seq = 0;
    QTRY_VERIFY([&] {
        if (a.mesh->send(b.config.self, heartbeat(seq + 1)))
            ++seq;
        return seq >= 20;
    }());
    QTRY_COMPARE(b.heartbeatsInOrder(), std::size_t(seq));
}

/// The higher id may write on a link that the lower one has just closed.
void TestMesh::nothingIsLostWithTheSecondLink()
{
    for (std::uint64_t round = 1; round <= 20; ++round) {
        MeshMachine a("n1", round), b("n2", round);
        QCOMPARE(a.listen(), QString());
        QCOMPARE(b.listen(), QString());
        a.knows(b.port());
        b.knows(a.port());
        // Written in the very moment that the link is up, until the second one has come and gone.
        std::uint64_t seq = 0;
        QTimer writer;
        QObject::connect(&writer, &QTimer::timeout, &b, [&] {
            if (seq < 200 && b.mesh->send(a.config.self, heartbeat(seq + 1)))
                ++seq;
        });
        writer.start(0);
        a.mesh->start();
        b.mesh->start();
        QTRY_COMPARE(seq, 200U);
        QTRY_COMPARE(a.heard.size(), 200U);
    }
}

/// The lower id closes the older link in favour of one that is not up yet at the other side, which
/// then forgets what was agreed.
void TestMesh::whoseOnlyLinkWasClosedForAnotherIsSpokenToAnew()
{
    MeshMachine a("n1"), b("n2");
    QCOMPARE(a.listen(), QString());
    QCOMPARE(b.listen(), QString());
    TcpProxy toA(a.port()), toB(b.port());
    constexpr int kFrame0 = 3;
    int held = 0; // Units of the connection to a, from the first on
    std::vector<QByteArray> waiting;
    toA.setFilter([&](int, Direction direction, int index, const QByteArray &unit) {
        if (direction == Direction::ToServer || index < held)
            return std::vector{unit};
        waiting.push_back(unit);
        return std::vector<QByteArray>{};
    });
    const auto letThrough = [&](int upTo) {
        held = upTo;
        for (const QByteArray &unit : std::exchange(waiting, {}))
            toA.inject(0, Direction::ToClient, unit);
    };
    a.knows(toB.port());
    b.knows(toA.port());
    b.mesh->start();
    QTRY_VERIFY(!waiting.empty());
    a.mesh->start();
    QTRY_VERIFY(a.isUp(b) && b.isUp(a));

    // The line to a falls silent, so a takes the link of b instead.
    toB.setFilter([](int, Direction direction, int, const QByteArray &unit) {
        return direction == Direction::ToServer ? std::vector{unit} : std::vector<QByteArray>{};
    });
    a.clock.ahead = std::chrono::seconds(1);
    letThrough(kFrame0);
    QTRY_COMPARE(b.downs.size(), 1U);
    QCOMPARE(a.relinked.size(), 1U);
    QVERIFY(a.downs.empty());

    letThrough(std::numeric_limits<int>::max());
    QTRY_COMPARE(b.ups.size(), 2U);
    QVERIFY(a.isUp(b) && a.downs.empty());
}

void TestMesh::restartedPeerReplacesItsVanishedIncarnation()
{
    MeshMachine a("n1"), old("n2", 1), young("n2", 2);
    QCOMPARE(a.listen(), QString());
    QCOMPARE(old.listen(), QString());
    QCOMPARE(young.listen(), QString());
    TcpProxy cable(a.port());
    old.knows(cable.port());
    old.mesh->start();
    QTRY_VERIFY(a.isUp(old));
    cable.stall(); // Power off: no FIN, no answer.
    young.knows(a.port());
    young.mesh->start();
    QTRY_COMPARE(a.ups.size(), 2U);
    QCOMPARE(a.downs.size(), 1U);
    QCOMPARE(a.downs[0], old.config.self);
    QCOMPARE(a.ups[1], young.config.self);
    QTRY_VERIFY(young.isUp(a));
    QVERIFY(!a.hasAlarm("duplicate-id"));
    QVERIFY(a.mesh->send(young.config.self, heartbeat(1)));
    QTRY_COMPARE(young.heard.size(), 1U);
}

/// V7: followers do not speak more often while all is well.
void TestMesh::whoSpeaksEveryFourthHeartbeatIsNotSuspect()
{
    MeshMachine a("n1"), b("n2");
    a.config.heartbeat = b.config.heartbeat = std::chrono::seconds(10);
    QCOMPARE(a.listen(), QString());
    QCOMPARE(b.listen(), QString());
    b.knows(a.port());
    b.mesh->start();
    QTRY_VERIFY(a.isUp(b) && b.isUp(a));
    a.clock.ahead = 4 * a.config.heartbeat;
    const mesh::LinkState afterFour = a.viewOf(b).state;
    a.clock.ahead = 7 * a.config.heartbeat;
    const mesh::LinkState afterSeven = a.viewOf(b).state;
    a.clock.ahead = {};
    QCOMPARE(afterFour, mesh::LinkState::Up);
    QCOMPARE(afterSeven, mesh::LinkState::Suspect);
}

void TestMesh::silentPeerIsSuspectThenTimedOut()
{
    MeshMachine a("n1"), b("n2");
    QCOMPARE(a.listen(), QString());
    QCOMPARE(b.listen(), QString());
    TcpProxy cable(a.port());
    b.knows(cable.port());
    b.mesh->start();
    QTRY_VERIFY(a.isUp(b) && b.isUp(a));
    cable.stall();
    QTRY_VERIFY(a.viewOf(b).state == mesh::LinkState::Suspect);
    QTRY_COMPARE_WITH_TIMEOUT(a.downs.size(), 1U, 10000);
    QVERIFY2(a.downReasons[0].startsWith(u"timeout"_s), qPrintable(a.downReasons[0]));
    QTRY_COMPARE(b.downs.size(), 1U);
    QTRY_VERIFY(b.viewOf(a).state != mesh::LinkState::Up);
}

void TestMesh::reconnectsAfterACut()
{
    MeshMachine a("n1"), b("n2");
    QCOMPARE(a.listen(), QString());
    QCOMPARE(b.listen(), QString());
    TcpProxy cable(a.port());
    b.knows(cable.port());
    b.mesh->start();
    for (std::size_t round = 1; round <= 3; ++round) {
        QTRY_COMPARE(a.ups.size(), round);
        QTRY_COMPARE(b.ups.size(), round);
        cable.cut();
        QTRY_COMPARE(b.downs.size(), round);
    }
    QVERIFY2(b.downReasons[0].startsWith(u"lost"_s), qPrintable(b.downReasons[0]));
    QTRY_VERIFY(a.isUp(b) && b.isUp(a));
}

void TestMesh::roundTripsAreMeasured()
{
    MeshMachine a("n1"), b("n2");
    QCOMPARE(a.listen(), QString());
    QCOMPARE(b.listen(), QString());
    b.knows(a.port());
    b.mesh->start();
    QTRY_VERIFY(a.isUp(b) && b.isUp(a));
    QTRY_VERIFY(a.viewOf(b).rtt > Duration::zero());
    QTRY_VERIFY(b.viewOf(a).rtt > Duration::zero());
    QCOMPARE(a.viewOf(b).lossPpm, 0);
}

void TestMesh::messagesForAFormerIncarnationAreNotSent()
{
    MeshMachine a("n1"), b("n2", 5);
    QCOMPARE(a.listen(), QString());
    QCOMPARE(b.listen(), QString());
    b.knows(a.port());
    b.mesh->start();
    QTRY_VERIFY(a.isUp(b));
    QVERIFY(!a.mesh->send({NodeId{"n2"}, Incarnation{4}}, heartbeat(1)));
    QVERIFY(!a.mesh->send({NodeId{"n3"}, {}}, heartbeat(1)));
    QVERIFY(a.mesh->send({NodeId{"n2"}, Incarnation{5}}, heartbeat(1)));
}

void TestMesh::shutdownSaysByeAndFinishes()
{
    MeshMachine a("n1"), b("n2");
    QCOMPARE(a.listen(), QString());
    QCOMPARE(b.listen(), QString());
    b.knows(a.port());
    b.mesh->start();
    QTRY_VERIFY(a.isUp(b) && b.isUp(a));
    a.mesh->shutdown(u"a new release is installed"_s);
    QTRY_VERIFY(a.isFinished);
    QTRY_COMPARE(b.downs.size(), 1U);
    QCOMPARE(b.downReasons[0], u"bye, says the other side: a new release is installed"_s);
}

void TestMesh::peerThatDoesNotReadIsClosedAsSlow()
{
    MeshMachine a("n1"), b("n2");
    // The link must not time out before the buffers are full, which takes long under valgrind.
    a.config.failoverWithin = b.config.failoverWithin = std::chrono::minutes(1);
    QCOMPARE(a.listen(), QString());
    QCOMPARE(b.listen(), QString());
    TcpProxy cable(a.port());
    b.knows(cable.port());
    b.mesh->start();
    QTRY_VERIFY(a.isUp(b) && b.isUp(a));
    cable.stall();
    wire::NodeStatusMessage big;
    big.status.state = "follower";
    big.detail = QCborMap{{u"text"_s, QString(4000, u'x')}};
    bool wasHeartbeatDropped = false;
    // The proxy reads nothing more, so first the kernel's buffers fill and then ours.
    for (int i = 0; i < 20000 && a.mesh->send(b.config.self, big); ++i) {
        QCoreApplication::processEvents();
        if (!wasHeartbeatDropped && !a.mesh->send(b.config.self, heartbeat(1)))
            wasHeartbeatDropped = a.isUp(b);
    }
    QVERIFY(wasHeartbeatDropped);
    QTRY_COMPARE(a.downs.size(), 1U);
    QVERIFY2(a.downReasons[0].startsWith(u"slow"_s), qPrintable(a.downReasons[0]));
}

void TestMesh::usedPortIsNamed()
{
    MeshMachine a("n1"), b("n2");
    QCOMPARE(a.listen(), QString());
    b.config.bindPort = a.port();
    const QString error = b.listen();
    QVERIFY2(error.contains(u"127.0.0.1:%1"_s.arg(a.port())) && error.contains(u"in use"_s),
        qPrintable(error));
}

QTEST_GUILESS_MAIN(TestMesh)
#include "tst_mesh.moc"
