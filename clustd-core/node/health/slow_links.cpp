#include "node/health/slow_links.h"

#include "control/slow_link.h"

#include <algorithm>
#include <chrono>

namespace clustd::node {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

bool SlowLinks::update(const std::vector<Measurement> &links)
{
    auto previous = std::exchange(m_directions, {});
    bool hasChanged = false;
    const auto judge = [&](const Measurement &link) {
        if (link.one.isWitness || !link.other.isVoter || link.roundTrip <= 0ms)
            return;
        const std::pair key(link.one.id, link.other.id);
        const Direction before = std::exchange(previous[key], {});
        const Duration limit = link.one.roundTripMax;
        // The hysteresis keeps a link at the limit from raising the alarm repeatedly.
        const bool isSlow = link.roundTrip > (before.isSlow ? limit - limit / 64 : limit);
        m_directions[key] = {link, isSlow};
        hasChanged = hasChanged || isSlow != before.isSlow;
    };
    for (const Measurement &link : links) {
        judge(link);
        judge({link.other, link.one, link.roundTrip});
    }
    return hasChanged
        || std::ranges::any_of(previous, [](const auto &gone) { return gone.second.isSlow; });
}

std::vector<control::LinkRow> SlowLinks::rows() const
{
    std::vector<control::LinkRow> slow;
    for (const auto &[ids, direction] : m_directions) {
        if (direction.isSlow)
            slow.push_back({ids.first, ids.second, u"up"_s, direction.link.roundTrip / 1us});
    }
    return slow;
}

control::AlarmMessage SlowLinks::alarm(
    const election::Timing &timing, Duration slowestInCluster) const
{
    const Measurement *worst = nullptr;
    for (const auto &[ids, direction] : m_directions) {
        const Measurement &link = direction.link;
        if (direction.isSlow && (!worst || link.roundTrip > worst->roundTrip))
            worst = &link;
    }
    if (worst == nullptr)
        return {};
    QString remedy = control::slowLinkAdvice(std::max(worst->roundTrip, slowestInCluster));
    if (timing.roundTripMax()
        != election::Timing::deriveForQuorum(timing.failoverWithin).roundTripMax())
        remedy.prepend(u"remove the values under 'timing', "_s);
    return {u"the link between %1 and %2 is too slow for a failover (round trip %3 ms, "
            u"limit %4 ms)"_s.arg(worst->one.id, worst->other.id,
                QString::number(worst->roundTrip / 1ms),
                QString::number(worst->one.roundTripMax / 1ms)),
        remedy};
}

} // namespace clustd::node
