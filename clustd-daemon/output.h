#pragma once

#include "commands/command.h"
#include "util/error.h"

#include <QJsonObject>
#include <QString>

/// What commands say, and where: data on standard output, everything else on standard error.
namespace clustd::daemon {

/// Writes @p text and flushes, so that a pipe sees it at once. What a terminal would obey is
/// spelled out (util/escaped_text.h), here and below. Thread: main.
void printOut(const QString &text);

/// One JSON object on one line, or indented for a person at a terminal.
void printJson(const QJsonObject &object);

/// Prints {schema, ok: false, code, error}.
void printJsonError(const Error &error);

/// Replaces each '|' in @p text, because Nagios takes whatever follows it for performance data.
[[nodiscard]] QString pluginText(QString text);

/// @p text and a line feed on standard error.
void printError(const QString &text);

/// "clustd: text" on standard error.
void printNote(const QString &text);

/// Says what went wrong on standard error and which exit code that is.
[[nodiscard]] ExitCode report(const Error &error);

/// The same, and with --json it also calls printJsonError().
[[nodiscard]] ExitCode report(const Error &error, const Arguments &arguments);

/// What a command ends with that has done its work: Failed when standard output did not take it.
/// With @p isJson, a usage error is printed as JSON if the command has printed nothing.
[[nodiscard]] ExitCode afterOutput(ExitCode code, bool isJson = false);

[[nodiscard]] ExitCode exitCodeOf(ErrorCode code);

} // namespace clustd::daemon
