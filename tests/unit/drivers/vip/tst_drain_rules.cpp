// Do the rules of a drain expire, name the right machines, and forward no packet twice?

#include "drivers/vip/drain/drain_rules.h"

#include <QTest>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

class TestDrainRules : public QObject
{
    Q_OBJECT

    const IpAddress m_v4{std::array<std::uint8_t, 4>{10, 0, 0, 100}};
    const IpAddress m_v6{std::array<std::uint8_t, 16>{0xfd, 1}};

    static QString forwarding(const std::vector<IpAddress> &addresses)
    {
        return forwardingRules({u"t"_s, addresses, 17s},
            {2, {"eth0"}, 0, MacAddress{2, 0, 0, 0, 0, 0xb}}, {2, 0, 0, 0, 0, 0xa});
    }
    static QString draining(const std::vector<IpAddress> &addresses)
    {
        return drainingRules({u"t"_s, addresses, 17s}, QHostAddress(u"10.0.0.1"_s));
    }

private Q_SLOTS:
    void everyAddressExpires()
    {
        for (const QString &rules : {forwarding({m_v4, m_v6}), draining({m_v4, m_v6})}) {
            QCOMPARE(rules.count(u"10.0.0.100 timeout 17s"_s), rules.count(u"10.0.0.100"_s));
            QCOMPARE(rules.count(u"fd01:: timeout 17s"_s), 1);
            QVERIFY2(rules.contains(u"10.0.0.100") && !rules.contains(u'$'), qPrintable(rules));
        }
    }

    void aForwardedPacketIsCountedAndNotForwardedAgain()
    {
        const QString rules = forwarding({m_v4, m_v6});
        QCOMPARE(rules.count(u"fwd to"_s), 2);
        for (const QString &field : {u"ip ttl"_s, u"ip6 hoplimit"_s}) {
            QVERIFY(rules.contains(
                u"%1 > 8 %1 set 8 counter name forwarded ether daddr set 02:00:00:00:00:0a "
                u"ether saddr set 02:00:00:00:00:0b fwd to \"eth0\""_s.arg(field)));
            QVERIFY(draining({m_v4, m_v6}).contains(field + u" 8 counter name forwarded"_s));
        }
    }

    void aFamilyWithoutAnAddressGetsNoRules()
    {
        QVERIFY(!forwarding({m_v4}).contains(u"ip6"));
        QVERIFY(!forwarding({m_v6}).contains(u"ipv4"));
        QVERIFY(!draining({m_v6}).contains(u"arp"));
        QVERIFY(draining({m_v4}).contains(u"arp saddr ip set 10.0.0.1 "));
    }
};

} // namespace clustd::drivers

QTEST_APPLESS_MAIN(clustd::drivers::TestDrainRules)
#include "tst_drain_rules.moc"
