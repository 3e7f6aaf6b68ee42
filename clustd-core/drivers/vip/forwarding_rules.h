#pragma once

#include "drivers/vip/service_port.h"

#include <QHostAddress>
#include <QString>

#include <vector>

namespace clustd::drivers {

/// A rule by which the kernel passes packets on without a socket at their port: DNAT, REDIRECT,
/// TPROXY or an IPVS service.
///
/// A condition that is empty or not understood, such as a named set, matches everything. In doubt,
/// a port therefore counts as forwarded and causes no alarm.
struct ForwardingRule
{
    QAbstractSocket::NetworkLayerProtocol family = QAbstractSocket::AnyIPProtocol;
    QString protocol = {}; ///< "tcp" or "udp"
    QString destinations = {}; ///< Addresses and subnets, separated by commas
    QString ports = {}; ///< Numbers and ranges, separated by commas

    [[nodiscard]] bool mayForward(const QHostAddress &address, const ServicePort &port) const;
};
using ForwardingRules = std::vector<ForwardingRule>;

[[nodiscard]] ForwardingRules parseNftRuleset(const QString &text);
[[nodiscard]] ForwardingRules parseIptablesSave(
    const QString &text, QAbstractSocket::NetworkLayerProtocol family);
/// Parses /proc/net/ip_vs.
[[nodiscard]] ForwardingRules parseIpvsTable(const QString &text);

/// Runs those of `nft` and the `iptables-save` programs that are installed. This may take seconds.
/// Thread: any that may block.
[[nodiscard]] ForwardingRules readForwardingRules();

/// Returns the path of a program such as `nft`, or an empty string if it is not installed.
[[nodiscard]] QString findFirewallProgram(const QString &name);

} // namespace clustd::drivers
