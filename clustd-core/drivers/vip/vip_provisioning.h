#pragma once

#include "drivers/contract/type_provisioning.h"
#include "drivers/vip/service_port.h"

#include <QHostAddress>
#include <QStringList>

namespace clustd::drivers {

/// The hooks of `type: vip` for `init`, `join` and `leave`.
[[nodiscard]] const TypeProvisioning &vipProvisioning();

/// A virtual IP with the settings that `init` can write for it.
struct VirtualIp
{
    QString address; ///< "10.0.0.100/24"
    QString interface = {};
    QString label = {};
    QStringList trackedInterfaces = {};
    QStringList ports = {}; ///< "53/udp"
    /// True if the address is already on the interface, which has no address of its own.
    bool isOnlyAddress = false;
    bool isInterfaceImplied = false; ///< The configuration need not name the interface.

    [[nodiscard]] QHostAddress host() const { return QHostAddress(address.section(u'/', 0, 0)); }
};

/// Returns the TCP `ports` of @p driver at each of its addresses. Other driver types have none.
[[nodiscard]] QList<ServicePort> configuredTcpEndpoints(const DriverConfig &driver);

/// Returns the virtual IPs of @p driver, without their ports. Other driver types have none.
[[nodiscard]] QList<VirtualIp> configuredVirtualIps(const DriverConfig &driver);

/// Returns true if a driver without `interface` would give the same result on this machine.
[[nodiscard]] bool isChosenWithoutInterfaceKey(const VirtualIp &vip);

/// Returns the entry of `drivers:` that `init --vip` writes.
/// @param vips at least one; all have the same interface and label
[[nodiscard]] QString vipDriverYaml(const QString &name, const QList<VirtualIp> &vips);

} // namespace clustd::drivers
