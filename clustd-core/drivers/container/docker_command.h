#pragma once

#include "drivers/processes/child_process.h"

namespace clustd::drivers {

/// How the commands of this machine's engine are run, never those of another one: what runs
/// elsewhere could not be killed here. Where somebody has stopped the engine they fail, since each
/// would start it again through its socket.
[[nodiscard]] ChildSpec dockerCommand(const QStringList &arguments);
/// The same of a shell script that runs several.
[[nodiscard]] ChildSpec dockerScript(const QString &script, const QStringList &arguments);
/// A command of Compose 2, or of 1 where there is no other.
[[nodiscard]] ChildSpec composeCommand(const QString &folder, const QStringList &arguments);
/// Lists the ids of a project's containers: of every profile, but only of services that its files
/// have.
[[nodiscard]] ChildSpec composeList(const QString &folder, const QStringList &options);
/// Compose 2 is installed.
[[nodiscard]] bool hasComposePlugin();

} // namespace clustd::drivers
