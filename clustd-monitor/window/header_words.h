#pragma once

#include "common/theme.h"
#include "model/cluster.h"

/// Builds the rich text of the window's header. Call these functions only for a cluster whose
/// status has been received.
/// Thread: the GUI thread.
namespace clustd::monitor {

[[nodiscard]] QString inTone(
    const QString &html, Tone tone, const QPalette &palette, bool isBold = false);

/// Whether the header shows the last status of a cluster that no longer answers.
[[nodiscard]] bool isLiveStatusStale(const Cluster &cluster);

/// Return the text fragments for the first and the second line of the window's header. The most
/// important fragment comes first.
[[nodiscard]] QStringList headlineParts(const Cluster &cluster, const QPalette &colors);
[[nodiscard]] QStringList sublineParts(const Cluster &cluster, const QPalette &colors);

/// Returns the virtual IP, the replication mode, and the machines that hold data or are
/// unreachable.
[[nodiscard]] QString serviceLine(const Cluster &cluster, const QPalette &colors);

} // namespace clustd::monitor
