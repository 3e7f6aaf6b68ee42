#pragma once

#include "util/instant.h"

#include <cstdint>

namespace clustd::drivers {

/// The recent results of one `type: check` driver on one machine (rules R8 and R9).
struct CheckState
{
    /// The numbers are part of the wire protocol.
    enum class Verdict { Pending = 0, Passing = 1, Failed = 2 };

    Verdict verdict = Verdict::Pending;
    std::int64_t failures = 0; ///< Consecutive failures, including those that `retries` tolerates.
    Instant since{}; ///< The end of the first run in the current series of passes or failures.
    Instant ranAt{}; ///< The start of the latest finished run.

    [[nodiscard]] bool isPassing() const { return verdict == Verdict::Passing; }
    [[nodiscard]] bool hasFailed() const { return verdict == Verdict::Failed; }
    /// Returns whether the latest run has passed, and began at @p time or later.
    [[nodiscard]] bool hasPassedSince(Instant time) const
    {
        return isPassing() && failures == 0 && ranAt >= time;
    }

    void recordRun(bool hasPassed, int retries, Instant startedAt, Instant now)
    {
        const bool continuesSeries = hasPassed ? hasPassedSince(Instant::min()) : failures > 0;
        if (!continuesSeries)
            since = now;
        ranAt = startedAt;
        failures = hasPassed ? 0 : failures + 1;
        if (hasPassed)
            verdict = Verdict::Passing;
        else if (failures > retries)
            verdict = Verdict::Failed;
    }
};

} // namespace clustd::drivers
