#pragma once

#include "drivers/vip/clients/tcp_connection.h"
#include "util/interfaces.h"

#include <QHostAddress>
#include <QString>

#include <chrono>

/// The nftables rules of a drain, as input for `nft`. Every rule depends on a set element with a
/// timeout, so the kernel ends its effect by itself. The functions are pure.
namespace clustd::drivers {

struct DrainTable
{
    QString name;
    std::vector<IpAddress> addresses;
    std::chrono::seconds lifetime;
};

/// The old master's rules. An `inet` table has the counter `forwarded`. An `arp` table keeps the
/// machine from claiming the IPv4 addresses, which Linux would do even for those on `lo`.
/// @param arpSender replaces a virtual IP as the sender of this machine's ARP requests
[[nodiscard]] QString drainingRules(const DrainTable &table, const QHostAddress &arpSender);

/// The new master's rules. A `netdev` table records each connection whose SYN arrives at
/// @p interface, and sends all other TCP packets for the addresses to @p oldMaster. It has the
/// counters `forwarded` and `overflow`, which counts the connections that it had no room for.
[[nodiscard]] QString forwardingRules(
    const DrainTable &table, const NetworkInterface &interface, const MacAddress &oldMaster);

} // namespace clustd::drivers
