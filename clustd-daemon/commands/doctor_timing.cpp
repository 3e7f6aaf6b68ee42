#include "commands/doctor_checks.h"
#include "control/slow_link.h"
#include "control/story.h"
#include "control/timing_advice.h"
#include "util/duration_text.h"

#include <algorithm>

namespace clustd::daemon {

using namespace Qt::Literals::StringLiterals;
using election::Timing;

namespace {

QString roundedDurationText(Duration span)
{
    return readableDuration(std::chrono::round<std::chrono::milliseconds>(span / 10) * 10);
}

/// Returns why the configuration rules out a smaller `failover_within`, or an empty string.
QString whyFailoverCannotBeFaster(const config::Config &config)
{
    if (config.cluster.election != config::ElectionMode::Quorum)
        return u"delays are measured with election: quorum only"_s;
    if (!config.watchdog.isEmpty())
        return u"a watchdog needs a failover_within of at least 2.2s"_s;
    const Timing &set = config.timing;
    const Timing derived = Timing::deriveForQuorum(set.failoverWithin);
    for (const auto span : {&Timing::heartbeat, &Timing::lease, &Timing::fence, &Timing::promise,
             &Timing::stagger, &Timing::campaign, &Timing::rtt, &Timing::write}) {
        if (set.*span != derived.*span)
            return u"the configuration overrides values under 'timing'"_s;
    }
    return {};
}

/// Advises raising `failover_within` if the worst heartbeat delay exceeds half of the tolerated
/// stall. The tolerated stall is the longest delay that causes no failover.
std::optional<Finding> adviseLongerFailoverTimeout(const control::ClusterStatus &status)
{
    std::chrono::microseconds worst{};
    std::chrono::microseconds roundTrip{};
    QString where;
    for (const control::NodeRow &node : status.nodes) {
        roundTrip = std::max(roundTrip, std::chrono::microseconds(node.rttUs));
        if (node.delays && node.delays->worstUs > worst.count()) {
            worst = std::chrono::microseconds(node.delays->worstUs);
            where = node.id;
        }
    }
    const std::chrono::milliseconds tolerated(status.toleratedStallMs);
    // The delay includes a round trip, which is constant and needs no safety factor.
    if (status.toleratedStallMs == 0 || worst <= (tolerated + roundTrip) / 2)
        return std::nullopt;
    return Finding{u"slower"_s, Health::Warning,
        u"heartbeats were up to %1 late on %2, and a stall of more than %3 can cause a failover"_s
            .arg(roundedDurationText(worst), where, roundedDurationText(tolerated)),
        u"set 'failover_within: %1' on every machine, and restart clustd on one machine at a time, "
        u"the master last"_s.arg(
            durationText(std::max(election::comfortableFailoverWithin(worst, status.suspends),
                control::failoverWithinFor(roundTrip))))};
}

} // namespace

Finding examineDelays(const config::Config &config, const control::ClusterStatus &status)
{
    if (const std::optional<Finding> slower = adviseLongerFailoverTimeout(status))
        return *slower;
    const QString subject = u"faster"_s;
    const QString obstacle = whyFailoverCannotBeFaster(config);
    const control::TimingAdvice advice
        = obstacle.isEmpty() ? control::adviseTiming(status) : control::TimingAdvice{{}, obstacle};
    const Timing current = Timing::derive(std::chrono::milliseconds(status.failoverWithinMs));
    if (!advice.recommendedFailoverWithinMs)
        return {subject, Health::Ok,
            u"keep failover_within at %1: %2"_s.arg(
                durationText(current.failoverWithin), advice.explanation),
            {}};
    const Timing advised
        = Timing::derive(std::chrono::milliseconds(*advice.recommendedFailoverWithinMs));
    return {subject, Health::Ok,
        u"failover_within: %1 is sufficient: %2. A failover after a power cut would take about %3 instead of %4, but a forced stop would have to finish in %5 instead of %6"_s
            .arg(durationText(advised.failoverWithin), advice.explanation,
                roundedDurationText(advised.promise), roundedDurationText(current.promise),
                roundedDurationText(advised.fence), roundedDurationText(current.fence)),
        u"if your service can be killed in that time, set the value on every machine and restart clustd on one at a time, the master last"_s};
}

} // namespace clustd::daemon
