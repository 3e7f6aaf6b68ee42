#pragma once

#include "commands/control_session.h"

#include <chrono>
#include <optional>

namespace clustd::daemon {

/// How long a person waits for a switchover where no time is given.
inline constexpr auto kWaitDefault = std::chrono::seconds(30);

/// A switchover that happened.
struct Moved
{
    QString from;
    QString to; ///< Empty where nobody waited for it
    /// For how long nobody was active; nothing: nobody was before, or it could not be measured
    std::optional<double> gapMs;
    QCborMap data; ///< The daemon's answer

    /// Says how long clients may cache a DNS name; empty if no name follows the master.
    [[nodiscard]] QString dnsCacheNote() const;
};

/// Asks for a switchover with @p params, waits for it up to @p wait, and finds out how long nobody
/// was active. Thread: main; blocks in an event loop of its own.
[[nodiscard]] std::expected<Moved, wire::ResponseError> moveMeasured(
    ControlSession &session, QCborMap params, std::chrono::milliseconds wait);

/// Asks for a dry run of a switchover with @p params, and leaves the master time for its checks.
[[nodiscard]] ControlSession::Answer trySwitchover(ControlSession &session, QCborMap params);

} // namespace clustd::daemon
