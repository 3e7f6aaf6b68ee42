#include "guard/fencer_rules.h"

#include "util/kill_margin.h"

#include <algorithm>

namespace clustd::guard {

Instant FencerRules::dueAt(const GuardView &view)
{
    const bool mayWait = view.isSuspendable && view.isGuardAlive && view.isRunnerAlive;
    return view.deadline - (mayWait ? killMargin(view.fence) : view.fence / 4);
}

bool FencerRules::isGuardAtWork(const GuardView &view, Instant now)
{
    Duration most = view.fence / 4;
    if (view.isGuardFencing)
        most = patienceFor(view.isGuardRunnable ? view.fence : most, view.takeOvers);
    return view.isGuardAlive && now - view.lastLook <= most;
}

FencerAction FencerRules::look(const GuardView &view, Instant now)
{
    const bool mayRun = view.active && view.active != m_fenced;
    if (!view.isGuardAlive) {
        const bool isHanging
            = view.isRunnerAlive && now - view.guardGoneSince >= (mayRun ? view.fence : kPatience);
        if (!mayRun && !isHanging)
            return view.isRunnerAlive ? FencerAction::Wait : FencerAction::End;
        if (!view.isRunnerAlive || isHanging)
            return FencerAction::Fence;
    }
    return mayRun && now >= dueAt(view) && !isGuardAtWork(view, now) ? FencerAction::Fence
                                                                     : FencerAction::Wait;
}

Instant FencerRules::nextLook(const GuardView &view, Instant now) const
{
    using namespace std::chrono_literals;
    // The end of a process that is not its child is found by looking.
    if (!view.isGuardAlive)
        return now + (view.active ? 2ms : 20ms);
    if (!view.active || view.active == m_fenced)
        return kNever;
    // Until then, the service may cease to be suspendable.
    if (const Instant first = view.deadline - view.fence / 4; now < first)
        return first;
    const Instant due = dueAt(view);
    // Past it the guard is at work, or this would not be asked: it is given until it rests.
    return now < due ? due : std::max(now + view.fence / 16, view.lastLook + view.fence / 4);
}

} // namespace clustd::guard
