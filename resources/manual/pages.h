#pragma once

#include "page.h"
#include "program.h"

#include <QStringList>

namespace clustd::manual {

/// clustd(1).
[[nodiscard]] Page overviewPage(const Program &clustd);
/// clustd-NAME(1), for one of its commands.
[[nodiscard]] Page commandPage(const Program &clustd, const Subcommand &command);
/// clustd-alarms(7).
[[nodiscard]] Page alarmsPage();
/// clustd-monitor(1).
[[nodiscard]] Page monitorPage(const Program &monitor, const QString &description);

/// clustd.yml(5).
/// @param manual docs/CONFIGURATION.md, whose first paragraphs it takes
/// @param example a configuration that works
[[nodiscard]] Page configPage(const QString &manual, const QString &example);

} // namespace clustd::manual
