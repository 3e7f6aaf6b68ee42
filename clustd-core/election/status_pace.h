#pragma once

#include "election/messages.h"

namespace clustd::election {

/// Decides how often this machine sends its status (V7): on every tick, or more rarely while
/// the master is reachable and nothing changes.
class StatusPace
{
public:
    /// The number of ticks without a status between two statuses of a quiet machine.
    static constexpr unsigned kSkippedTicks = 3;

    void recordTick(NodeStatus status, bool isMasterHeard);
    /// Returns to sending on every tick.
    void reset() { m_calmTicks = 0; }

    [[nodiscard]] bool isQuiet() const;
    [[nodiscard]] bool hasJustBecomeQuiet() const;
    [[nodiscard]] bool isStatusDue() const;

private:
    static constexpr unsigned kQuietTicks = kSkippedTicks + 1;

    NodeStatus m_lastStatus;
    unsigned m_calmTicks = 0; ///< Since the status changed or the master was not heard.
};

} // namespace clustd::election
