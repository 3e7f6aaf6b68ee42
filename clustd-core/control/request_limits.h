#pragma once

#include <QtGlobal>

#include <chrono>

/// What a daemon takes at most of a request (docs/PROTOCOL.md, Requests). A command refuses more
/// before it asks, in words of its own.
namespace clustd::control {

inline constexpr std::chrono::minutes kSwitchoverWaitMax{10}; ///< `wait_ms`
/// How long a master may take to answer `maintenance` or `leave`. It waits for a successor to catch
/// up, first for the approval and then for the hand-over.
inline constexpr std::chrono::seconds kStepDownWaitMax{25};
inline constexpr qsizetype kReasonLengthMax = 1000; ///< `reason`, in UTF-16 units
inline constexpr std::chrono::hours kInvitationMax{1}; ///< `for_ms` of `invite`

} // namespace clustd::control
