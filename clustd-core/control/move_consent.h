#pragma once

#include "wire/messages.h"

#include <chrono>

/// What clients and the daemon share about rule M10, which refuses moves that lose data.
namespace clustd::control {

/// Marks the error of a move that needs the consent to a loss.
inline constexpr QLatin1StringView kNeedsConsentKey("needs_consent");
/// The `wait_ms` with which the master checks its own maintenance, within kStepDownWaitMax. A dry
/// run that predicts a maintenance allows as much.
inline constexpr std::chrono::milliseconds kMoveCheckWait{20'000};

[[nodiscard]] inline bool needsConsent(const wire::ResponseError &error)
{
    return error.detail.value(kNeedsConsentKey).toBool();
}

} // namespace clustd::control
