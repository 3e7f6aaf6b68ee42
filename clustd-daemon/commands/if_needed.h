#pragma once

#include "arguments.h"
#include "commands/first_start.h"

#include <QJsonObject>

/// The option --if-needed, for tools that repeat a command. Thread: main.
namespace clustd::daemon {

[[nodiscard]] QCommandLineOption ifNeededOption();

/// Prints "already as requested" with @p fact. With --json that is a note, and @p reply is printed
/// with `ok` and `changed`.
[[nodiscard]] ExitCode reportUnchanged(
    const QString &fact, const Arguments &arguments, QJsonObject reply);

/// Whether an init, join or leave has begun to change this machine and has not ended.
[[nodiscard]] bool isMembershipUnfinished(const QString &file);

/// Returns the reasons why @p loaded is not the configuration of a cluster member, if any.
[[nodiscard]] QStringList membershipDifferences(const config::Loaded &loaded);

[[nodiscard]] ExitCode reportDifferences(
    const QStringList &differences, const QString &file, const Arguments &arguments);

/// Ends an `init` or `join` that found @p config as requested. It starts a clustd that is stopped,
/// which counts as a change.
[[nodiscard]] ExitCode confirmMember(
    const config::Config &config, FirstStart &start, const Arguments &arguments, QJsonObject reply);

} // namespace clustd::daemon
