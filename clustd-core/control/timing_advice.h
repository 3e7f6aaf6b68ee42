#pragma once

#include "control/control_api.h"

namespace clustd::control {

/// How small `failover_within` may be, by the delays that all machines have seen.
struct TimingAdvice
{
    std::optional<std::int64_t> withinMs; ///< Smaller than the present value; nothing: keep that
    QString why; ///< What was seen, or why nothing can be said
};

/// For a quorum election whose times all follow from `failover_within`. Thread: any.
[[nodiscard]] TimingAdvice adviseTiming(const ClusterStatus &status);

/// "fails over in about 1.1 s; tolerates a stall of 960 ms"
[[nodiscard]] QString tradeOffText(std::int64_t failoverMs, std::int64_t toleratedStallMs);

} // namespace clustd::control
