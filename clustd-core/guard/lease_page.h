#pragma once

#include "guard/fence_plan.h"
#include "guard/plan_file.h"
#include "util/instant.h"
#include "util/strong_id.h"

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>

namespace clustd::guard {

/// Guard and fencer can both stop everything. One of them does at a time.
enum class FenceWorker : std::uint32_t { Nobody, Guard, Fencer };

/// What guard, runner and fencer know together: a page of shared memory, made before the first
/// fork. One writer for each value; nobody ever waits for another, so that a process that is
/// stopped in the middle of a write holds up nobody.
///
/// Only atomics that need no lock; the two plans are written in turn, the one that is not current.
class LeasePage
{
public:
    /// What is to be stopped, and whose it is.
    struct Held
    {
        PlanOwner owner;
        FencePlan plan;
    };

    struct Release
    {
        void operator()(LeasePage *page) const;
    };
    using Owner = std::unique_ptr<LeasePage, Release>;
    /// Shared with all processes forked later. Empty if the kernel gives no memory.
    [[nodiscard]] static Owner make();

    // ---- written by the guard ----

    /// Before the plan is confirmed to the runner.
    void hold(const PlanOwner &owner, const FencePlan &plan, Instant deadline);
    /// Only for the token that is held.
    void renew(Instant deadline) { m_deadline.store(deadline.time_since_epoch().count()); }
    /// Nothing is active any more.
    void drop()
    {
        m_token.store(0);
        m_saidDeadline.store(0); // That of a suspension lies beyond the next lease.
    }
    /// With each turn of the guard's loop: it is at work.
    void looked(Instant now) { m_lastLook.store(now.time_since_epoch().count()); }
    void setFence(Duration fence) { m_fence.store(fence.count()); }
    void setRunner(pid_t pid, std::uint64_t startTicks)
    {
        m_runnerStart.store(startTicks);
        m_runner.store(pid);
    }

    // ---- written by guard and fencer ----

    /// Before each attempt to carry out the plan. @return false: the other is at it
    [[nodiscard]] bool takeFence(FenceWorker who)
    {
        auto before = FenceWorker::Nobody;
        return m_fencing.compare_exchange_strong(before, who) || before == who;
    }
    /// From the other, which no longer gets on; it sees that when it looks at fencing() again.
    void takeFenceOver(FenceWorker who)
    {
        if (m_fencing.exchange(who) != who)
            m_takeOvers.fetch_add(1);
    }
    /// After each attempt. Nothing if the other has taken over.
    void leaveFence(FenceWorker who)
    {
        m_fencing.compare_exchange_strong(who, FenceWorker::Nobody);
    }
    [[nodiscard]] FenceWorker fencing() const { return m_fencing.load(); }
    /// How often the plan in force has changed hands in the middle of an attempt.
    [[nodiscard]] unsigned takeOvers() const { return m_takeOvers.load(); }

    // ---- written by the runner ----

    /// Everything of @p token has stopped: holds also if the guard is stopped and hears nothing.
    void sayStopped(Term token)
    {
        m_stopped.store(token.value());
        m_saidDeadline.store(0);
    }
    /// G9: the service of @p token will be suspended if its lease runs out; 0: none will.
    void saySuspendable(Term token) { m_suspendable.store(token.value()); }
    /// Beside the message to the guard, which may be stopped: a runner that is at work and holds
    /// its lease is not to be fenced for that. It sees itself that the guard is silent, and hands
    /// over.
    void sayDeadline(Term token, Instant deadline)
    {
        if (m_token.load() == token.value())
            m_saidDeadline.store(deadline.time_since_epoch().count());
    }

    // ---- written by the fencer, read by the guard ----

    /// Everything of @p token was stopped in the guard's place.
    void sayFenced(Term token) { m_fenced.store(token.value()); }
    [[nodiscard]] bool isFenced(Term token) const { return m_fenced.load() == token.value(); }
    /// With each step of its fence: it gets on.
    void fencerLooked(Instant now) { m_fencerLook.store(now.time_since_epoch().count()); }
    [[nodiscard]] Instant fencerLastLook() const { return Instant(Duration(m_fencerLook.load())); }

    // ---- written by the runner, read by the guard ----

    [[nodiscard]] bool isStopped(Term token) const { return m_stopped.load() == token.value(); }

    // ---- read by the fencer ----

    /// The token of what may run, nothing when nothing is active.
    [[nodiscard]] std::optional<Term> active() const
    {
        const std::uint64_t token = m_token.load();
        return token == 0 || m_stopped.load() == token ? std::nullopt : std::optional(Term(token));
    }
    [[nodiscard]] Instant deadline() const
    {
        return Instant(Duration(std::max(m_deadline.load(), m_saidDeadline.load())));
    }
    [[nodiscard]] bool isSuspendable() const { return m_suspendable.load() == m_token.load(); }
    [[nodiscard]] Instant lastLook() const { return Instant(Duration(m_lastLook.load())); }
    [[nodiscard]] Duration fence() const { return Duration(m_fence.load()); }
    [[nodiscard]] pid_t runner() const { return m_runner.load(); }
    [[nodiscard]] std::uint64_t runnerStart() const { return m_runnerStart.load(); }
    /// Something was left active, or was stopped without the guard's having heard of it.
    [[nodiscard]] bool hasHeld() const { return m_token.load() != 0; }
    /// The plan last held. Stays as it is until hold() was called twice more.
    [[nodiscard]] const Held &held() const { return m_held[m_current.load() % m_held.size()]; }
    /// For whoever may be stopped for long while it uses it. @return false: another plan came
    /// meanwhile, and @p copy is of no use
    [[nodiscard]] bool copyHeld(Held &copy) const;

private:
    std::array<Held, 2> m_held;
    std::atomic<std::uint32_t> m_current{0};
    std::atomic<std::uint64_t> m_token{0}; ///< 0: nothing is active
    std::atomic<std::uint64_t> m_stopped{0};
    std::atomic<std::uint64_t> m_fenced{0};
    std::atomic<std::uint64_t> m_suspendable{0};
    std::atomic<std::int64_t> m_deadline{0};
    std::atomic<std::int64_t> m_saidDeadline{0}; ///< By the runner
    std::atomic<std::int64_t> m_lastLook{0};
    std::atomic<std::int64_t> m_fencerLook{0};
    std::atomic<FenceWorker> m_fencing{FenceWorker::Nobody};
    std::atomic<std::uint32_t> m_takeOvers{0};
    std::atomic<std::int64_t> m_fence{0};
    std::atomic<std::int32_t> m_runner{0};
    std::atomic<std::uint64_t> m_runnerStart{0};
    static_assert(std::atomic<std::uint64_t>::is_always_lock_free
        && std::atomic<std::int64_t>::is_always_lock_free
        && std::atomic<FenceWorker>::is_always_lock_free);
};

} // namespace clustd::guard
