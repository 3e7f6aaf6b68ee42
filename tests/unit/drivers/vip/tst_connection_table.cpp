// Does the list of connections reach a successor whole, in small pieces, and is a bad piece
// harmless?

#include "drivers/vip/clients/tcp_connection.h"

#include <QRandomGenerator>
#include <QTest>

#include <algorithm>

namespace clustd::drivers {

class TestConnectionTable : public QObject
{
    Q_OBJECT

    static IpAddress addressOf(const QByteArray &hex)
    {
        const QByteArray bytes = QByteArray::fromHex(hex);
        return IpAddress(std::vector<std::uint8_t>(bytes.begin(), bytes.end()));
    }

    /// They come from one client, as those of a load balancer do.
    static std::vector<TcpConnection> connectionsTo(const QByteArray &server, std::size_t count)
    {
        std::vector<TcpConnection> connections;
        connections.reserve(count);
        for (std::size_t i = 1; i <= count; ++i)
            connections.push_back(
                {addressOf(server), addressOf(server.chopped(2) + "09"), 443, std::uint16_t(i)});
        return connections;
    }

    static std::vector<TcpConnection> contentOf(const ConnectionTable &table)
    {
        std::vector<TcpConnection> all;
        for (ConnectionTable::Backlog backlog{table.nonEmptyPages()}; backlog.pages.any();)
            std::ranges::copy(connectionsIn(table.takePiece(backlog)), std::back_inserter(all));
        std::sort(all.begin(), all.end());
        return all;
    }

private Q_SLOTS:
    void theLargestListArrivesWhole_data()
    {
        QTest::addColumn<QByteArray>("server");
        QTest::newRow("IPv4") << QByteArray("0a000064");
        QTest::newRow("IPv6") << QByteArray("fd000000000000000000000000000064");
    }

    void theLargestListArrivesWhole()
    {
        QFETCH(const QByteArray, server);
        std::vector<TcpConnection> connections = connectionsTo(server, kConnectionsMax);
        ConnectionTable master;
        ConnectionTable successor;
        ConnectionTable::Backlog backlog{master.update(toPages(connections))};
        while (backlog.pages.any()) {
            const QByteArray piece = master.takePiece(backlog);
            QVERIFY(piece.size() <= ConnectionTable::kPieceBytesMax);
            successor.update(ConnectionTable::pagesIn(piece));
        }
        QVERIFY(contentOf(successor) == connections);

        connections.pop_back();
        backlog.pages = master.update(toPages(connections));
        QCOMPARE(backlog.pages.count(), 1U);
        successor.update(ConnectionTable::pagesIn(master.takePiece(backlog)));
        QVERIFY(contentOf(successor) == connections);
    }

    void constantChangesStarveNoPage()
    {
        ConnectionTable table;
        table.update(toPages(connectionsTo("0a000064", 10'000)));
        ConnectionTable::Backlog backlog;
        ConnectionTable::PageSet sent;
        for (int count = 0; count < 30; ++count) {
            backlog.pages.set();
            for (const auto &page : ConnectionTable::pagesIn(table.takePiece(backlog)))
                sent.set(page.index);
        }
        QVERIFY(sent.all());
    }

    void onlyUnicastClientsAreRead()
    {
        const QByteArray ipv6Loopback = QByteArray(31, '0') + '1';
        const QByteArray ipv6Multicast = "ff02" + QByteArray(27, '0') + '1';
        for (const QByteArray &client : QByteArrayList{
                 "00000000", "7f000001", "e0000001", "ffffffff", ipv6Loopback, ipv6Multicast}) {
            const QByteArray server = "20" + client.sliced(2);
            ConnectionTable table;
            table.update(toPages({{addressOf(server), addressOf(client), 80, 4000}}));
            QVERIFY2(contentOf(table).empty(), client.constData());
        }
    }

    void aDamagedPieceIsHarmless()
    {
        ConnectionTable table;
        ConnectionTable::Backlog backlog{table.update(toPages(connectionsTo("0a000064", 20)))};
        const QByteArray piece = table.takePiece(backlog);
        QVERIFY(ConnectionTable::pagesIn(piece.chopped(1)).empty());
        QVERIFY(ConnectionTable::pagesIn(QByteArray::fromHex("10000000")).empty());
        QVERIFY(
            ConnectionTable::pagesIn(QByteArray(ConnectionTable::kPieceBytesMax + 4, 0)).empty());
        QRandomGenerator random(1);
        for (int count = 0; count < 2000; ++count) {
            QByteArray damaged = piece;
            damaged[random.bounded(piece.size())] = char(random.bounded(256));
            for (const TcpConnection &one : connectionsIn(damaged))
                QVERIFY(one.client.isUnicast() && one.client.isV6() == one.server.isV6());
        }
    }
};

} // namespace clustd::drivers

QTEST_GUILESS_MAIN(clustd::drivers::TestConnectionTable)
#include "tst_connection_table.moc"
