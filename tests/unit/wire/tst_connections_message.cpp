// Does the list of connections travel only between machines, and only as bytes?

#include "wire/codec.h"

#include <QTest>

namespace clustd::wire {

class TestConnectionsMessage : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void onlyAMachineMaySendIt()
    {
        const QByteArray piece(8192, '\xff');
        const QByteArray bytes = encode(Connections{piece});
        const auto content = decode(bytes, crypto::PeerRole::Node, false);
        QVERIFY(content);
        QCOMPARE(std::get<Connections>(*content).piece, piece);
        QVERIFY(!decode(bytes, crypto::PeerRole::Admin, false));
    }

    void aPieceOfAnotherTypeIsMalformed()
    {
        for (const char *key : {"piece", "other"}) {
            const QByteArray bytes
                = CborBytes::map({{"msg", "connections"}, {key, "text"}}).bytes();
            QVERIFY2(!decode(bytes, crypto::PeerRole::Node, false), key);
        }
    }
};

} // namespace clustd::wire

QTEST_APPLESS_MAIN(clustd::wire::TestConnectionsMessage)
#include "tst_connections_message.moc"
