#pragma once

#include "control/alarm_table.h"
#include "control/diagnosis.h"

/// Combines an alarm's message with its entry in the alarm table. Thread: any.
namespace clustd::control {

/// Returns the problem that @p alarm reports. The caller sets its level.
[[nodiscard]] Problem describeAlarm(const AlarmRow &alarm);

/// Returns the remedy for the manual, in Markdown and with general words in place of the names.
[[nodiscard]] QString documentedRemedy(const AlarmText &alarm);

} // namespace clustd::control
