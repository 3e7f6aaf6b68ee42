#include "control/timing_advice.h"

#include "control/story.h"
#include "util/duration_text.h"

#include <algorithm>
#include <array>

namespace clustd::control {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr std::array<std::int64_t, 12> kFailoverWithinChoicesMs{
    200, 300, 500, 750, 1000, 1500, 2000, 3000, 5000, 10'000, 20'000, 30'000};
constexpr std::int64_t kObservationSecondsMin = 300;
/// Very short timeouts are advised only after a full day of observation. A machine that is quiet
/// for hours may still stall for 100 ms in its busiest hour.
constexpr std::int64_t kSecondsPerDay = 86'400;
constexpr std::int64_t kProvisionalAdviceMsMin = 500;
/// `failover_within` must be at least this many times the longest measured heartbeat delay. A delay
/// of more than a quarter of `failover_within` can cost the master its lease (see
/// election/timing.h).
constexpr std::int64_t kHeartbeatDelayMultiplier = 4;
/// `failover_within` must be at least this many times the duration of a synchronous disk write.
constexpr std::int64_t kDiskWriteTimeMultiplier = 30;

/// Returns the safety factor for delays that were measured over the given number of seconds. A
/// shorter observation misses more of the rare delays, so it needs a larger factor.
std::int64_t safetyFactorForObservation(std::int64_t seconds)
{
    return seconds < 3600 ? 5 : seconds < kSecondsPerDay ? 3 : 2;
}

QString formatMicroseconds(std::int64_t us)
{
    return readableDuration(std::chrono::milliseconds((us + 999) / 1000));
}

} // namespace

TimingAdvice adviseTiming(const ClusterStatus &status)
{
    if (status.nodes.size() < 2)
        return {{}, u"there is no other machine to fail over to"_s};
    for (const NodeRow &node : status.nodes) {
        const QString name = node.id.isEmpty() ? node.uri : node.id;
        if (node.state == u"unreachable")
            return {{}, u"%1 is unreachable, so its delays are not known"_s.arg(name)};
        if (!node.delays)
            return {{}, u"%1 has not reported its delays"_s.arg(name)};
    }
    const auto extreme = [&status](std::int64_t DelayRow::*member, int sign) -> const NodeRow & {
        return *std::max_element(
            status.nodes.begin(), status.nodes.end(), [=](const NodeRow &a, const NodeRow &b) {
                return sign * (*a.delays).*member < sign * (*b.delays).*member;
            });
    };
    const NodeRow &leastObserved = extreme(&DelayRow::observedS, -1);
    const NodeRow &mostDelayed = extreme(&DelayRow::worstUs, 1);
    const NodeRow &slowestWriter = extreme(&DelayRow::writeUs, 1);
    const std::int64_t seconds = leastObserved.delays->observedS;
    if (seconds < kObservationSecondsMin)
        return {{},
            u"%1 has measured heartbeats for only %2 s; try again after 5 minutes, or ideally a "
            u"day"_s.arg(leastObserved.id, QString::number(seconds))};

    const std::int64_t safetyFactor = safetyFactorForObservation(seconds);
    const auto toleratesDelays = [&](std::int64_t ms) {
        return (seconds >= kSecondsPerDay || ms >= kProvisionalAdviceMsMin)
            && mostDelayed.delays->worstUs <= ms * 1000 / (kHeartbeatDelayMultiplier * safetyFactor)
            && slowestWriter.delays->writeUs <= ms * 1000 / kDiskWriteTimeMultiplier;
    };
    const QString observation
        = u"in %1, heartbeats were at most %2 late (on %3), and storing a vote took %4 (on %5)"_s
              .arg(readableDuration(std::chrono::seconds(seconds)),
                  formatMicroseconds(mostDelayed.delays->worstUs), mostDelayed.id,
                  formatMicroseconds(slowestWriter.delays->writeUs), slowestWriter.id);
    const auto *const smallest = std::find_if(
        kFailoverWithinChoicesMs.begin(), kFailoverWithinChoicesMs.end(), toleratesDelays);
    if (smallest == kFailoverWithinChoicesMs.end() || *smallest >= status.failoverWithinMs)
        return {{}, observation + u", which leaves no room for a smaller value"_s};
    return {*smallest,
        u"%1; it tolerates %2 times that delay%3"_s.arg(observation, QString::number(safetyFactor),
            seconds < kSecondsPerDay ? u" (check again after a busy day)"_s : QString())};
}

QString tradeOffText(std::int64_t failoverMs, std::int64_t toleratedStallMs)
{
    // Round the tolerated stall down, because users read the printed value as a guarantee.
    const std::int64_t step = toleratedStallMs < 1000 ? 10 : toleratedStallMs < 10'000 ? 100 : 1000;
    return u"fails over in about %1; tolerates a stall of %2"_s.arg(
        readableDuration(std::chrono::milliseconds((failoverMs + 5) / 10 * 10)),
        readableDuration(std::chrono::milliseconds(toleratedStallMs / step * step)));
}

} // namespace clustd::control
