#pragma once

#include "control/control_api.h"

#include <chrono>

/// A client outage is a period in which the service runs on the master, but clients cannot use it.
/// It changes only what clustd reports, never which machine serves. Thread: any.
namespace clustd::control {

/// How long clients must have been unable to work before that counts as an outage.
inline constexpr std::chrono::seconds kClientOutageDelay{30};

/// The values of OutageRow::code, which are also problem codes.
inline constexpr QLatin1StringView kCommitsBlockedCode("commits-blocked");
inline constexpr QLatin1StringView kAddressDownCode("address-down");

/// A driver raises this alarm when its DNS name or provider's address has not followed the master.
/// The outage is then kAddressDownCode, with OutageRow::driver set.
inline constexpr QLatin1StringView kPointsElsewhereAlarm("points-elsewhere");
inline constexpr QLatin1StringView kUnconfirmedAssignmentAlarm("assignment-unconfirmed");

[[nodiscard]] inline bool isClientOutageCode(const QString &code)
{
    return code == kCommitsBlockedCode || code == kAddressDownCode;
}

/// Returns the outage of @p status if it is a client outage, and otherwise null.
[[nodiscard]] inline const OutageRow *clientOutageOf(const ClusterStatus &status)
{
    return status.outage && isClientOutageCode(status.outage->code) ? &*status.outage : nullptr;
}

} // namespace clustd::control
