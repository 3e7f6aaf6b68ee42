// TCP delivers what it queued during an outage even after a new connection has replaced the old
// one. Does the receiver still get the messages, but no status that a newer one has overtaken?

#include "support/mesh_machine.h"
#include "support/tcp_proxy.h"

#include <QTest>

#include <algorithm>
#include <map>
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

    void release()
    {
        m_proxy.setFilter({});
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
        MeshMachine lower("n1");
        MeshMachine higher("n2");
        QCOMPARE(lower.listen(), QString());
        QCOMPARE(higher.listen(), QString());
        const MeshMachine &sender = doesLowerIdSend ? lower : higher;
        const MeshMachine &receiver = doesLowerIdSend ? higher : lower;
        const auto send = [&](const wire::Content &content) {
            return sender.mesh->send(receiver.config.self, content);
        };

        DelayingProxy oldConnection(higher.port());
        DelayingProxy newConnection(lower.port());
        lower.knows(oldConnection.port());
        higher.knows(newConnection.port());
        newConnection.hold();
        higher.mesh->start();
        QTRY_VERIFY(newConnection.hasQueued());
        lower.mesh->start();
        QTRY_VERIFY(lower.isUp(higher) && higher.isUp(lower));

        oldConnection.hold();
        QVERIFY(send(statusOf("candidate")));
        QVERIFY(send(heartbeat(1)));
        lower.clock.ahead = std::chrono::seconds(1);
        newConnection.release();
        QTRY_VERIFY(!lower.relinked.empty());
        // The higher id may switch to the new connection a little later.
        if (isOvertaken)
            QTRY_VERIFY(send(statusOf("active")) && hasReceived(receiver, "active"));

        oldConnection.release();
        QTRY_COMPARE(receiver.heartbeatsInOrder(), 1U);
        QCOMPARE(hasReceived(receiver, "candidate"), !isOvertaken);
    }
};

QTEST_GUILESS_MAIN(TestMeshReplacement)
#include "tst_mesh_replacement.moc"
