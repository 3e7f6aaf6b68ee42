#include "drivers/exec/promotable_driver.h"

#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

// Exit codes from the section "Return codes" of the OCF resource agent API 1.1.
constexpr int kRunning = 0;
constexpr int kNotRunning = 7;
constexpr int kRunningPromoted = 8;

} // namespace

PromotableDriver::PromotableDriver(DriverConfig config, ProcessScope scope, QObject *parent)
    : ExecDriver(std::move(config), std::move(scope), parent)
    , m_possibleLevels(unknownLevels())
{
    connect(this, &Driver::inDoubt, this, [this] { m_possibleLevels.least = Level::Stopped; });
    connect(this, &Driver::ended, this, [this] {
        m_possibleLevels = {Level::Stopped, Level::Stopped};
    });
}

Levels PromotableDriver::unknownLevels() const
{
    return {Level::Stopped, isPromotable() ? Level::Promoted : Level::Started};
}

// ---- actions

void PromotableDriver::start(const Activation &activation, Done done)
{
    if (!isPromotable())
        // Assume that the service may be stopped, so that the `start` command always runs. Only its
        // success shows that the service is running.
        m_possibleLevels.least = Level::Stopped;
    const bool isMaster = isPromotable() && activation.isOfMaster();
    begin({{.goal = isMaster ? RoleGoal::Promoted : RoleGoal::Started,
               .canQueryLevel = saysLevel()},
        activation, {config().timeouts.start, kTerminateGrace, kKillWithin}, std::move(done), {}});
}

void PromotableDriver::stop(const Activation &activation, Done done)
{
    const bool keepsRunning = isPromotable() && activation.isOfMaster() && activation.isRoleEnding;
    begin({{.goal = keepsRunning ? RoleGoal::Demoted : RoleGoal::Stopped,
               .canQueryLevel = saysLevel()},
        activation, {config().timeouts.stop, kTerminateGrace, kKillWithin}, std::move(done), {}});
}

void PromotableDriver::fence(
    const Activation &activation, Duration within, Duration killWithin, Done done)
{
    const bool keepsRunning = isPromotable() && activation.isOfMaster() && activation.isRoleEnding;
    begin({{.goal = keepsRunning ? RoleGoal::Demoted : RoleGoal::Stopped, .isForced = true},
        activation, {within, Duration::zero(), killWithin}, std::move(done), {}});
}

void PromotableDriver::sweep(Duration killWithin, Done done)
{
    m_possibleLevels.least = Level::Stopped;
    ExecDriver::sweep(killWithin, std::move(done));
}

void PromotableDriver::killNow()
{
    m_possibleLevels.least = Level::Stopped;
    ExecDriver::killNow();
}

void PromotableDriver::cutShort()
{
    m_isAborted = true;
    ExecDriver::cutShort();
}

// ---- the steps of an action

void PromotableDriver::begin(Action action)
{
    m_action = std::move(action);
    m_isAborted = false;
    m_isActionWaiting = m_isCheckOrDemotionRunning;
    if (m_isActionWaiting)
        ExecDriver::cutShort();
    else
        runNextStep();
}

void PromotableDriver::runNextStep()
{
    if (m_isAborted)
        return end(Outcome::failed(u"was cut short"_s));
    const RoleStep step = nextStep(m_action.transition, m_possibleLevels);
    if (step == RoleStep::GiveUp)
        return end(m_action.failure);
    const bool isStarting = m_action.transition.goal == RoleGoal::Promoted
        || m_action.transition.goal == RoleGoal::Started;
    if (isStarting && step != RoleStep::QueryLevel)
        m_isStarted = true;
    if (step == RoleStep::Done) {
        // Report success through the event loop. If no command had to run, a direct call would
        // invoke the callback before start(), stop() or fence() has returned.
        QMetaObject::invokeMethod(
            this, [this] { end(Outcome::ok()); }, Qt::QueuedConnection);
        return;
    }
    m_possibleLevels = possibleLevelsDuringStep(step, m_possibleLevels);
    runStep(step);
}

