// What the guard does when GuardRules says that it must act: fence, again if need be, and start
// anew.

#include "guard/fencer_rules.h"
#include "guard/guard_log.h"
#include "guard/guard_loop.h"
#include "guard/realtime.h"
#include "util/clock.h"
#include "util/descriptor.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdlib>
#include <string_view>
#include <utility>

#include <signal.h>
#include <sys/socket.h>
#include <sys/un.h>

namespace clustd::guard {
namespace {

using namespace std::chrono_literals;

constexpr Duration kFenceAgainMin = 50ms;
constexpr Duration kFenceAgainMax = 1s;
constexpr Duration kFencerLook = 20ms; ///< Whether the fencer is done; shorter than its pauses

/// The runner removes the drivers that have stopped from the plan, so this one is still stopping.
std::string_view firstStopCommand(const FencePlan &plan)
{
    std::array<const char *, 1> driver{"a stop command"};
    const auto steps = plan.steps();
    const auto step = std::ranges::find_if(
        steps, [&plan](const FencePlan::Step &one) { return isStopCommand(plan, one); });
    if (step != steps.end())
        plan.words(*step, driver);
    return driver[0];
}

} // namespace

void GuardLoop::perform(GuardAction action, const char *why)
{
    const Instant now = clusterNow();
    switch (action) {
    case GuardAction::None:
    case GuardAction::ConfirmPlan:
        break;
    case GuardAction::KillChildAndFence:
        m_child.signal(SIGKILL);
        m_attempts = 0;
        beginFence(now);
        if (why)
            logLine(LogLevel::Warning,
                "runner (pid %lld) %s: %s, lease valid for %lld ms -> kill it and everything it "
                "started%s",
                number(m_child.pid()), why, m_rules.isActive() ? "active" : "not active",
                m_rules.isActive() ? milliseconds(m_rules.deadline() - now) : 0LL,
                m_rules.isActive() ? ", carry out the fence plan" : "");
        break;
    case GuardAction::LastResort:
        // A guard that was stopped finds the lease over, but runner or fencer have been at work.
        if (!m_page->isFenced(*m_rules.token()) && !m_page->isStopped(*m_rules.token())) {
            m_lastResort.take("", *m_rules.token());
            if (!m_isWaitingForFencer)
                m_plans.noteMissedDeadline(*m_rules.token(),
                    m_rules.isActing() ? m_fence.obstacle() : firstStopCommand(m_plan));
        }
        if (!m_rules.isActing())
            break;
        [[fallthrough]];
    case GuardAction::FenceAgain:
        if (m_fence.state() != FenceRun::State::Running && m_fenceAgainAt == kNever)
            m_fenceAgainAt = now
                + std::min(
                    kFenceAgainMin * (1U << std::min(m_attempts, 5U)), Duration(kFenceAgainMax));
        break;
    case GuardAction::RestartChild:
        addFormerIncarnation(m_incarnation);
        m_page->drop();
        m_plans.remove();
        m_watchdog.release();
        if (m_asked != 0) {
            m_endWith = m_lastCode;
            m_isOver = true;
        } else {
            scheduleRestart();
        }
        break;
    }
}

/// One of them at a time: the fencer, once it has begun, goes on for as long as it gets on.
bool GuardLoop::takeFence(Instant now)
{
    if (m_page->takeFence(FenceWorker::Guard))
        return true;
    const bool isGettingOn = m_fencer->pipe() >= 0
        && now - m_page->fencerLastLook() <= patienceFor(m_page->fence(), m_page->takeOvers());
    if (isGettingOn)
        return false;
    m_page->takeFenceOver(FenceWorker::Guard);
    return true;
}

void GuardLoop::beginFence(Instant now)
{
    if (!takeFence(now)) {
        if (!std::exchange(m_isWaitingForFencer, true))
            logLine(LogLevel::Info, "the fencer is already stopping everything -> wait for it");
        m_fenceAgainAt = now + kFencerLook;
        return;
    }
    m_isWaitingForFencer = false;
    ++m_attempts;
    m_fenceAgainAt = kNever;
    // The search for the mark inspects every process of the host. It is needed only for a process
    // that is not below this one: one that lost its parent while this process started a fencer, or
    // one that a start command has handed to another daemon. Such a driver has a stop command.
    const bool needsSearch = m_mayHaveLostOrphans
        || std::ranges::any_of(m_plan.steps(),
            [this](const FencePlan::Step &step) { return isStopCommand(m_plan, step); });
    const Orphans orphans{
        .start = m_child.startTicks(), .mark = {m_mark.data(), needsSearch ? m_mark.size() : 0}};
    // After the fencer, or a runner that has finished late, only what fell to this process is left.
    const bool isToDo = m_rules.isActive() && !m_page->isFenced(*m_rules.token())
        && !(m_rules.isLastResortTaken() && m_page->isStopped(*m_rules.token()));
    m_fence.setTurnMax(turnMaxFor(m_page->fence()));
    m_fence.begin(isToDo ? m_plan : m_emptyPlan, orphans,
        m_rules.isActive() ? m_rules.deadline() : kNever, now,
        m_attempts == 1 ? FenceRun::Attempt::First : FenceRun::Attempt::Retry);
}

void GuardLoop::advanceFence(bool isChildless)
{
    const Instant now = clusterNow();
    if (now >= m_fenceAgainAt)
        beginFence(now);
    if (m_fence.state() == FenceRun::State::Idle)
        return;
    const OrdinaryScheduling ordinary;
    const FenceRun::State state = m_fence.advance(isChildless, now);
    if (state == FenceRun::State::Idle || state == FenceRun::State::Running)
        return;
    const bool isStopped = state == FenceRun::State::Stopped;
    m_fence.clear();
    m_page->leaveFence(FenceWorker::Guard);
    if (m_endWith) {
        m_isOver = true;
        return;
    }
    if (m_rules.isActive() && isStopped) {
        logLine(LogLevel::Info,
            "fence plan of term %llu carried out at attempt %u: everything has stopped -> restart "
            "the runner",
            number(*m_rules.token()), m_attempts);
    }
    // A plan that fails for ever is said ever more rarely.
    if (!isStopped && (m_attempts & (m_attempts - 1)) == 0) {
        logLine(LogLevel::Warning, "fence attempt %u failed at %.*s -> retrying", m_attempts,
            static_cast<int>(m_fence.culprit().size()), m_fence.culprit().data());
        noteFailure(m_plans, "guard", m_fence);
    }
    perform(m_rules.step(FenceEnded{isStopped}, now), nullptr);
}

/// The runner no longer feeds the unit's watchdog. If systemd killed the guard for that, the stop
/// commands would have to begin again (G18). See sd_notify(3).
void GuardLoop::feedServiceManager(Instant now)
{
    const char *variable = std::getenv("NOTIFY_SOCKET");
    const std::string_view path = variable != nullptr ? variable : "";
    sockaddr_un address{AF_UNIX, {}};
    if (path.empty() || path.size() > sizeof address.sun_path || now < m_serviceManagerDueAt)
        return;
    m_serviceManagerDueAt = now + 1s;
    path.copy(address.sun_path, path.size());
    if (path.front() == '@')
        address.sun_path[0] = '\0';
    constexpr std::string_view kMessage = "WATCHDOG=1";
    const Descriptor manager(socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
    sendto(manager.get(), kMessage.data(), kMessage.size(), MSG_NOSIGNAL,
        reinterpret_cast<const sockaddr *>(&address),
        static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + path.size()));
}

void GuardLoop::scheduleRestart()
{
    const Instant now = clusterNow();
    if (now - m_child.since() >= m_options.wellAfter)
        m_restartDelay = m_options.restartDelayMin;
    m_restartAt = now + m_restartDelay;
    m_plans.noteTrouble("clustd ended (%s); its guard (pid %lld) starts it again in %lld ms",
        m_lastEnd.data(), number(getpid()), milliseconds(m_restartDelay));
    m_restartDelay = std::min(m_restartDelay * 2, m_options.restartDelayMax);
}

} // namespace clustd::guard
