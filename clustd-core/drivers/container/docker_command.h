#pragma once

#include "drivers/processes/child_process.h"

namespace clustd::drivers {

/// How the commands of this machine's engine are run, never those of another one: what runs
/// elsewhere could not be killed here. Where somebody has stopped the engine they fail, since each
/// would start it again through its socket.
[[nodiscard]] ChildSpec dockerCommand(const QStringList &arguments);
/// The same of a shell script that runs several.
[[nodiscard]] ChildSpec dockerScript(const QString &script, const QStringList &arguments);
/// A command of the Compose plugin, or of `docker-compose` where there is no plugin.
[[nodiscard]] ChildSpec composeCommand(const QString &folder, const QStringList &arguments);
/// Lists the ids of a project's containers: of every profile, but only of services that its files
/// have.
[[nodiscard]] ChildSpec composeListCommand(const QString &folder, const QStringList &options);
/// Compose 2 or later is installed as a plugin of Docker.
[[nodiscard]] bool hasComposePlugin();

// The version of a stand-alone `docker-compose` is remembered for the whole process, until its
// file changes. Thread: any.

/// False if Compose is a stand-alone program whose version has not been recorded yet.
[[nodiscard]] bool isComposeVersionKnown();
/// @param lines the output of `docker-compose version --short`
void recordComposeVersion(const QStringList &lines);
/// Whether Compose has version 2 or later. An unknown version counts as 1.
[[nodiscard]] bool hasCompose2();

} // namespace clustd::drivers