void PromotableDriver::runStep(RoleStep step)
{
    const Done then = [this, step](const Outcome &outcome) { onStepEnded(step, outcome); };
    const Activation &activation = m_action.activation;
    CommandLimits &limits = m_action.limits;
    switch (step) {
    case RoleStep::QueryLevel:
        ExecDriver::check(activation, then);
        return;
    case RoleStep::Start:
        ExecDriver::start(activation, then);
        return;
    case RoleStep::Promote:
        runCommand(roleCommand(u"promote"_s), "promote", activation, limits, then);
        return;
    case RoleStep::Demote:
        if (m_action.transition.isForced)
            limits.within /= 2; // Keep half of the time for a stop, in case demotion fails.
        runCommand(roleCommand(u"demote"_s), "demote", activation, limits, then);
        return;
    case RoleStep::Stop:
        m_isStarted = false;
        if (m_action.transition.isForced)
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
    if (step == RoleStep::QueryLevel) {
        transition.canQueryLevel = false;
        updateLevels(checkCode());
    } else if (outcome.isOk) {
        m_possibleLevels = possibleLevelsAfterStep(step, m_possibleLevels);
        transition.hasStopped = step == RoleStep::Stop;
    } else if (step == RoleStep::Demote) {
        transition.hasDemoteFailed = true;
        m_action.failure = outcome;
    } else {
        return end(outcome);
    }
    runNextStep();
}

void PromotableDriver::end(const Outcome &outcome)
{
    if (const Done done = std::exchange(m_action.done, {}))
        done(outcome);
}

// ---- commands outside an action

void PromotableDriver::check(const Activation &activation, Done done)
{
    m_isCheckOrDemotionRunning = true;
    ExecDriver::check(activation,
        [this, isOfMaster = activation.isOfMaster(), done = std::move(done)](
            const Outcome &outcome) {
            m_isCheckOrDemotionRunning = false;
            const int code = checkCode();
            if (saysLevel())
                updateLevels(code);
            if (saysLevel() && code == (isOfMaster ? kRunningPromoted : kRunning))
                done(Outcome::ok());
            else if (saysLevel() && outcome.isOk)
                done(Outcome::failed(u"check exited with code 0 (running, not promoted)"_s));
            else
                done(outcome);
            startWaitingAction();
        });
}

void PromotableDriver::demoteOutsideAction(const Activation &activation, const Done &done)
{
    m_isCheckOrDemotionRunning = true;
    m_possibleLevels = possibleLevelsDuringStep(RoleStep::Demote, m_possibleLevels);
    runCommand(roleCommand(u"demote"_s), "demote", activation,
        {config().timeouts.start, kTerminateGrace, kKillWithin},
        [this, done](const Outcome &outcome) {
            if (outcome.isOk)
                m_possibleLevels = possibleLevelsAfterStep(RoleStep::Demote, m_possibleLevels);
            m_isCheckOrDemotionRunning = false;
            done(outcome);
            startWaitingAction();
        });
}

/// Begins the start, stop or fence that was waiting for a check or demotion to end, if there is
/// one.
void PromotableDriver::startWaitingAction()
{
    if (std::exchange(m_isActionWaiting, false))
        runNextStep();
}

void PromotableDriver::updateLevels(int monitorCode)
{
    if (monitorCode < 0)
        // The check was aborted or timed out, so it says nothing about the service's state.
        return;
    if (monitorCode == kRunning)
        m_possibleLevels = {Level::Started, Level::Started};
    else if (monitorCode == kRunningPromoted)
        m_possibleLevels = {Level::Promoted, Level::Promoted};
    else if (monitorCode == kNotRunning)
        m_possibleLevels = {Level::Stopped, Level::Stopped};
    else
        m_possibleLevels = unknownLevels();
}

Command PromotableDriver::roleCommand(const QString &action) const
{
    return action == u"promote" ? own().promote : own().demote;
}

} // namespace clustd::drivers
