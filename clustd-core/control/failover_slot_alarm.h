#pragma once

#include "control/control_api.h"

/// The alarm that a replica has no usable copy of a failover slot. Unlike other alarms, it is
/// expected for a while after a healthy switchover.
namespace clustd::control {

inline constexpr QLatin1StringView kSlotNotReadyCode("slot-not-ready");

[[nodiscard]] inline ClusterStatus withoutSlotNotReadyAlarms(ClusterStatus status)
{
    std::erase_if(
        status.alarms, [](const AlarmRow &alarm) { return alarm.code == kSlotNotReadyCode; });
    return status;
}

} // namespace clustd::control
