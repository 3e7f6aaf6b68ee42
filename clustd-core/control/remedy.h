#pragma once

#include "control/alarm_message.h"

#include <QString>

/// Prepares advice for display. Thread: any.
namespace clustd::control {

/// Makes the quoted commands in @p text act on @p instance: 'clustd resume' becomes 'clustd -i db
/// resume', and 'journalctl -u clustd' names the instance's unit. A command that already selects a
/// cluster stays as it is. Do not pass text that a user wrote, such as the reason for a pause.
/// @param instance the name that `-i` takes; empty for the default instance
[[nodiscard]] QString forInstance(QString text, const QString &instance);
[[nodiscard]] AlarmMessage forInstance(const AlarmMessage &message, const QString &instance);

/// Returns @p clause, which must begin with an ordinary word, with a capital and a full stop.
[[nodiscard]] QString asSentence(QString clause);

} // namespace clustd::control
