// Does a record give exact resets, and tell a stuck connection from a slow one?

#include "drivers/vip/clients/connection_record.h"

#include <QTest>

#include <netinet/tcp.h>

namespace clustd::drivers {

using namespace std::chrono_literals;

class TestConnectionRecord : public QObject
{
    Q_OBJECT

    /// Both ends begin just before the sequence numbers wrap around.
    static constexpr std::uint32_t kStart = 0xffff'fffe;

    struct Rig
    {
        ConnectionRecord record{{{}, TH_ACK, kStart, kStart}, false};
        Instant now{};

        void service(std::uint32_t at, std::uint32_t length, std::uint32_t acknowledged = 0,
            std::uint16_t window = 9)
        {
            record.note(
                {{}, TH_ACK, kStart + at, kStart + acknowledged, window, {}, length}, false, now);
        }
        void client(std::uint32_t at, std::uint32_t length, std::uint32_t acknowledged = 0)
        {
            record.note({{}, TH_ACK, kStart + at, kStart + acknowledged, 9, {}, length}, true, now);
        }
        [[nodiscard]] QList<std::uint32_t> resets() const
        {
            QList<std::uint32_t> offsets;
            std::ranges::transform(record.resetsForClient(), std::back_inserter(offsets),
                [](const TcpSegment &reset) { return reset.sequence - kStart; });
            return offsets;
        }
    };

private Q_SLOTS:
    void resetsCoverTheDataInFlight()
    {
        Rig rig;
        rig.service(0, 10);
        rig.service(10, 10);
        rig.client(0, 0, 10);
        rig.service(10, 5);
        rig.client(0, 0, 0);
        QCOMPARE(rig.resets(), QList<std::uint32_t>({20, 10}));
        QCOMPARE(rig.record.keepalive().sequence, kStart + 9);
        rig.client(0, 0, 20);
        QCOMPARE(rig.resets(), QList<std::uint32_t>({20}));
    }

    void aClientIsStuckWhileItsDataStayUnacknowledged_data()
    {
        QTest::addColumn<std::uint32_t>("acknowledged");
        QTest::addColumn<std::uint16_t>("window");
        QTest::addColumn<bool>("isStuck");
        QTest::newRow("an ACK of older data") << 0U << std::uint16_t{9} << true;
        QTest::newRow("an ACK of these data") << 5U << std::uint16_t{9} << false;
        QTest::newRow("a closed window") << 0U << std::uint16_t{0} << false;
    }

    void aClientIsStuckWhileItsDataStayUnacknowledged()
    {
        QFETCH(const std::uint32_t, acknowledged);
        QFETCH(const std::uint16_t, window);
        QFETCH(const bool, isStuck);
        Rig rig;
        for (int i = 0; i < 3; ++i) {
            rig.client(0, 5);
            rig.service(0, 0, acknowledged, window);
        }
        QVERIFY(!rig.record.isClientStuck(rig.now + 900ms));
        QCOMPARE(rig.record.isClientStuck(rig.now + 1s), isStuck);
    }

    void aServiceIsStuckOnlyWhileItRepeatsItself()
    {
        Rig rig;
        for (const Duration pause : {0ms, 200ms, 400ms, 800ms}) {
            QVERIFY(!rig.record.isServiceStuck());
            rig.now += pause;
            rig.service(0, 5);
            rig.client(0, 0, 5);
        }
        QVERIFY(rig.record.isServiceStuck());
        rig.service(5, 5);
        QVERIFY(!rig.record.isServiceStuck());
    }
};

} // namespace clustd::drivers

QTEST_APPLESS_MAIN(clustd::drivers::TestConnectionRecord)
#include "tst_connection_record.moc"
