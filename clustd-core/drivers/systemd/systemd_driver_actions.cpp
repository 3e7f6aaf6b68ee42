// Executes the actions that the rules decide on, and passes the replies back to the rules.

#include "drivers/contract/timer_limits.h"
#include "drivers/processes/command_environment.h"
#include "drivers/systemd/shutdown_order.h"
#include "drivers/systemd/systemd_driver.h"
#include "util/clock.h"

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using unit_rules::Goal;
using unit_rules::Ticket;

void SystemdDriver::advance(Reports reports)
{
    // The receiver of a report may give the next command, or delete this driver.
    for (const QPointer<SystemdDriver> alive(this); alive;) {
        const unit_rules::Facts present = facts();
        const Instant now = clusterNow();
        const unit_rules::Decision decision = decide(m_rules.state(), present, now);
        if (decision.action == unit_rules::Action::Wait)
            return m_wake.start(timerSpan(decision.wakeAt - now));
        if (reports == Reports::Deferred && isReport(decision.action))
            return m_wake.start(0);
        execute(m_rules.recordAction(decision, present, now));
    }
}

void SystemdDriver::execute(Ticket ticket)
{
    using unit_rules::Action;
    switch (ticket.action) {
    case Action::Wait:
    case Action::BeginWrongStartStop:
        return;
    case Action::Query:
        return m_control.query(
            m_rules.needsJobType(), [this, ticket](const auto &units, const auto &snapshot) {
                handleSnapshot(ticket, units, snapshot);
            });
    case Action::Examine:
        return examine(ticket);
    case Action::AnnouncePlan:
        Q_EMIT runningChanged();
        return;
    case Action::StartUnit:
        return startUnit(ticket);
    case Action::RunCheck:
        return check(m_activation,
            [this, ticket](const Outcome &outcome) { handleOutcome(ticket, outcome); });
    case Action::StopUnits:
        return m_control.stop([this, ticket](RequestStatus status, const QString &why) {
            handleReply(ticket, status, Outcome::failed(u"stop: "_s + why));
        });
    case Action::StopByCommand:
        return stopByCommand(ticket);
    case Action::UnblockShutdown:
        return unblockStopAtShutdown(m_bus, m_control.units().units);
    case Action::TerminateLeftovers:
        Q_EMIT output(own().unit + u" left processes behind -> SIGTERM"_s);
        return m_control.terminateProcesses();
    case Action::Kill:
        if (m_control.units().endsBy != EndsBy::ItsStop)
            Q_EMIT output(u"%1 has not stopped yet -> SIGKILL"_s.arg(own().unit));
        if (m_control.sparesCleanUp())
            m_rules.recordChange();
        return killNow();
    case Action::KillAgain:
        return m_control.killProcesses(m_frozen ? unit_rules::KillScope::Nothing : killScope());
    case Action::ReportStarted:
        return m_action.answer(Outcome::ok());
    case Action::ReportStartFailed:
        return reportFailedStart();
    case Action::ReportAutomaticRestart:
        Q_EMIT output(describeAutomaticRestart());
        return;
    case Action::ReportManualRestart:
        Q_EMIT output(own().unit + u" was restarted by somebody else"_s);
        return;
    case Action::ReportEnded:
        return reportEnd();
    case Action::ReportRevived:
        Q_EMIT revived();
        return;
    case Action::ReportStopped:
        // A wrong start is killed so early that the unit may well have failed by itself.
        m_control.resetKilledUnits(m_rules.state().requests[Action::Kill].isSent()
            && m_rules.state().wanted.cause != unit_rules::StopCause::WrongStart);
        return reportStop(Outcome::ok());
    case Action::ReportStopFailed:
        return reportStop(describeFailure());
    }
}

void SystemdDriver::handleReply(Ticket ticket, RequestStatus status, const Outcome &outcome)
{
    if (!m_rules.isCurrent(ticket))
        return;
    if (status == RequestStatus::Failed)
        m_refusal = outcome;
    m_rules.recordReply(ticket, status, clusterNow());
    advance();
}

void SystemdDriver::handleOutcome(Ticket ticket, const Outcome &outcome)
{
    handleReply(ticket, outcome.isOk ? RequestStatus::Succeeded : RequestStatus::Failed, outcome);
}

