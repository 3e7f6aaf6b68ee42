#include "drivers/exec/promotable_driver.h"

#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

// Exit codes from the section "Return codes" of the OCF resource agent API 1.1.
constexpr int kOcfRunning = 0;
constexpr int kOcfNotRunning = 7;
constexpr int kOcfRunningPromoted = 8;

} // namespace

PromotableDriver::PromotableDriver(DriverConfig config, ProcessScope scope, QObject *parent)
    : ExecDriver(std::move(config), std::move(scope), parent)
    , m_possibleStates(unknownStateRange())
{
    connect(this, &Driver::inDoubt, this,
        [this] { m_possibleStates.lowest = PromotionState::Stopped; });
    connect(this, &Driver::ended, this, [this] {
        m_possibleStates = {PromotionState::Stopped, PromotionState::Stopped};
    });
}

PromotionStateRange PromotableDriver::unknownStateRange() const
{
    return {PromotionState::Stopped,
        isPromotable() ? PromotionState::Promoted : PromotionState::Started};
}

// ---- starting, stopping and fencing

void PromotableDriver::start(const Activation &activation, Done done)
{
    if (!isPromotable())
        // Assume that the service might not be running, which forces the `start` command to run.
        // Without a promotion step, only that command's success shows that the service has started.
        m_possibleStates.lowest = PromotionState::Stopped;
    const bool isMaster = isPromotable() && activation.isOfMaster();
    beginRoleAction({{.goal = isMaster ? RoleGoal::Promoted : RoleGoal::Started,
                         .canQueryState = saysLevel()},
        activation, {config().timeouts.start, kTerminateGrace, kKillWithin}, std::move(done), {}});
}

void PromotableDriver::stop(const Activation &activation, Done done)
{
    const bool keepsRunning = isPromotable() && activation.isOfMaster() && activation.isRoleEnding;
    beginRoleAction({{.goal = keepsRunning ? RoleGoal::Demoted : RoleGoal::Stopped,
                         .canQueryState = saysLevel()},
        activation, {config().timeouts.stop, kTerminateGrace, kKillWithin}, std::move(done), {}});
}

void PromotableDriver::fence(
    const Activation &activation, Duration within, Duration killWithin, Done done)
{
    const bool keepsRunning = isPromotable() && activation.isOfMaster() && activation.isRoleEnding;
    beginRoleAction(
        {{.goal = keepsRunning ? RoleGoal::Demoted : RoleGoal::Stopped, .isFencing = true},
            activation, {within, Duration::zero(), killWithin}, std::move(done), {}});
}

void PromotableDriver::sweep(Duration killWithin, Done done)
{
    m_possibleStates.lowest = PromotionState::Stopped;
    ExecDriver::sweep(killWithin, std::move(done));
}

void PromotableDriver::killNow()
{
    m_possibleStates.lowest = PromotionState::Stopped;
    ExecDriver::killNow();
}

void PromotableDriver::cutShort()
{
    m_isActionAborted = true;
    ExecDriver::cutShort();
}

// ---- the steps of a start, stop or fence

void PromotableDriver::beginRoleAction(Action action)
{
    m_action = std::move(action);
    m_isActionAborted = false;
    m_isActionQueued = m_isCheckOrDemotionRunning;
    if (m_isActionQueued)
        ExecDriver::cutShort();
    else
        runNextStep();
}

void PromotableDriver::runNextStep()
{
    if (m_isActionAborted)
        return finishRoleAction(Outcome::failed(u"was cut short"_s));
    const RoleStep step = nextRoleStep(m_action.transition, m_possibleStates);
    if (step == RoleStep::GiveUp)
        return finishRoleAction(m_action.demoteFailure);
    const bool isStarting = m_action.transition.goal == RoleGoal::Promoted
        || m_action.transition.goal == RoleGoal::Started;
    if (isStarting && step != RoleStep::QueryState)
        m_isStarted = true;
    if (step == RoleStep::Done) {
        // Report success through the event loop. If no command had to run, a direct call would
        // invoke the callback before start(), stop() or fence() has returned.
        QMetaObject::invokeMethod(
            this, [this] { finishRoleAction(Outcome::ok()); }, Qt::QueuedConnection);
        return;
    }
    m_possibleStates = possibleStatesDuringStep(step, m_possibleStates);
    runStep(step);
}

