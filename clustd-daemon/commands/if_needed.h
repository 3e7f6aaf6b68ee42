#pragma once

#include "arguments.h"
#include "commands/first_start.h"

#include <QJsonObject>

/// Support for --if-needed, which makes a command succeed if its work is already done. Tools such
/// as Ansible need this option because they repeat commands. Thread: main.
namespace clustd::daemon {

[[nodiscard]] QCommandLineOption ifNeededOption();

/// Tells the user that nothing had to change, by printing "already as requested: " and @p fact.
/// With --json, it also prints @p reply with the fields `ok` and `changed` added. The text then
/// goes to standard error.
[[nodiscard]] ExitCode reportUnchanged(
    const QString &fact, const Arguments &arguments, QJsonObject reply);

/// Whether an `init`, `join` or `leave` on this machine is still running or was interrupted.
[[nodiscard]] bool isMembershipUnfinished(const QString &file);

/// Returns the reasons why this machine is not a cluster member under the configuration @p loaded.
/// The list is empty if it is a member.
[[nodiscard]] QStringList membershipDifferences(const config::Loaded &loaded);

[[nodiscard]] ExitCode reportDifferences(
    const QStringList &differences, const QString &file, const Arguments &arguments);

/// Finishes an `init` or `join` that finds the requested configuration already in place. If clustd
/// is stopped, this function starts it and reports a change. If the user has to start clustd
/// manually, it prints the start command instead.
[[nodiscard]] ExitCode confirmMember(
    const config::Config &config, FirstStart &start, const Arguments &arguments, QJsonObject reply);

} // namespace clustd::daemon
