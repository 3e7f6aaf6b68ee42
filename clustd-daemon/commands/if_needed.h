#pragma once

#include "arguments.h"
#include "commands/first_start.h"

#include <QJsonObject>

/// Support for --if-needed, which makes a command succeed if its work is already done. Tools such
/// as Ansible need this option because they repeat commands. Thread: main.
namespace clustd::daemon {

[[nodiscard]] QCommandLineOption ifNeededOption();

/// Prints the message "already as requested: " followed by @p fact. With --json, the message goes
/// to standard error, and @p reply goes to standard output with `ok: true` and `changed: false`.
[[nodiscard]] ExitCode reportUnchanged(
    const QString &fact, const Arguments &arguments, QJsonObject reply);

/// Whether an `init`, `join` or `leave` on this machine is still running or was interrupted.
[[nodiscard]] bool isMembershipUnfinished(const QString &file);

/// Returns the reasons why this machine is not a cluster member under the configuration @p loaded.
/// The list is empty if it is a member.
[[nodiscard]] QStringList membershipDifferences(const config::Loaded &loaded);

[[nodiscard]] ExitCode reportDifferences(
    const QStringList &differences, const QString &file, const Arguments &arguments);

/// Finishes an `init` or `join` on a machine that already has the requested configuration. Starts
/// clustd if it is stopped. If @p start does not allow starting clustd, prints the start command
/// for the user instead.
[[nodiscard]] ExitCode confirmMember(
    const config::Config &config, FirstStart &start, const Arguments &arguments, QJsonObject reply);

} // namespace clustd::daemon
