#pragma once

#include "drivers/contract/driver.h"
#include "drivers/processes/child_process.h"
#include "drivers/processes/command.h"

#include <QByteArray>
#include <QList>

/// What a driver's command finds in its environment, as "NAME=value".
namespace clustd::drivers {

/// The daemon's own, without what is meant for the daemon alone.
[[nodiscard]] QList<QByteArray> inheritedEnvironment();
/// @p environment for PostgreSQL's programs, which are told where to connect, and as whom.
[[nodiscard]] QList<QByteArray> forPostgresql(QList<QByteArray> environment);

/// What clustd and the file add for one command: `env:`, the CLUSTD_ variables and the mark.
/// @param driver its name
/// @param env what the file adds
/// @param action "start", "stop", "fence" or "check"
/// @param within how long it may take
[[nodiscard]] QList<QByteArray> commandEnvironment(const ProcessScope &scope, const QString &driver,
    const Environment &env, const char *action, const Activation &activation, Duration within);

/// Returns the user, environment and working directory for a command of @p driver.
[[nodiscard]] ChildSpec commandSpec(const Driver &driver, const char *action,
    const Activation &activation, Duration within, const Environment &env = {},
    const std::optional<Account> &account = {});

/// @p added on top of @p base: a name in both has the value of @p added.
[[nodiscard]] QList<QByteArray> withEnvironment(
    const QList<QByteArray> &base, const QList<QByteArray> &added);

} // namespace clustd::drivers
