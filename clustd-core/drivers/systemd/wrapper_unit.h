#pragma once

#include <QStringList>

/// A wrapper is a service that only runs `true`, so that other units start and stop with it.
/// Managing a wrapper would neither detect a crash nor fence anything.
/// Thread: the main thread of a command; the functions run systemctl.
namespace clustd::drivers {

/// Returns a property of a system unit as `systemctl show` prints it, or an empty string.
[[nodiscard]] QString unitProperty(const QString &unit, const QString &property);

/// Returns the units that the wrapper or alias @p unit stands for. Otherwise returns @p unit.
[[nodiscard]] QStringList unitsBehind(const QString &unit);

/// Returns the wrapper that starts @p unit and no other service, or an empty string.
[[nodiscard]] QString soleWrapperOf(const QString &unit);

} // namespace clustd::drivers
