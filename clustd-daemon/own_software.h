#pragma once

#include "version.h"

#include <QString>

namespace clustd::daemon {

/// The name and version with which this program introduces itself to a daemon: "clustd 0.1.0".
[[nodiscard]] inline QString ownSoftware()
{
    return QStringLiteral("clustd " CLUSTD_VERSION);
}

} // namespace clustd::daemon
