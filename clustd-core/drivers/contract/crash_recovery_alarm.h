#pragma once

#include <QStringView>

namespace clustd::drivers {

/// A driver has this alarm while its crashed primary can be expected to recover (R12). If the
/// driver is in Phase::Failed, that recovery needs a restart first.
inline constexpr QStringView kCrashRecoveryAlarm = u"crash-recovery";

} // namespace clustd::drivers
