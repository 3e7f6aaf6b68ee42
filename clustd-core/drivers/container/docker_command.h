#pragma once

#include "drivers/processes/child_process.h"

namespace clustd::drivers {

/// Builds a `docker` command for the local engine. A remote engine is never used, because its
/// containers could not be killed from here. If an operator has stopped the engine, the command
/// fails instead of starting it again by socket activation.
[[nodiscard]] ChildSpec dockerCommand(const QStringList &arguments);
/// Like dockerCommand(), for a shell script that runs several Docker commands.
[[nodiscard]] ChildSpec dockerScript(const QString &script, const QStringList &arguments);
/// Builds a command for the Compose plugin, or for `docker-compose` if there is no plugin.
[[nodiscard]] ChildSpec composeCommand(const QString &folder, const QStringList &arguments);
/// Builds a command that lists the IDs of a project's containers in all profiles, but only for
/// services that the Compose files declare.
[[nodiscard]] ChildSpec composeListCommand(const QString &folder, const QStringList &options);
/// Whether Compose 2 or later is installed as a Docker plugin.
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
