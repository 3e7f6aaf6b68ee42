#pragma once

#include "util/instant.h"

#include <QList>
#include <QMap>
#include <QUrl>

namespace clustd::provisioning {

/// Returns those of @p machines whose round trip from here exceeds @p limit, with that round trip.
/// It is the shortest of three TCP handshakes, so a spike or a lost packet does not count. Machines
/// that do not answer are left out. Thread: main; blocks for a few seconds at most.
[[nodiscard]] QMap<QUrl, Duration> findSlowMachines(const QList<QUrl> &machines, Duration limit);

} // namespace clustd::provisioning
