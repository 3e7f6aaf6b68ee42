#pragma once

#include "commands/command.h"
#include "control/status_text.h"
#include "terminal.h"

#include <QDateTime>
#include <QString>
#include <QStringList>

#include <vector>

/// What `clustd status` and `clustd watch` show beside the text that mails have too. Thread: any.
namespace clustd::daemon {

using control::eventLine;
using control::statusLine;
using control::statusText;
using control::verdictWord;

/// statusText() for a screen. The diagnosis is wrapped at @p columns; the tables are not.
[[nodiscard]] std::vector<Line> statusBoard(
    const control::ClusterStatus &status, const QDateTime &now, int columns);
/// Returns @p entry wrapped at @p columns. A narrow screen omits the date and the term.
[[nodiscard]] QStringList eventRows(const control::EventEntry &entry, int columns);
[[nodiscard]] Ink verdictInk(const control::ClusterStatus &status);

/// Done; NoMaster where there is no master or no quorum, or where the service fails.
[[nodiscard]] ExitCode exitCodeFor(const control::ClusterStatus &status);
/// The same, but Done only where all is well; else Degraded.
[[nodiscard]] ExitCode exactExitCodeFor(const control::ClusterStatus &status);

} // namespace clustd::daemon
