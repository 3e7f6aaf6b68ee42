#include "drivers/vip/drain/drain_rules.h"

#include <QStringList>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

/// A forwarded packet gets this TTL, and only packets with a higher one are forwarded. No packet is
/// therefore forwarded twice. The remaining hops are for containers on the old master.
constexpr int kForwardedTtl = 8;
/// If more connections begin during one drain, the forwarding ends.
constexpr int kNewConnectionsMax = 1'000'000;

QString nftMacText(const MacAddress &mac)
{
    return QString::fromLatin1(QByteArrayView(mac).toByteArray().toHex(':'));
}

/// Fills in @p rules for one address family. Returns nothing if the table has no such address.
QString rulesForFamily(QString rules, const DrainTable &table, bool isV6)
{
    QStringList elements;
    for (const IpAddress &address : table.addresses) {
        if (address.isV6() == isV6)
            elements += u"%1 timeout %2s"_s.arg(address.toHostAddress().toString())
                            .arg(table.lifetime.count());
    }
    if (elements.isEmpty())
        return {};
    return rules
        .replace(u"$ADDRESS_SET"_s,
            u"set addresses_$IP { type $TYPE; flags timeout; elements = { %1 }; }"_s.arg(
                elements.join(u", "_s)))
        .replace(u"$TYPE"_s, isV6 ? u"ipv6_addr"_s : u"ipv4_addr"_s)
        .replace(u"$TTL"_s, isV6 ? u"ip6 hoplimit"_s : u"ip ttl"_s)
        .replace(u"$IP"_s, isV6 ? u"ip6"_s : u"ip"_s);
}

QString tableWithCounter(const QString &family, const DrainTable &table, const QString &rules)
{
    return u"table %1 %2 {\n    counter forwarded { packets 0 bytes 0; }\n"
           u"    counter overflow { packets 0 bytes 0; }%3%4}\n"_s.arg(family, table.name,
               rulesForFamily(rules, table, false), rulesForFamily(rules, table, true));
}

} // namespace

QString drainingRules(const DrainTable &table, const QHostAddress &arpSender)
{
    // The priority comes before the translation of destinations.
    const QString counting = uR"(
    $ADDRESS_SET
    chain count_$IP {
        type filter hook prerouting priority -150
        $IP daddr @addresses_$IP $TTL %1 counter name forwarded
    }
)"_s.arg(kForwardedTtl);
    const QString muting = uR"(table arp %1 {
    $ADDRESS_SET
    chain mute {
        type filter hook output priority 0
        arp saddr ip @addresses_ip arp operation request arp saddr ip set %2 accept
        arp saddr ip @addresses_ip drop
    }
}
)"_s.arg(table.name, arpSender.toString());
    return tableWithCounter(u"inet"_s, table, counting) + rulesForFamily(muting, table, false);
}

QString forwardingRules(
    const DrainTable &table, const NetworkInterface &interface, const MacAddress &oldMaster)
{
    // The second rule of `sort` applies if the set is full. The test of the port in its last rule
    // excludes fragments, whose connection is unknown.
    const QString rules = uR"(
    $ADDRESS_SET
    set new_$IP { type $TYPE . $TYPE . inet_service . inet_service; flags dynamic; size %1; }
    chain sort_$IP {
        tcp flags syn add @new_$IP { $IP saddr . $IP daddr . tcp sport . tcp dport } accept
        tcp flags syn counter name overflow delete @addresses_$IP { $IP daddr } accept
        $IP saddr . $IP daddr . tcp sport . tcp dport @new_$IP accept
        tcp dport != 0 $TTL > %2 $TTL set %2 counter name forwarded ether daddr set %3 ether saddr set %4 fwd to "%5"
    }
    chain ingress_$IP {
        type filter hook ingress device "%5" priority 0
        meta pkttype host meta l4proto tcp $IP daddr @addresses_$IP goto sort_$IP
    }
)"_s.arg(QString::number(kNewConnectionsMax), QString::number(kForwardedTtl), nftMacText(oldMaster),
        nftMacText(interface.mac.value_or(MacAddress())),
        QString::fromLocal8Bit(interface.name.data()));
    return tableWithCounter(u"netdev"_s, table, rules);
}

} // namespace clustd::drivers
