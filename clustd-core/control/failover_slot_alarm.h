#pragma once

#include "control/control_api.h"

#include <chrono>

/// The alarm that a replica has no usable copy of a failover slot. Unlike other alarms, it is
/// expected for a while after a healthy switchover.
namespace clustd::control {

inline constexpr QLatin1StringView kSlotNotReadyCode("slot-not-ready");
/// How long the alarm may last before clustd sends a notification. A copy needs several
/// confirmations from the slot's client, and some clients confirm only once a minute.
inline constexpr std::chrono::minutes kSlotNotReadyNotificationDelay{5};

[[nodiscard]] inline ClusterStatus withoutSlotNotReadyAlarms(ClusterStatus status)
{
    std::erase_if(
        status.alarms, [](const AlarmRow &alarm) { return alarm.code == kSlotNotReadyCode; });
    return status;
}

} // namespace clustd::control
