// Is exactly a SYN to the removed address and the database's port refused?

#include "drivers/vip/connection_refuser.h"

#include <QTest>

namespace clustd::drivers {

class TestConnectionRefuser : public QObject
{
    Q_OBJECT

    static QByteArray replyTo(const QByteArray &hex, const char *address, std::uint16_t port = 5432)
    {
        const QByteArray bytes = QByteArray::fromHex(hex);
        const std::vector<std::uint8_t> packet(bytes.begin(), bytes.end());
        const auto reply = tcpResetFor(packet, parseIpPrefix(address).value_or(IpPrefix()), port);
        return QByteArrayView(reply).toByteArray().toHex();
    }

    const QByteArray m_ipv4 = "4500002800004000400600000a0000090a000064";
    const QByteArray m_ipv6 = "6000000000140640fd000000000000000000000000000009"
                              "fd000000000000000000000000000064";
    const QByteArray m_syn = "c0001538ffffffff000000005002ffff00000000";

private Q_SLOTS:
    void refusesASyn()
    {
        QCOMPARE(replyTo(m_ipv4 + m_syn, "10.0.0.100/24"),
            "4500002800000000400666640a0000640a000009"
            "1538c000000000000000000050140000c62b0000");
        QCOMPARE(replyTo(m_ipv6 + m_syn, "fd00::64/64"),
            "6000000000140640fd000000000000000000000000000064fd000000000000000000000000000009"
            "1538c000000000000000000050140000e0290000");
    }

    void ignoresEverythingElse()
    {
        const QByteArray packet = m_ipv4 + m_syn;
        QVERIFY(replyTo(packet, "10.0.0.1/24").isEmpty());
        QVERIFY(replyTo(packet, "10.0.0.100/24", 22).isEmpty());
        QVERIFY(replyTo(packet + m_syn, "fd00::64/64").isEmpty());
        // These are a SYN-ACK, a UDP packet, a fragment, and a header with options.
        for (const char *edit : {"5002 5012", "4006 4011", "4000 0001", "4500 4600"}) {
            const QByteArrayList words = QByteArray(edit).split(' ');
            QVERIFY2(
                replyTo(QByteArray(packet).replace(words[0], words[1]), "10.0.0.100/24").isEmpty(),
                edit);
        }
        for (qsizetype size = 0; size < packet.size(); size += 2)
            QVERIFY(replyTo(packet.left(size), "10.0.0.100/24").isEmpty());
    }
};

} // namespace clustd::drivers

QTEST_GUILESS_MAIN(clustd::drivers::TestConnectionRefuser)
#include "tst_connection_refuser.moc"
