// Are the segments of clients parsed strictly, and are the replies valid packets?

#include "drivers/vip/clients/tcp_segment.h"

#include <QTest>

#include <netinet/tcp.h>

namespace clustd::drivers {

class TestTcpSegment : public QObject
{
    Q_OBJECT

    /// Returns the packet that refuses the segment in @p hex, or nothing if that is not parsed.
    static QByteArray refusalOf(const QByteArray &hex)
    {
        const QByteArray bytes = QByteArray::fromHex(hex);
        const std::vector<std::uint8_t> packet(bytes.begin(), bytes.end());
        const std::optional<TcpSegment> syn = parseClientSegment(packet);
        if (!syn)
            return {};
        const auto reply = packetToClient({syn->connection, TH_RST | TH_ACK, 0, syn->sequence + 1});
        return QByteArrayView(reply).toByteArray().toHex();
    }

    const QByteArray m_ipv4 = "4500002800004000400600000a0000090a000064";
    const QByteArray m_ipv6 = "6000000000140640fd000000000000000000000000000009"
                              "fd000000000000000000000000000064";
    const QByteArray m_syn = "c0001538ffffffff000000005002ffff00000000";

private Q_SLOTS:
    void refusesASyn()
    {
        QCOMPARE(refusalOf(m_ipv4 + m_syn),
            "4500002800000000400666640a0000640a000009"
            "1538c000000000000000000050140000c62b0000");
        QCOMPARE(refusalOf(m_ipv6 + m_syn),
            "6000000000140640fd000000000000000000000000000064fd000000000000000000000000000009"
            "1538c000000000000000000050140000e0290000");
    }

    void readsTheLengthAndRepeatsTheTimestamps()
    {
        // The packet has 100 bytes of data, which the capture has cut off.
        const QByteArray bytes = QByteArray::fromHex(QByteArray(m_ipv4).replace("0028", "0098")
            + "c000153800000001000000028010012300000000"
              "0101080a0000000300000004");
        const auto segment
            = parseClientSegment(std::vector<std::uint8_t>(bytes.begin(), bytes.end())).value();
        QCOMPARE(segment.length, 100U);
        const auto reply = parseClientSegment(packetToClient(segment)).value();
        QCOMPARE(reply.length, 0U);
        QCOMPARE(reply.window, 0x123);
        QCOMPARE(QByteArrayView(reply.timestamps.value()).toByteArray(), bytes.last(12));
    }

    void ignoresEverythingElse()
    {
        const QByteArray packet = m_ipv4 + m_syn;
        // These are a UDP packet, a fragment, and a header with options.
        for (const char *edit : {"4006 4011", "4000 0001", "4500 4600"}) {
            const QByteArrayList words = QByteArray(edit).split(' ');
            QVERIFY2(refusalOf(QByteArray(packet).replace(words[0], words[1])).isEmpty(), edit);
        }
        const QByteArray signedSyn = QByteArray(m_syn).replace("5002", "a002") + "01011312";
        QVERIFY(refusalOf(m_ipv4 + signedSyn).isEmpty());
        const QByteArray fromMappedAddress = QByteArray(m_ipv6).replace(
            "fd000000000000000000000000000009", "00000000000000000000ffff0a000009");
        QVERIFY(refusalOf(fromMappedAddress + m_syn).isEmpty());
        for (qsizetype size = 0; size < packet.size(); size += 2)
            QVERIFY(refusalOf(packet.left(size)).isEmpty());
    }
};

} // namespace clustd::drivers

QTEST_GUILESS_MAIN(clustd::drivers::TestTcpSegment)
#include "tst_tcp_segment.moc"
