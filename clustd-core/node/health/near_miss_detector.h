#pragma once

#include "election/timing.h"
#include "util/strong_id.h"

#include <QString>

namespace clustd::node {

/// Detects near misses. In a near miss, the master renews its lease so late that a somewhat longer
/// stall would have caused a failover. Thread: any single thread.
class NearMissDetector
{
public:
    /// How long the alarm `near-miss` stays raised after the last dangerously late lease renewal.
    static constexpr Duration kAlarmHoldTime = std::chrono::hours(1);

    explicit NearMissDetector(const election::Timing &timing)
        : m_timing(timing)
    {
    }

    /// Records a renewal of the master's lease.
    /// @param token the fencing token of the lease
    /// @param deadline the time at which the renewed lease expires
    /// @param isSuspendable true if the service can be suspended, and so tolerates a longer stall
    void recordRenewal(Term token, Instant deadline, bool isSuspendable, Instant now);
    /// Returns the text of the alarm `near-miss`, or an empty string if no lease renewal was
    /// dangerously late in the last hour.
    [[nodiscard]] QString alarmText(Instant now) const;

private:
    const election::Timing m_timing;
    Term m_fencingToken;
    Instant m_renewalDueAt;
    Duration m_worstStall{};
    bool m_isServiceSuspendable = false;
    Instant m_alarmExpiresAt = Instant::min();
};

} // namespace clustd::node
