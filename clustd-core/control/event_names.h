#pragma once

#include "control/control_api.h"
#include "util/event_kind.h"

namespace clustd::control {

/// The present name of an event or alarm, which journals of earlier builds may know
/// under another one. Thread: any.
[[nodiscard]] QString presentName(const QString &name);

/// All that docs/EVENTS.md lists. Thread: any.
[[nodiscard]] const QStringList &eventNames();
[[nodiscard]] const QStringList &alarmCodes();

/// Gives an @p entry that was read its present names.
void usePresentNames(EventEntry &entry);

/// What @p entry tells. Thread: any.
[[nodiscard]] EventKind kindOf(const EventEntry &entry);

} // namespace clustd::control
