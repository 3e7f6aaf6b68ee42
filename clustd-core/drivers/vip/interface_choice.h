#pragma once

#include "drivers/vip/vip_settings.h"

/// Chooses the interface of a vip driver that has no `interface`. Thread: any.
namespace clustd::drivers {

/// No interface can have this name. An address "on" it is therefore removed from every interface
/// except the loopback, as if its interface had been renamed.
inline constexpr QLatin1StringView kUnknownInterface("(any interface)");

struct InterfaceChoice
{
    /// After a problem, this is the interface that has a virtual IP, or else kUnknownInterface.
    QString name;
    QString problem = {}; ///< Empty unless the machine has no suitable interface, or several.
};

/// Returns the configured interface. Without one, asks the kernel for the one interface that has an
/// address of its own in the subnet of a virtual IP. That is never the loopback. Of several, it
/// prefers those whose own prefix contains the virtual IP, then those that use ARP, and then those
/// that are up.
[[nodiscard]] InterfaceChoice chooseInterface(const VipSettings &own);

/// Returns @p own as if its `interface` were @p name.
[[nodiscard]] VipSettings withInterface(VipSettings own, const QString &name);

/// Returns true if an address of @p first lies in the subnet of one of @p second, or vice versa.
[[nodiscard]] bool shareSubnet(const VipSettings &first, const VipSettings &second);

} // namespace clustd::drivers
