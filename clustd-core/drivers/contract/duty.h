#pragma once

#include <QStringList>

namespace clustd::drivers {

/// A driver raises this alarm on a follower to report a failed preflight test (rule R13).
inline constexpr QLatin1StringView kCannotServeAlarm("cannot-serve");

/// Tells a driver which preflight tests make sense at present.
struct Duty
{
    /// The role is None until leftovers have been cleaned up, and again during a shutdown.
    enum class Role { None, Follower, Master };

    Role role = Role::None;
    /// The mount points that the driver may use, but that appear only when the service starts.
    QStringList absentMounts = {};

    friend bool operator==(const Duty &, const Duty &) = default;
};

} // namespace clustd::drivers
