#pragma once

#include "util/instant.h"

#include <optional>
#include <string>
#include <vector>

namespace clustd::election {

/// Clock error that every promise bears, in percent (assumption A1).
inline constexpr int kClockErrorPercent = 1;

/// No configuration leads to a longer promise, so nobody can ask for one.
inline constexpr Duration kPromiseMax = std::chrono::minutes(1);

/// What the configuration may set by hand; what is absent follows from failoverWithin.
struct TimingOverrides
{
    std::optional<Duration> heartbeat, lease, fence, promise, stagger, campaign, rtt, write,
        suspension;
};

/// All spans of the election, in one place. RULES.md explains each; letters are those of the
/// rules.
struct Timing
{
    Duration failoverWithin{}; ///< F: master lost -> another active, at the latest
    Duration heartbeat{}; ///< H: between two heartbeats of the master
    Duration lease{}; ///< L: how long one round of acknowledgements lets the master be active
    Duration fence{}; ///< D: the last part of the lease, kept for stopping by force
    Duration promise{}; ///< P: how long a voter that acknowledged will not elect another
    Duration stagger{}; ///< S: between the turns of two candidates
    Duration campaign{}; ///< C: how long a candidate waits for votes
    Duration rtt{}; ///< Longest round trip that failoverWithin must bear
    Duration write{}; ///< W: longest durable write that it must bear
    Duration suspension{}; ///< U1: how long a service may stay suspended before it is killed.
    /// The same for a database without a virtual IP, whose clients would wait on the frozen
    /// primary.
    Duration suspensionWithoutAddress{};
    /// H as it would be without the cap of deriveForQuorum(). Checks for hung processes use it, so
    /// that they grow more patient with F.
    Duration uncappedHeartbeat{};

    /// Everything from F, then the overrides. Does not judge; see violations().
    [[nodiscard]] static Timing derive(
        Duration failoverWithin, const TimingOverrides &overrides = {});

    /// As derive(), but H is capped: each interval between heartbeats is lost to the tolerated
    /// stall, and heartbeats between machines are cheap.
    [[nodiscard]] static Timing deriveForQuorum(
        Duration failoverWithin, TimingOverrides overrides = {});

    /// The mean time from a power cut of the master until another machine is elected.
    [[nodiscard]] Duration typicalFailover() const { return promise - heartbeat / 2; }
    /// The longest stall or partition of the master that never moves or restarts the service.
    [[nodiscard]] Duration toleratedStall(bool isSuspendable) const;
    /// U3: the longest round trip of a heartbeat that resumes a suspended service.
    [[nodiscard]] Duration resumeRoundTripMax() const;
    /// The longest round trip over which a master is elected, holds its lease and resumes, with a
    /// margin for jitter.
    [[nodiscard]] Duration roundTripMax() const;
    /// A machine counts as answering if it has acknowledged a heartbeat that is at most this old.
    [[nodiscard]] Duration answerAgeMax() const;

    /// Left side of (I4): the latest that an election of rank 2 decided by its first campaign may
    /// end.
    [[nodiscard]] Duration worstCaseFailover() const;
};

/// The smallest round value of `failover_within` at which @p stall uses at most half of the
/// tolerated stall of a quorum election, or the largest value that is allowed.
[[nodiscard]] Duration comfortableFailoverWithin(Duration stall, bool isSuspendable);

/// An inequality of the timing that does not hold, with its numbers.
struct TimingViolation
{
    std::string rule; ///< "I2"
    std::string key; ///< The knob to turn, as in the configuration: "fence"
    std::string formula; ///< "lease - fence >= 3 heartbeat + rtt"
    std::string numbers; ///< "1300ms - 900ms < 3 x 200ms + 66ms"
    std::string remedy;
};

/// (I1) ... (I4) and the range of F (200 ms ... 60 s); empty when all hold.
[[nodiscard]] std::vector<TimingViolation> violations(const Timing &timing);

} // namespace clustd::election
