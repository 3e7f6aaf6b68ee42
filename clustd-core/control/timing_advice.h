#pragma once

#include "control/control_api.h"

namespace clustd::control {

/// The smallest safe `failover_within`, based on the delays that all machines have measured.
struct TimingAdvice
{
    /// The recommended `failover_within` in milliseconds, which is always below the current
    /// setting. Empty if the current setting should be kept.
    std::optional<std::int64_t> recommendedFailoverWithinMs;
    QString
        explanation; ///< The measurements behind the advice, or the reason why there is no advice.
};

/// Recommends a value for `failover_within` from the delays that the machines have measured. The
/// advice is not valid if the cluster elects its master through etcd, or if the configuration
/// overrides a timeout that is normally derived from `failover_within`.
/// Thread: any.
[[nodiscard]] TimingAdvice adviseTiming(const ClusterStatus &status);

/// Describes a timing for users: "fails over in about 1.1 s; tolerates a stall of 960 ms".
[[nodiscard]] QString tradeOffText(std::int64_t failoverMs, std::int64_t toleratedStallMs);

} // namespace clustd::control
