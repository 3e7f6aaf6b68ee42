#pragma once

#include "commands/command.h"
#include "control/status_text.h"
#include "terminal.h"

#include <QDateTime>
#include <QString>

#include <vector>

/// What `clustd status` and `clustd watch` show beside the text that mails have too. Thread: any.
namespace clustd::daemon {

using control::eventLine;
using control::statusLine;
using control::statusText;
using control::verdictWord;

/// statusText() for a screen.
[[nodiscard]] std::vector<Line> statusBoard(
    const control::ClusterStatus &status, const QDateTime &now);
[[nodiscard]] Ink verdictInk(const control::ClusterStatus &status);

/// Done; NoMaster where there is no master or no quorum, or where the service fails.
[[nodiscard]] ExitCode exitCodeFor(const control::ClusterStatus &status);
/// The same, but Done only where all is well; else Degraded.
[[nodiscard]] ExitCode exactExitCodeFor(const control::ClusterStatus &status);

} // namespace clustd::daemon
