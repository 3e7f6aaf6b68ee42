#pragma once

#include "util/clock.h"

#include <QString>

namespace clustd::drivers {

/// A server's demand that the client send no request until a given time (rate limiting). The server
/// may block a client for longer if the client ignores the demand.
struct ServerWait
{
    Instant retryAt{};
    /// The server's reply that asked the client to wait.
    QString serverReply;

    [[nodiscard]] bool isOver() const { return clusterNow() >= retryAt; }
    /// Returns a message for the user that explains why requests to the server are being held back.
    [[nodiscard]] QString text() const;
};

} // namespace clustd::drivers
