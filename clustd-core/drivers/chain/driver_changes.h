#pragma once

#include "drivers/contract/driver_type.h"

#include <QList>
#include <QString>

#include <vector>

namespace clustd::drivers {

/// What a reload does to one driver.
struct DriverChange
{
    enum class Kind {
        Added, ///< Started where it is to run
        Removed, ///< Stopped
        Restarted, ///< The driver's service is another one now
        Moved, ///< The driver is to run on other machines than before
        Adjusted ///< Times, check or limits are others; what runs goes on
    };
    QString name;
    Kind kind = Kind::Added;

    friend bool operator==(const DriverChange &, const DriverChange &) = default;
};
/// "is new: it is started where it is to run".
[[nodiscard]] QString toText(DriverChange::Kind kind);

/// Whether what runs of @p old is what @p fresh asks for.
[[nodiscard]] bool goesOn(const DriverConfig &old, const DriverConfig &fresh);

/// R11: returns true if a reload unmounts @p old, and @p fresh mounts the same directory again.
[[nodiscard]] bool isRemount(const DriverConfig &old, const DriverConfig &fresh);

/// In the order of @p fresh, then what is gone. Another order alone changes nothing that runs.
[[nodiscard]] QList<DriverChange> driverChanges(
    const std::vector<DriverConfig> &old, const std::vector<DriverConfig> &fresh);

/// @p old and those of @p fresh that are not the same: what must be fenced while one takes the
/// place of the other.
[[nodiscard]] std::vector<DriverConfig> both(
    std::vector<DriverConfig> old, const std::vector<DriverConfig> &fresh);

} // namespace clustd::drivers
