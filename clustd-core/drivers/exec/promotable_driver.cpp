#include "drivers/exec/promotable_driver.h"

#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

// Exit codes from the section "Return codes" of the OCF resource agent API 1.1.
constexpr int kOcfRunning = 0;
constexpr int kOcfNotRunning = 7;
constexpr int kOcfRunningPromoted = 8;

constexpr std::chrono::milliseconds kKilledCheckWait{5};

} // namespace

PromotableDriver::PromotableDriver(DriverConfig config, ProcessScope scope, QObject *parent)
    : ExecDriver(std::move(config), std::move(scope), parent)
    , m_currentStateBounds(fullStateRange())
{
    connect(this, &Driver::inDoubt, this,
        [this] { m_currentStateBounds.lowest = PromotionState::Stopped; });
    connect(this, &Driver::ended, this, [this] {
        m_currentStateBounds = {PromotionState::Stopped, PromotionState::Stopped};
    });
}

PossibleServiceStates PromotableDriver::fullStateRange() const
{
    return {PromotionState::Stopped,
        isPromotable() ? PromotionState::Promoted : PromotionState::Started};
}

// ---- starting, stopping and fencing

void PromotableDriver::start(const Activation &activation, Done done)
{
    if (!isPromotable())
        // Force the `start` command to run, by recording that the service may be stopped. This
        // service is never promoted, so only a successful `start` confirms that it runs.
        m_currentStateBounds.lowest = PromotionState::Stopped;
    const bool isMaster = isPromotable() && activation.isOfMaster();
    beginRoleTransition({{.goal = isMaster ? PromotionGoal::Promoted : PromotionGoal::Started,
                             .canQueryState = saysLevel()},
        activation, {config().timeouts.start, kTerminateGrace, kKillWithin}, std::move(done), {}});
}

void PromotableDriver::stop(const Activation &activation, Done done)
{
    const bool keepsRunning = isPromotable() && activation.isOfMaster() && activation.isRoleEnding;
    beginRoleTransition({{.goal = keepsRunning ? PromotionGoal::Demoted : PromotionGoal::Stopped,
                             .canQueryState = saysLevel()},
        activation, {config().timeouts.stop, kTerminateGrace, kKillWithin}, std::move(done), {}});
}

void PromotableDriver::fence(
    const Activation &activation, Duration within, Duration killWithin, Done done)
{
    const bool keepsRunning = isPromotable() && activation.isOfMaster() && activation.isRoleEnding;
    beginRoleTransition({{.goal = keepsRunning ? PromotionGoal::Demoted : PromotionGoal::Stopped,
                             .isPartOfFencing = true},
        activation, {within, Duration::zero(), killWithin}, std::move(done), {}});
}

void PromotableDriver::sweep(Duration killWithin, Done done)
{
    m_currentStateBounds.lowest = PromotionState::Stopped;
    ExecDriver::sweep(killWithin, std::move(done));
}

void PromotableDriver::killNow()
{
    m_currentStateBounds.lowest = PromotionState::Stopped;
    ExecDriver::killNow();
}

void PromotableDriver::cutShort()
{
    m_isActionAborted = true;
    ExecDriver::cutShort();
}

// ---- the steps of a start, stop or fence

void PromotableDriver::beginRoleTransition(RoleTransitionRequest action)
{
    m_action = std::move(action);
    m_isActionAborted = false;
    m_isActionQueued = m_isCheckOrDemotionRunning;
    if (!m_isActionQueued)
        return runNextStep();
    ExecDriver::cutShort();
    // G11: a fence gives the killed check only a moment to end, because it may hang in the kernel.
    QTimer::singleShot(kKilledCheckWait, this, [this] {
        if (m_isCheckRunning && m_action.transition.isPartOfFencing)
            startQueuedAction();
    });
}