void SystemdDriver::handleSnapshot(
    Ticket ticket, const QList<UnitState> &units, const unit_rules::Snapshot &snapshot)
{
    if (units.isEmpty() || !m_rules.isCurrent(ticket))
        return handleReply(ticket, RequestStatus::Lost);
    const Goal goal = m_rules.goal();
    const QStringList names = m_control.units().units;
    const bool haveUnitsChanged = m_control.learn(units, own().isCleanUpDispensable);
    // G15: a killed unit may end only after its stop was reported.
    if (goal == Goal::KeepDown && m_rules.state().requests[unit_rules::Action::Kill].isSent())
        m_control.resetKilledUnits(false);
    const bool haveClientsChanged = goal != Goal::Stop && m_control.updateMountClients();
    if (m_control.units().units != names) {
        m_rules.recordUnitsReplaced(clusterNow());
    } else {
        m_rules.recordSnapshot(ticket, snapshot, clusterNow());
        if (goal == Goal::Start || goal == Goal::KeepUp) {
            m_timerWatch.updateAlarms(units);
            updateDependencies();
        }
    }
    m_dockerWatch.update(config().runOn == RunOn::Master ? units : QList<UnitState>());
    const bool mustBeDown
        = config().runOn == RunOn::Master && goal == Goal::KeepDown && !isAwaited();
    m_dependentWatch.update(mustBeDown ? units : QList<UnitState>(), isPaused());
    if (haveUnitsChanged || haveClientsChanged)
        Q_EMIT runningChanged();
    advance();
}

void SystemdDriver::examine(Ticket ticket)
{
    examineUnits(m_bus, {own().unit, own().isOfUser, config().runOn}, unit_rules::kReplyTimeout,
        [this, ticket](const UnitsExamined &examined) {
            if (m_rules.isCurrent(ticket) && m_rules.goal() == Goal::Start)
                handleOutcome(ticket, handleExamination(examined));
        });
}

Outcome SystemdDriver::handleExamination(const UnitsExamined &examined)
{
    if (examined.units.isEmpty())
        return Outcome::failed(u"systemd does not respond"_s);
    if (examined.fault)
        return Outcome::failed(
            u"%1; remedy: %2"_s.arg(examined.fault->what, examined.fault->remedy));
    m_control.learnAnew(examined.units, own().isCleanUpDispensable);
    m_wasFoundRunning = !m_control.last().isDown();
    if (config().runOn == RunOn::Master)
        m_timerWatch.expectStart(m_activation, m_control.last());
    return Outcome::ok();
}

void SystemdDriver::startUnit(Ticket ticket)
{
    const UnitsToStop &units = m_control.units();
    if (!own().isOfUser)
        findShutdownOrder(
            m_bus, units.orderingSlice, units.units, [this, ticket](const QStringList &command) {
                if (m_rules.isCurrent(ticket))
                    run(command, "start", unit_rules::kReplyTimeout, [](const Outcome &) {});
            });
    m_jobResult.clear();
    m_refusal = Outcome::failed(u"the check has not finished"_s);
    m_control.start(
        config().runOn, startWithin(), [this, ticket](RequestStatus status, const QString &why) {
            handleReply(ticket, status, Outcome::failed(why));
        });
}

/// systemctl of root talks to systemd itself, so it works while the message bus does not.
void SystemdDriver::stopByCommand(Ticket ticket)
{
    const Duration timeout = config().timeouts.stop + m_rules.state().wanted.limits.killWithin;
    m_command = run(stopCommand(m_control.units()).argv, "stop", timeout,
        [this, ticket](const Outcome &outcome) {
            handleOutcome(ticket,
                {outcome.isOk, u"%1, and %2"_s.arg(m_bus.trouble(), outcome.why), outcome.output});
        });
}

ChildSpec SystemdDriver::spec(const QStringList &argv, const char *action, Duration within) const
{
    ChildSpec result = commandSpec(*this, action, m_activation, within);
    result.argv = argv;
    return result;
}

CommandRun *SystemdDriver::run(
    const QStringList &argv, const char *action, Duration within, const Done &then)
{
    auto *command = new CommandRun(this);
    command->start(spec(argv, action, within), QString::fromLatin1(action),
        {within, Duration::zero(), kKillWithin}, [command, then](const Outcome &outcome) {
            command->deleteLater();
            then(outcome);
        });
    return command;
}

} // namespace clustd::drivers
