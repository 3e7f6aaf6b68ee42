#include "mastership/check_back_off.h"

#include "election/mutation.h"

#include <algorithm>
#include <utility>

namespace clustd::mastership {

namespace {

/// The news of a master's failed check can arrive this long after the news of its successor.
constexpr Duration kFailureReportDelayMax = std::chrono::seconds(1);

} // namespace

void CheckBackOff::update(
    const std::optional<NodeId> &master, const std::vector<NodeId> &failed, Instant now)
{
    if (m_passingSince != kNever && now - m_passingSince >= kResetAfter) {
        m_tried.clear();
        m_delay = {};
        m_hasMasterFailed = false;
    }
    if (master && master != m_master) {
        m_previous = std::exchange(m_master, master);
        if (m_previous) {
            m_tried.erase(*m_previous);
            if (std::exchange(m_hasMasterFailed, false))
                recordFailedTenure(*m_previous);
        }
        m_masterSince = m_passingSince = now;
    }
    if (m_previous && now - m_masterSince <= kFailureReportDelayMax
        && std::ranges::count(failed, *m_previous) > 0)
        recordFailedTenure(*m_previous);
    const bool isFailing = m_master && std::ranges::count(failed, *m_master) > 0;
    m_hasMasterFailed = m_hasMasterFailed || isFailing;
    m_passingSince = isFailing ? kNever : std::min(m_passingSince, now);
}

void CheckBackOff::recordFailedTenure(const NodeId &machine)
{
    if (m_tried.insert(machine).second)
        m_delay = std::clamp<Duration>(2 * m_delay, kDelayMin, kDelayMax);
}

bool CheckBackOff::allowsMoveTo(const NodeId &machine, Instant now) const
{
    return !wasTried(machine) || now - m_masterSince >= m_delay
        || election::mutated(election::Mutation::CheckMovesNeverBackOff);
}

} // namespace clustd::mastership
