#pragma once

#include "drivers/contract/interface_address.h"
#include "drivers/vip/service_port.h"
#include "util/instant.h"

#include <QString>
#include <QStringList>

#include <vector>

namespace clustd::drivers {

/// Traffic to `to` leaves through the interface, with the moving address as its source.
struct VipRoute
{
    QString to; ///< "10.2.0.0/16"; "0.0.0.0/0" or "::/0" for `default`
    QString via; ///< A gateway; empty: it is on the link

    friend bool operator==(const VipRoute &, const VipRoute &) = default;
};

/// The keys of `type: vip`.
struct VipSettings
{
    std::vector<InterfaceAddress> addresses; ///< All on `interface`
    QString interface; ///< Empty if each machine chooses its own; see chooseInterface().
    QString label; ///< Of the IPv4 addresses, "eth0:web"; empty: none of its own
    bool isSource = true; ///< Connections of this machine may leave from the addresses
    std::vector<VipRoute> routes;
    bool isProbed = true; ///< Other machines check that the addresses answer.
    QStringList trackedInterfaces; ///< They must be up too.
    /// An address that is the only one of the interface is not taken for the machine's own.
    bool mayBeOnlyAddress = false;
    std::vector<ServicePort> ports = {};
    bool resetsConnections = true; ///< Connected clients are told of a move.
    Duration drain{}; ///< How long connections may continue after a planned move.

    friend bool operator==(const VipSettings &, const VipSettings &) = default;
};

} // namespace clustd::drivers
