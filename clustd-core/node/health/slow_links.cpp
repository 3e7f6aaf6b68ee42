#include "node/health/slow_links.h"

#include "control/slow_link.h"

#include <algorithm>
#include <chrono>

namespace clustd::node {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

/// A smoothed round trip has recovered from a spike after this time.
constexpr Duration kSpikeDecayTime = 30s;

Duration usableRoundTripOf(const SlowLinks::Machine &candidate)
{
    return candidate.hasShortPreVote ? candidate.roundTripMax / 2 : candidate.roundTripMax;
}

bool isCuredByUpgrade(const SlowLinks::Measurement &link)
{
    return link.one.hasShortPreVote && link.roundTrip <= link.one.roundTripMax;
}

} // namespace

bool SlowLinks::update(const std::vector<Measurement> &links, Instant now)
{
    auto previous = std::exchange(m_directions, {});
    bool hasChanged = false;
    const auto judge = [&](const Measurement &link) {
        if (link.one.isWitness || !link.other.isVoter || link.roundTrip <= 0ms)
            return;
        const std::pair key(link.one.id, link.other.id);
        const Direction before = std::exchange(previous[key], {});
        const Duration limit = usableRoundTripOf(link.one);
        // The hysteresis keeps a link at the limit from raising the alarm repeatedly.
        const bool isFast = link.roundTrip <= (before.isSlow ? limit - limit / 64 : limit);
        const bool isSlow = !isFast && (!link.isSmoothed || before.fastAt + kSpikeDecayTime < now);
        m_directions[key] = {link, isFast ? now : before.fastAt, isSlow};
        hasChanged = hasChanged || isSlow != before.isSlow;
    };
    for (const Measurement &link : links) {
        judge(link);
        judge({link.other, link.one, link.roundTrip, link.isSmoothed});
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
        // During an upgrade, it is enough that the machine at the other end can be elected.
        const bool isHarmless
            = isCuredByUpgrade(link) && !link.other.isWitness && !link.other.hasShortPreVote;
        if (direction.isSlow && !isHarmless && (!worst || link.roundTrip > worst->roundTrip))
            worst = &link;
    }
    if (worst == nullptr)
        return {};
    QString remedy = control::slowLinkAdvice(std::max(worst->roundTrip, slowestInCluster));
    if (timing.roundTripMax()
        != election::Timing::deriveForQuorum(timing.failoverWithin).roundTripMax())
        remedy.prepend(u"remove the values under 'timing', "_s);
    if (worst->one.hasShortPreVote)
        remedy = u"upgrade clustd on "_s + worst->one.id
            + (isCuredByUpgrade(*worst) ? QString() : u", "_s + remedy);
    return {u"the link between %1 and %2 is too slow for a failover (round trip %3 ms, "
            u"limit %4 ms)"_s.arg(worst->one.id, worst->other.id,
                QString::number(worst->roundTrip / 1ms),
                QString::number(usableRoundTripOf(worst->one) / 1ms)),
        remedy};
}

} // namespace clustd::node
