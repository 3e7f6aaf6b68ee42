#pragma once

#include "drivers/contract/driver_type.h"

#include <QString>
#include <QStringList>

namespace clustd::drivers {

/// An additional interface of a DriverType whose drivers can mount a file system.
class MountProvider
{
public:
    virtual ~MountProvider() = default;
    /// Returns an absolute path, or an empty string if these settings mount nothing.
    [[nodiscard]] virtual QString mountPoint(const Settings &own) const = 0;
};

[[nodiscard]] inline QString providedMount(const DriverConfig &driver)
{
    const auto *provider = dynamic_cast<const MountProvider *>(driver.type);
    return provider ? provider->mountPoint(driver.own) : QString();
}

/// Returns the mount points that the driver waits for or provides.
[[nodiscard]] inline QStringList mountsOf(const DriverConfig &driver)
{
    QStringList paths;
    for (const Needed &needed : driver.waitFor) {
        if (needed.kind == Needed::Kind::Mount)
            paths += needed.what;
    }
    if (const QString provided = providedMount(driver); !provided.isEmpty())
        paths += provided;
    return paths;
}

} // namespace clustd::drivers
