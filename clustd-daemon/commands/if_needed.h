#pragma once

#include "arguments.h"
#include "commands/first_start.h"

#include <QJsonObject>

/// Support for --if-needed, which makes a command succeed if its work is already done. Tools such
/// as Ansible need this option because they repeat commands. Thread: main.
namespace clustd::daemon {

[[nodiscard]] QCommandLineOption ifNeededOption();

/// Tells the user that nothing had to change, by printing "already as requested: " and @p fact.
/// With --json, that text is printed as a note, and the output is @p reply with the additional
/// fields `ok` and `changed`.
[[nodiscard]] ExitCode reportUnchanged(
    const QString &fact, const Arguments &arguments, QJsonObject reply);

/// Whether an init, join or leave has begun to change this machine and has not ended.
[[nodiscard]] bool isMembershipUnfinished(const QString &file);

/// Returns the reasons why @p loaded is not the configuration of a cluster member, if any.
[[nodiscard]] QStringList membershipDifferences(const config::Loaded &loaded);

[[nodiscard]] ExitCode reportDifferences(
    const QStringList &differences, const QString &file, const Arguments &arguments);

/// Finishes an `init` or `join` command whose requested configuration already exists. If clustd is
/// stopped, this function starts it (unless the user wants to start it) and reports a change.
[[nodiscard]] ExitCode confirmMember(
    const config::Config &config, FirstStart &start, const Arguments &arguments, QJsonObject reply);

} // namespace clustd::daemon
