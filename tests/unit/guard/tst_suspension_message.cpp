// Do the guard and the fencer learn the deadline of a suspended service (G9)?

#include "guard/guard_client.h"
#include "guard/lease_page.h"
#include "guard_fixtures.h"

using namespace clustd;
using namespace clustd::guard;
using namespace clustd::test;
using namespace std::chrono_literals;

class TestSuspensionMessage : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void theDeadlineReachesThePipeAndTheSharedPage()
    {
        SocketPair sockets(SOCK_SEQPACKET);
        const LeasePage::Owner page = LeasePage::make();
        FencePlan plan;
        page->hold({Incarnation{1}, Term{7}}, plan, Instant(10s));
        GuardClient client(sockets.sender.release());
        client.setPage(page.get());
        QVERIFY(client.sendSuspended(Term{7}, Instant(40s)));
        QCOMPARE(page->deadline(), Instant(40s));

        std::array<std::byte, 64> packet{};
        const ssize_t size = recv(sockets.receiver.get(), packet.data(), packet.size(), 0);
        QVERIFY(size > 0);
        const auto message = std::get<SuspendedMessage>(
            decodeChildMessage(std::span(packet).first(std::size_t(size)), plan).value());
        QCOMPARE(message.token, Term{7});
        QCOMPARE(message.deadline, Instant(40s));

        // Resuming replaces the distant deadline with that of the new lease.
        QVERIFY(client.sendPlan(Term{7}, Instant(12s), plan));
        QCOMPARE(page->deadline(), Instant(12s));
    }

    void aNegativeDeadlineIsRejected()
    {
        std::array<std::byte, 64> packet{};
        const std::size_t size = encode(SuspendedMessage{Term{7}, Instant(-1s)}, nullptr, packet);
        QVERIFY(size > 0);
        FencePlan plan;
        QVERIFY(!decodeChildMessage(std::span(packet).first(size), plan));
    }

    void sendingFailsIfTheGuardHasDied()
    {
        SocketPair sockets(SOCK_SEQPACKET);
        GuardClient client(sockets.sender.release());
        sockets.receiver.reset();
        QVERIFY(!client.sendSuspended(Term{7}, Instant(40s)));
        QVERIFY(!client.isConnected());
        QVERIFY(std::holds_alternative<GuardDied>(client.readEvents().at(0)));
    }
};

QTEST_GUILESS_MAIN(TestSuspensionMessage)
#include "tst_suspension_message.moc"
