#pragma once

#include "drivers/contract/driver_config.h"

#include <QStringList>

namespace clustd::drivers {

/// An optional base class of a DriverType whose read() takes values from the service's own files.
/// The same configuration can then give other settings, depending on who reads it and when.
/// Thread: any that may block.
class ReadsServiceFiles
{
public:
    virtual ~ReadsServiceFiles() = default;

    /// Returns the values that may come from those files. The runner sends them to the daemon,
    /// which may be of another release, so values may only be appended.
    [[nodiscard]] virtual QStringList resolvedValues(const DriverConfig &driver) const = 0;
    /// Replaces those values in @p driver with the result of resolvedValues().
    virtual void setResolvedValues(DriverConfig &driver, const QStringList &values) const = 0;
    /// If the files are unreadable, gives @p reloaded the values that @p previous has from them.
    virtual void keepUnreadableValues(
        DriverConfig &reloaded, const DriverConfig &previous) const = 0;
};

} // namespace clustd::drivers
