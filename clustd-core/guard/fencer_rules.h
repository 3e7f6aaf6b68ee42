#pragma once

#include "util/instant.h"
#include "util/strong_id.h"

#include <algorithm>
#include <optional>

namespace clustd::guard {

/// What the fencer sees when it looks.
struct GuardView
{
    bool isGuardAlive = true; ///< The guard's pipe is open; it may be stopped all the same
    bool isRunnerAlive = true;
    Instant guardGoneSince = kNever; ///< When it was first seen dead
    std::optional<Term> active; ///< The token of what may run
    Instant deadline{}; ///< q + L of it
    Instant lastLook{}; ///< When the guard was last at work
    bool isGuardFencing = false; ///< The guard is in the middle of an attempt
    bool isGuardRunnable = false; ///< The guard waits for nothing but the processor
    unsigned takeOvers = 0; ///< How often one has taken the fence from the other
    Duration fence{}; ///< D
    bool isSuspendable = false;
};

/// For how long one may stand still in the middle of a fence before the other takes it over.
/// Doubles with each time that it has changed hands: however busy the machine is, one of them gets
/// to the end.
/// @param first before it has changed hands at all
[[nodiscard]] constexpr Duration patienceFor(Duration first, unsigned takeOvers)
{
    constexpr unsigned kDoublingsMax = 6;
    return first * (1U << std::min(takeOvers, kDoublingsMax));
}

enum class FencerAction {
    Wait,
    Fence, ///< Kill the runner and all it started, then carry out the plan
    End ///< The guard is gone and has left nothing that runs
};

/// When the fencer acts in the guard's place (G6 of docs/RULES.md). Pure.
///
/// The guard acts at deadline - D/2. The fencer is the second net: it acts at deadline - D/4, and
/// only if the guard has not been at work for D/4 (it looks every D/8), or is dead. A guard that
/// fences already and only waits for a busy processor gets D, since to begin anew would cost more.
/// What the runner has stopped by itself is left alone. If guard and runner are both dead nobody
/// can renew the lease or stop anything: then it acts at once. A runner that has lost its guard
/// must stop everything and end (G4); one that has not stopped it within D, or not ended within
/// kPatience, hangs and is killed. A suspendable service is left until killMargin() before the
/// deadline, because guard and runner may wake from a stall and suspend it (G9).
class FencerRules
{
public:
    static constexpr Duration kPatience = std::chrono::seconds(10);

    [[nodiscard]] FencerAction look(const GuardView &view, Instant now);

    /// When to look again, unless the guard says something sooner.
    [[nodiscard]] Instant nextLook(const GuardView &view, Instant now) const;

    /// Everything of @p token was stopped: it is not fenced a second time.
    void fenced(Term token) { m_fenced = token; }

private:
    [[nodiscard]] static Instant dueAt(const GuardView &view);
    [[nodiscard]] static bool isGuardAtWork(const GuardView &view, Instant now);

    std::optional<Term> m_fenced;
};

} // namespace clustd::guard
