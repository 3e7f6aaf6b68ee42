#pragma once

#include <QStringView>

namespace clustd::drivers {

/// R16: a driver's row has this alarm while the driver is held back. The daemon then orders its
/// restart once another machine has started it.
inline constexpr QStringView kStopBrokenAlarm = u"stop-broken";

} // namespace clustd::drivers