void PromotableDriver::runStep(RoleStep step)
{
    const Done then = [this, step](const Outcome &outcome) { onStepEnded(step, outcome); };
    const Activation &activation = m_action.activation;
    CommandLimits &limits = m_action.limits;
    switch (step) {
    case RoleStep::QueryState:
        ExecDriver::check(activation, then);
        return;
    case RoleStep::Start:
        ExecDriver::start(activation, then);
        return;
    case RoleStep::Promote:
        runCommand(roleCommand(u"promote"_s), "promote", activation, limits, then);
        return;
    case RoleStep::Demote:
        if (m_action.transition.isFencing)
            limits.within /= 2; // Keep half of the time for a stop, in case demotion fails.
        runCommand(roleCommand(u"demote"_s), "demote", activation, limits, then);
        return;
    case RoleStep::Stop:
        m_isStarted = false;
        if (m_action.transition.isFencing)
            ExecDriver::fence(activation, limits.within, limits.killWithin, then);
        else
            ExecDriver::stop(activation, then);
        return;
    case RoleStep::Done:
    case RoleStep::GiveUp:
        return;
    }
}

void PromotableDriver::onStepEnded(RoleStep step, const Outcome &outcome)
{
    RoleTransition &transition = m_action.transition;
    if (step == RoleStep::QueryState) {
        transition.canQueryState = false;
        updatePossibleStates(checkCode());
    } else if (outcome.isOk) {
        m_possibleStates = possibleStatesAfterStep(step, m_possibleStates);
        transition.hasStopSucceeded = step == RoleStep::Stop;
    } else if (step == RoleStep::Demote) {
        transition.hasDemoteFailed = true;
        m_action.demoteFailure = outcome;
    } else {
        return finishRoleAction(outcome);
    }
    runNextStep();
}

void PromotableDriver::finishRoleAction(const Outcome &outcome)
{
    if (const Done done = std::exchange(m_action.done, {}))
        done(outcome);
}

// ---- health checks, background demotion and helpers

void PromotableDriver::check(const Activation &activation, Done done)
{
    m_isCheckOrDemotionRunning = true;
    ExecDriver::check(activation,
        [this, isOfMaster = activation.isOfMaster(), done = std::move(done)](
            const Outcome &outcome) {
            m_isCheckOrDemotionRunning = false;
            const int code = checkCode();
            if (saysLevel())
                updatePossibleStates(code);
            if (saysLevel() && code == (isOfMaster ? kOcfRunningPromoted : kOcfRunning))
                done(Outcome::ok());
            else if (saysLevel() && outcome.isOk)
                done(Outcome::failed(u"check exited with code 0 (running, not promoted)"_s));
            else
                done(outcome);
            startQueuedAction();
        });
}

void PromotableDriver::demoteInBackground(const Activation &activation, const Done &done)
{
    m_isCheckOrDemotionRunning = true;
    m_possibleStates = possibleStatesDuringStep(RoleStep::Demote, m_possibleStates);
    runCommand(roleCommand(u"demote"_s), "demote", activation,
        {config().timeouts.start, kTerminateGrace, kKillWithin},
        [this, done](const Outcome &outcome) {
            if (outcome.isOk)
                m_possibleStates = possibleStatesAfterStep(RoleStep::Demote, m_possibleStates);
            m_isCheckOrDemotionRunning = false;
            done(outcome);
            startQueuedAction();
        });
}

/// Begins the start, stop or fence that was waiting for a check or demotion to end, if there is
/// one.
void PromotableDriver::startQueuedAction()
{
    if (std::exchange(m_isActionQueued, false))
        runNextStep();
}

void PromotableDriver::updatePossibleStates(int monitorCode)
{
    if (monitorCode < 0)
        // The check was aborted or timed out, so it says nothing about the service's state.
        return;
    if (monitorCode == kOcfRunning)
        m_possibleStates = {PromotionState::Started, PromotionState::Started};
    else if (monitorCode == kOcfRunningPromoted)
        m_possibleStates = {PromotionState::Promoted, PromotionState::Promoted};
    else if (monitorCode == kOcfNotRunning)
        m_possibleStates = {PromotionState::Stopped, PromotionState::Stopped};
    else
        m_possibleStates = unknownStateRange();
}

Command PromotableDriver::roleCommand(const QString &action) const
{
    return action == u"promote" ? own().promote : own().demote;
}

} // namespace clustd::drivers
