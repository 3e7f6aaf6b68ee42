#pragma once

#include "drivers/contract/driver_config.h"

#include <QStringList>

namespace clustd::drivers {

/// An optional second base class of a DriverType whose settings may name a virtual IP of another
/// driver. Thread: any.
class UsesVirtualIps
{
public:
    virtual ~UsesVirtualIps() = default;

    /// Completes the settings @p own after all drivers have been read.
    /// @param virtualIps the virtual IPs of the whole configuration
    [[nodiscard]] virtual Settings withVirtualIps(
        const Settings &own, const QStringList &virtualIps) const = 0;
};

} // namespace clustd::drivers
