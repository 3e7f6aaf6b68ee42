#include "drivers/vip/clients/held_addresses.h"

#include "drivers/vip/clients/nat_connections.h"
#include "util/read_file.h"

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

bool isForwarding(const NetworkInterface &interface, bool isV6)
{
    return readFileOrEmpty(
        u"/proc/sys/net/%1/conf/%2/forwarding"_s.arg(
            isV6 ? u"ipv6"_s : u"ipv4"_s, QString::fromLocal8Bit(interface.name.data())))
        .startsWith('1');
}

/// Listing the tracked connections costs milliseconds even if there are few, so a machine that only
/// has a firewall is spared.
bool mayHaveNatConnections(const AddressesByDriver &held)
{
    return NatConnections::isTracking() && std::ranges::any_of(held, [](const auto &entry) {
        const HeldAddresses &one = *entry.second;
        const auto forwards = [&one](bool isV6) {
            return std::ranges::count(one.addresses, isV6, &IpAddress::isV6) > 0
                && isForwarding(one.interface, isV6);
        };
        return forwards(false) || forwards(true);
    });
}

} // namespace clustd::drivers