void PromotableDriver::runNextStep()
{
    if (m_isActionAborted)
        return finishRoleTransition(Outcome::failed(u"was interrupted"_s));
    const RoleStep step = nextRoleStep(m_action.transition, m_currentStateBounds);
    if (step == RoleStep::GiveUp)
        return finishRoleTransition(m_action.failedDemoteOutcome);
    const bool isStarting = m_action.transition.goal == PromotionGoal::Promoted
        || m_action.transition.goal == PromotionGoal::Started;
    if (isStarting && step != RoleStep::QueryServiceState)
        m_isStarted = true;
    if (step == RoleStep::Done) {
        // Report success through the event loop. If no command had to run, a direct call would
        // invoke the callback before start(), stop() or fence() has returned.
        QMetaObject::invokeMethod(
            this, [this] { finishRoleTransition(Outcome::ok()); }, Qt::QueuedConnection);
        return;
    }
    m_currentStateBounds = possibleStatesDuringStep(step, m_currentStateBounds);
    runStep(step);
}

void PromotableDriver::runStep(RoleStep step)
{
    const Done then = [this, step](const Outcome &outcome) { onStepEnded(step, outcome); };
    const Activation &activation = m_action.activation;
    CommandLimits &limits = m_action.limits;
    switch (step) {
    case RoleStep::QueryServiceState:
        ExecDriver::check(activation, then);
        return;
    case RoleStep::Start:
        ExecDriver::start(activation, then);
        return;
    case RoleStep::Promote:
        runCommand(roleCommand(u"promote"_s), "promote", activation, limits, then);
        return;
    case RoleStep::Demote:
        if (m_action.transition.isPartOfFencing)
            limits.within /= 2; // Keep half of the time for a stop, in case demotion fails.
        runCommand(roleCommand(u"demote"_s), "demote", activation, limits, then);
        return;
    case RoleStep::Stop:
        m_isStarted = false;
        if (m_action.transition.isPartOfFencing)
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
    if (step == RoleStep::QueryServiceState) {
        transition.canQueryState = false;
        updatePossibleStates(checkCode());
    } else if (outcome.isOk) {
        m_currentStateBounds = possibleStatesAfterStep(step, m_currentStateBounds);
        transition.hasStopSucceeded = step == RoleStep::Stop;
    } else if (step == RoleStep::Demote) {
        transition.hasDemoteFailed = true;
        m_action.failedDemoteOutcome = outcome;
    } else {
        return finishRoleTransition(outcome);
    }
    runNextStep();
}

void PromotableDriver::finishRoleTransition(const Outcome &outcome)
{
    if (const Done done = std::exchange(m_action.done, {}))
        done(outcome);
}

// ---- health checks, background demotion and helpers

void PromotableDriver::check(const Activation &activation, Done done)
{
    m_isCheckRunning = m_isCheckOrDemotionRunning = true;
    ExecDriver::check(activation,
        [this, isOfMaster = activation.isOfMaster(), done = std::move(done)](
            const Outcome &outcome) {
            m_isCheckRunning = m_isCheckOrDemotionRunning = false;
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
    m_currentStateBounds = possibleStatesDuringStep(RoleStep::Demote, m_currentStateBounds);
    runCommand(roleCommand(u"demote"_s), "demote", activation,
        {config().timeouts.start, kTerminateGrace, kKillWithin},
        [this, done](const Outcome &outcome) {
            if (outcome.isOk)
                m_currentStateBounds
                    = possibleStatesAfterStep(RoleStep::Demote, m_currentStateBounds);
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
        m_currentStateBounds = {PromotionState::Started, PromotionState::Started};
    else if (monitorCode == kOcfRunningPromoted)
        m_currentStateBounds = {PromotionState::Promoted, PromotionState::Promoted};
    else if (monitorCode == kOcfNotRunning)
        m_currentStateBounds = {PromotionState::Stopped, PromotionState::Stopped};
    else
        m_currentStateBounds = fullStateRange();
}

Command PromotableDriver::roleCommand(const QString &action) const
{
    return action == u"promote" ? own().promote : own().demote;
}

} // namespace clustd::drivers
