#include "guard/guard_rules.h"

#include "util/assert.h"
#include "util/kill_margin.h"

#include <algorithm>

namespace clustd::guard {
namespace {

template <typename... Handlers> struct Overloaded : Handlers...
{
    using Handlers::operator()...;
};
template <typename... Handlers> Overloaded(Handlers...) -> Overloaded<Handlers...>;

} // namespace

GuardRules::GuardRules(Duration fence)
    : m_fence(fence)
{
    CLUSTD_ASSERT(fence > Duration::zero());
}

/// G3 and G4: act at deadline - D/2, and already now when the next look, D/8 from here, would come
/// after that.
bool GuardRules::isTooLate(Instant deadline, Instant now) const
{
    return now + m_fence / 8 > deadline - m_fence / 2;
}

/// G9: from deadline - D on, a suspendable service is looked at every D/8. If a look is missed, the
/// whole machine has probably stalled, and the runner has had no time to suspend the service.
void GuardRules::noteStall(Instant now)
{
    const Instant due = std::max(m_steppedAt + m_fence / 8, m_deadline - m_fence);
    if (m_token && m_isSuspendable && now > due + m_fence / 8)
        m_graceUntil = std::min(now + m_fence / 4, m_deadline - killMargin(m_fence));
    m_steppedAt = now;
}

GuardAction GuardRules::takePlan(const PlanGiven &given, Instant now)
{
    if (!m_acting && m_token == given.token && !m_isSuspended) {
        m_deadline = std::max(m_deadline, given.deadline);
        return GuardAction::ConfirmPlan;
    }
    // Not confirmed, nothing of it starts or thaws (G1). Another token's plan waits for Stopped of
    // this one.
    if (m_acting || (m_token && m_token != given.token) || isTooLate(given.deadline, now))
        return GuardAction::None;
    m_runnerStopsUntil = Instant::min();
    m_isSuspendable = m_token.has_value();
    m_isSuspended = false;
    m_token = given.token;
    m_deadline = given.deadline;
    return GuardAction::ConfirmPlan;
}

GuardAction GuardRules::step(const GuardEvent &event, Instant now)
{
    noteStall(now);
    m_isNothingRunning = false;
    const auto act = [this] {
        m_acting = true;
        return GuardAction::KillChildAndFence;
    };
    const auto isOverdue
        = [this, now] { return m_token && !m_lastResortTaken && now >= m_deadline; };
    const auto lastResort = [this] {
        m_lastResortTaken = true;
        return GuardAction::LastResort;
    };

    // What has stopped needs no fence, however late the word of it is read; every other event comes
    // after the deadline that has passed (T2).
    const auto *stopped = std::get_if<StoppedSaid>(&event);
    if (stopped && !m_acting && m_token == stopped->token) {
        // Only a new runner learns of a missed deadline.
        if (m_lastResortTaken)
            return act();
        m_token.reset();
        return GuardAction::None;
    }
    // G18: a takeover would kill the runner's stop command. The last resort is not postponed.
    const auto *underWay = std::get_if<StopUnderWay>(&event);
    if (underWay && m_token == underWay->token)
        m_runnerStopsUntil = std::min(underWay->at, now) + m_fence / 4;
    if (!m_acting && m_token && isTooLate(m_deadline, now)
        && now >= std::max(m_graceUntil, m_runnerStopsUntil))
        return act();

    return std::visit(Overloaded{
                          [&](const PlanGiven &given) { return takePlan(given, now); },
                          [&](const DeadlineGiven &given) {
                              if (!m_acting && m_token == given.token) {
                                  m_deadline = std::max(m_deadline, given.deadline);
                                  m_isSuspendable = given.isSuspendable;
                              }
                              return GuardAction::None;
                          },
                          [&](const SuspendedSaid &said) {
                              if (!m_acting && m_token == said.token) {
                                  m_deadline = std::max(m_deadline, said.deadline);
                                  m_isSuspended = true;
                              }
                              return GuardAction::None;
                          },
                          [&](const StoppedSaid &) { return GuardAction::None; },
                          [&](const StopUnderWay &) { return GuardAction::None; },
                          [&](const ChildDied &) { return m_acting ? GuardAction::None : act(); },
                          [&](const FenceEnded &ended) {
                              if (!m_acting)
                                  return GuardAction::None;
                              if (!ended.isEverythingStopped)
                                  return isOverdue() ? lastResort() : GuardAction::FenceAgain;
                              m_acting = m_lastResortTaken = false;
                              m_token.reset();
                              return GuardAction::RestartChild;
                          },
                          [&](const Look &look) {
                              m_isNothingRunning = m_acting && look.isNothingRunning;
                              return isOverdue() && !m_isNothingRunning ? lastResort()
                                                                        : GuardAction::None;
                          },
                      },
        event);
}

Instant GuardRules::nextLook(Instant now) const
{
    if (!m_acting && !m_token)
        return kNever;
    const Instant regular = now + m_fence / 8;
    if (!m_acting) {
        // A master that renews its lease does so before, and its guard is not woken for nothing.
        const Instant first = m_deadline - (m_isSuspendable ? m_fence : m_fence / 2 + m_fence / 8);
        if (now < first)
            return first;
        if (now < m_runnerStopsUntil)
            return std::max(now,
                std::min({regular, m_runnerStopsUntil, m_lastResortTaken ? kNever : m_deadline}));
        return now < m_graceUntil ? std::min(regular, m_graceUntil) : regular;
    }
    return m_token && !m_lastResortTaken && !m_isNothingRunning
        ? std::max(now, std::min(regular, m_deadline))
        : regular;
}

} // namespace clustd::guard
