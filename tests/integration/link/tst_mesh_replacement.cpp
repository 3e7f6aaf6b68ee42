// TCP delivers what it queued during an outage even after a new connection has replaced the old
// one. Does the receiver still get the messages, but no status that a newer one has overtaken?

#include "node/state/status_sender.h"
#include "support/mesh_machine.h"
#include "support/tcp_proxy.h"

#include <QTest>

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <utility>
#include <vector>

using namespace clustd;
using namespace clustd::test;

namespace {

/// A proxy for one connection, which can delay everything that passes.
class DelayingProxy
{
public:
    explicit DelayingProxy(quint16 target)
        : m_proxy(target)
    {
    }

    [[nodiscard]] quint16 port() const { return m_proxy.port(); }
    [[nodiscard]] bool hasQueued() const { return !m_queued.empty(); }

    void hold()
    {
        m_proxy.setFilter([this](int connection, Direction direction, int, const QByteArray &unit) {
            if (connection == 0)
                m_queued[direction] += unit;
            return std::vector<QByteArray>{};
        });
    }

    void release(const std::function<void()> &onEachFrame = [] {})
    {
        m_proxy.setFilter([onEachFrame](int, Direction, int, const QByteArray &unit) {
            onEachFrame();
            return std::vector{unit};
        });
        for (const auto &[direction, bytes] : std::exchange(m_queued, {}))
            m_proxy.inject(0, direction, bytes);
    }

private:
    TcpProxy m_proxy;
    std::map<Direction, QByteArray> m_queued;
};

wire::NodeStatusMessage statusOf(const char *state)
{
    wire::NodeStatusMessage message;
    message.status.state = state;
    return message;
}

bool hasReceived(const MeshMachine &machine, const char *state)
{
    return std::ranges::any_of(machine.heard, [state](const MeshMachine::Heard &one) {
        const auto *message = std::get_if<wire::NodeStatusMessage>(&one.content);
        return message != nullptr && message->status.state == state;
    });
}

/// Two machines whose first connection the test can interrupt and replace.
struct MachinePair
{
    MachinePair()
    {
        QCOMPARE(lower.listen(), QString());
        QCOMPARE(higher.listen(), QString());
        oldConnection = std::make_unique<DelayingProxy>(higher.port());
        newConnection = std::make_unique<DelayingProxy>(lower.port());
        lower.knows(oldConnection->port());
        higher.knows(newConnection->port());
        newConnection->hold();
        higher.mesh->start();
        QTRY_VERIFY(newConnection->hasQueued());
        lower.mesh->start();
        QTRY_VERIFY(lower.isUp(higher) && higher.isUp(lower));
    }

    /// The old connection looks silent, whenever its last frame was read during the handshake.
    void replaceConnection()
    {
        newConnection->release([this] {
            if (lower.relinked.empty())
                lower.clock.ahead += 3 * lower.config.heartbeat;
        });
        QTRY_VERIFY(!lower.relinked.empty());
    }

    MeshMachine lower{"n1"};
    MeshMachine higher{"n2"};
    std::unique_ptr<DelayingProxy> oldConnection;
    std::unique_ptr<DelayingProxy> newConnection;
};

} // namespace

class TestMeshReplacement : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void onlyAnOvertakenStatusIsDropped_data()
    {
        QTest::addColumn<bool>("doesLowerIdSend");
        QTest::addColumn<bool>("isOvertaken");
        QTest::newRow("overtaken, to the machine that decides") << false << true;
        QTest::newRow("overtaken, from the machine that decides") << true << true;
        QTest::newRow("latest, to the machine that decides") << false << false;
        QTest::newRow("latest, from the machine that decides") << true << false;
    }

    void onlyAnOvertakenStatusIsDropped()
    {
        QFETCH(bool, doesLowerIdSend);
        QFETCH(bool, isOvertaken);
        MachinePair pair;
        QVERIFY(!QTest::currentTestFailed());
        const MeshMachine &sender = doesLowerIdSend ? pair.lower : pair.higher;
        const MeshMachine &receiver = doesLowerIdSend ? pair.higher : pair.lower;
        const auto send = [&](const wire::Content &content) {
            return sender.mesh->send(receiver.config.self, content);
        };

        pair.oldConnection->hold();
        QVERIFY(send(statusOf("candidate")));
        QVERIFY(send(heartbeat(1)));
        pair.replaceConnection();
        // The higher id may switch to the new connection a little later.
        if (isOvertaken)
            QTRY_VERIFY(send(statusOf("active")) && hasReceived(receiver, "active"));

        pair.oldConnection->release();
        QTRY_COMPARE(receiver.heartbeatsInOrder(), 1U);
        QCOMPARE(hasReceived(receiver, "candidate"), !isOvertaken);
    }

    void theDetailIsSentAgainOnTheNewConnection()
    {
        MachinePair pair;
        QVERIFY(!QTest::currentTestFailed());
        const node::OwnMachine self{{}, Incarnation{1}, pair.lower.clock, {}, {}, false, false, {}};
        node::StatusSender sender(self, *pair.lower.mesh, [] { return node::PeerDetail(); });

        pair.oldConnection->hold();
        sender.send(pair.higher.config.self, statusOf("candidate").status);
        pair.replaceConnection();
        sender.send(pair.higher.config.self, statusOf("active").status);
        QTRY_COMPARE(pair.higher.heard.size(), 1U);
        const auto &received = std::get<wire::NodeStatusMessage>(pair.higher.heard[0].content);
        QCOMPARE(received.status.state, std::string("active"));
        QVERIFY(received.detail.has_value());
    }
};

QTEST_GUILESS_MAIN(TestMeshReplacement)
#include "tst_mesh_replacement.moc"
