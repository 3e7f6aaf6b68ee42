#pragma once

#include "common/theme.h"
#include "model/cluster.h"

/// What the header says of a cluster that has a status, as rich text. Thread: the GUI's.
namespace clustd::monitor {

[[nodiscard]] QString inTone(
    const QString &html, Tone tone, const QPalette &palette, bool isBold = false);

/// The parts of the first line and of the second, the most important first.
[[nodiscard]] QStringList headlineParts(const Cluster &cluster, const QPalette &colors);
[[nodiscard]] QStringList sublineParts(const Cluster &cluster, const QPalette &colors);

/// As many of @p parts as fit into @p width pixels, at least one, and the beginning of the next.
[[nodiscard]] QString fittedLine(QStringList parts, const QFont &font, int width);

} // namespace clustd::monitor
