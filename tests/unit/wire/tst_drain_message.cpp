// Does the state of a drain travel unchanged, and only between machines?

#include "wire/codec.h"

#include <QTest>

namespace clustd::wire {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

class TestDrainMessage : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void onlyAMachineMaySendIt()
    {
        const Drain sent{u"draining"_s, u"web"_s, Term{7}, "abcdef", 15s, 42, u"why"_s};
        const auto content = decode(encode(sent), crypto::PeerRole::Node, false);
        QVERIFY(content);
        const auto fields = [](const Drain &m) {
            return std::tie(m.state, m.driver, m.token, m.mac, m.remaining, m.arrived, m.why);
        };
        QVERIFY(fields(std::get<Drain>(*content)) == fields(sent));
        QVERIFY(!decode(encode(sent), crypto::PeerRole::Admin, false));
    }

    void aMissingKeyIsMalformed()
    {
        const QByteArray bytes = CborBytes::map({{"msg", "drain"}, {"state", "ended"}}).bytes();
        QVERIFY(!decode(bytes, crypto::PeerRole::Node, false));
    }
};

} // namespace clustd::wire

QTEST_APPLESS_MAIN(clustd::wire::TestDrainMessage)
#include "tst_drain_message.moc"
