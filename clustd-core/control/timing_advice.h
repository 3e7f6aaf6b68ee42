#pragma once

#include "control/control_api.h"

namespace clustd::control {

/// The smallest safe `failover_within`, based on the delays that all machines have measured.
struct TimingAdvice
{
    /// The advised value, which is below the current one, or nothing to keep the current value.
    std::optional<std::int64_t> withinMs;
    QString why; ///< The measurements behind the advice, or the reason why there is no advice.
};

/// Valid only for a quorum election whose timing is derived entirely from `failover_within`.
/// Thread: any.
[[nodiscard]] TimingAdvice adviseTiming(const ClusterStatus &status);

/// Describes a timing for users: "fails over in about 1.1 s; tolerates a stall of 960 ms".
[[nodiscard]] QString tradeOffText(std::int64_t failoverMs, std::int64_t toleratedStallMs);

} // namespace clustd::control
