#pragma once

#include "util/instant.h"

#include <algorithm>
#include <cstdint>

namespace clustd::drivers {

/// Decides whether forwarded packets fail to reach the old master. It asks only whether each count
/// has changed, because the two machines may merge and split packets differently. It is pure.
class LossDetector
{
public:
    struct Counts
    {
        std::uint64_t arrived = 0; ///< As the old master has just reported it.
        std::uint64_t forwarded = 0; ///< Read after that report.
    };

    /// Call it once for each report of the old master.
    [[nodiscard]] bool isLosing(Counts counts, Instant now)
    {
        if (counts.arrived != m_atLastArrival.arrived) {
            *this = {};
            m_atLastArrival = counts;
        }
        if (counts.forwarded < m_atLastArrival.forwarded + kLostPacketsMin)
            return false;
        m_suspectedAt = std::min(m_suspectedAt, now);
        return ++m_suspectReports >= kSuspectReportsMin && now - m_suspectedAt >= kSuspicionMin;
    }

private:
    static constexpr std::uint64_t kLostPacketsMin = 2; ///< Any network may lose a single packet.
    /// A report may be older than the packets, and a stall may deliver several reports at once.
    static constexpr int kSuspectReportsMin = 3;
    static constexpr Duration kSuspicionMin = std::chrono::milliseconds(300);

    Counts m_atLastArrival;
    Instant m_suspectedAt = kNever;
    int m_suspectReports = 0;
};

} // namespace clustd::drivers
