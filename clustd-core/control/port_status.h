#pragma once

#include <QString>

/// How the status shows whether the service listens on its ports. `clustd drill` depends on both
/// values, also across releases.
namespace clustd::control {

inline constexpr QLatin1StringView kPortAlarmCode("port-not-listening");
/// The DriverRow::detail of a driver that has not found all of its ports open.
inline constexpr QLatin1StringView kAwaitingPortsDetail("waiting for the service to listen");

} // namespace clustd::control
