#pragma once

#include "common/theme.h"
#include "model/cluster.h"

/// Builds the rich text of the window's header. The cluster must have a status.
/// Thread: the GUI thread.
namespace clustd::monitor {

[[nodiscard]] QString inTone(
    const QString &html, Tone tone, const QPalette &palette, bool isBold = false);

/// The parts of the header's first and second line, the most important first.
[[nodiscard]] QStringList headlineParts(const Cluster &cluster, const QPalette &colors);
[[nodiscard]] QStringList sublineParts(const Cluster &cluster, const QPalette &colors);

/// Joins as many of @p parts as fit into @p width pixels, at least one, followed by the elided
/// beginning of the next part.
[[nodiscard]] QString fittedLine(QStringList parts, const QFont &font, int width);

} // namespace clustd::monitor
