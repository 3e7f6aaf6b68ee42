#include "model/cluster_series.h"

#include "model/story_words.h"

#include <algorithm>
#include <cmath>

namespace clustd::monitor {

using namespace Qt::Literals::StringLiterals;

namespace {

/// Weight of a new deviation in the running mean (RFC 3550, section 6.4.1).
constexpr float kJitterGain = 1.0F / 16.0F;

} // namespace

void ClusterSeries::addLinks(
    qint64 timeMs, const std::vector<control::LinkRow> &links, const QString &master)
{
    const bool isLarge = links.size() > kLinksMax;
    for (const control::LinkRow &link : links) {
        if (link.state != u"up" || link.rttUs <= 0)
            continue;
        if (isLarge && link.from != master && link.to != master)
            continue;
        const LinkKey key{link.from, link.to};
        const float rtt = static_cast<float>(link.rttUs) / 1000.0F;
        Series &rtts = m_rtt[key];
        Series &jitters = m_jitter[key];
        if (!rtts.isEmpty()) {
            const float deviation = std::abs(rtt - rtts.last().value);
            const float before = jitters.isEmpty() ? deviation : jitters.last().value;
            jitters.add(timeMs, before + (deviation - before) * kJitterGain);
        }
        rtts.add(timeMs, rtt);
    }
}

void ClusterSeries::addLease(qint64 timeMs, qint64 leftMs)
{
    m_lease.add(timeMs, static_cast<float>(leftMs));
}

std::vector<Gap> gapsOf(const EventStore &store)
{
    std::vector<Gap> gaps;
    control::Downtime service;
    for (const Event &event : store.events()) {
        if (const std::optional<Gap> gap = service.take(timelineEventOf(store, event)))
            gaps.push_back(*gap);
    }
    return gaps;
}

} // namespace clustd::monitor
