#pragma once

#include "util/clock.h"

#include <QString>

namespace clustd::drivers {

/// A server's request to send nothing until a given time. A client that ignores it may be blocked
/// for longer.
struct ServerWait
{
    Instant until{};
    QString why; ///< The server's reply.

    [[nodiscard]] bool isOver() const { return clusterNow() >= until; }
    /// A message that explains why no request is sent now.
    [[nodiscard]] QString text() const;
};

} // namespace clustd::drivers
