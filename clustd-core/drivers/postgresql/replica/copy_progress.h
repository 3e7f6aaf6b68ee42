#pragma once

#include "control/control_api.h"
#include "util/instant.h"

#include <chrono>

namespace clustd::drivers {

/// Describes a transfer that has run for @p elapsed, and assumes that its speed stays the same.
[[nodiscard]] inline control::CopyRow estimateCopyProgress(
    qint64 doneBytes, qint64 totalBytes, Duration elapsed)
{
    control::CopyRow progress{doneBytes, totalBytes, {}};
    if (doneBytes > 0 && totalBytes > doneBytes)
        progress.secondsLeft = qint64(std::chrono::duration<double>(elapsed).count()
            * double(totalBytes - doneBytes) / double(doneBytes));
    return progress;
}

} // namespace clustd::drivers
