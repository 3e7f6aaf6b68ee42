#pragma once

#include "election/timing.h"
#include "util/strong_id.h"

#include <QString>

namespace clustd::node {

/// Notices when the master's lease is renewed so late that a somewhat longer stall would have
/// caused a failover. Thread: any one.
class NearMiss
{
public:
    /// How long the alarm stays raised after the last near miss.
    static constexpr Duration kShownFor = std::chrono::hours(1);

    explicit NearMiss(const election::Timing &timing)
        : m_timing(timing)
    {
    }

    /// Records that the lease with the fencing token @p token was renewed until @p deadline.
    void recordRenewal(Term token, Instant deadline, bool isSuspendable, Instant now);
    /// The text of the alarm `near-miss`; empty if there is none.
    [[nodiscard]] QString alarmText(Instant now) const;

private:
    const election::Timing m_timing;
    Term m_token;
    Instant m_deadline;
    Duration m_worstStall{};
    bool m_isSuspendable = false;
    Instant m_alarmUntil = Instant::min();
};

} // namespace clustd::node
