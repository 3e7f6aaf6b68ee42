#include "drivers/systemd/rules/unit_rules.h"

#include "drivers/systemd/rules/mutation.h"

#include <algorithm>
#include <utility>

namespace clustd::drivers::unit_rules {

void UnitRules::start(Instant now)
{
    want({Goal::Start, now});
}

void UnitRules::stop(StopLimits limits, Instant now)
{
    want({Goal::Stop, now, StopCause::Command, limits});
}

bool UnitRules::beginFence(StopLimits limits, const Facts &facts, Instant now)
{
    if (goal() != Goal::KeepUp || facts.endsBy != EndsBy::Kill)
        return false;
    want({Goal::Stop, now, StopCause::EarlyFence, limits});
    return true;
}

void UnitRules::fence(StopLimits limits, const Facts &facts, Instant now)
{
    Wanted &wanted = m_state.wanted;
    const bool isStillDown
        = goal() == Goal::KeepDown && areUnitsDown(m_state.observed) && !facts.hasProcesses;
    if (wanted.cause != StopCause::EarlyFence || (goal() != Goal::Stop && !isStillDown))
        return stop(limits, now);
    // The fence takes over the early stop, so that it needs no further answer from systemd.
    wanted.goal = Goal::Stop;
    wanted.cause = StopCause::Command;
}

void UnitRules::cutShort(Instant now)
{
    want({Goal::None, now});
}

bool UnitRules::keepRunningAfterFailedStart()
{
    if (m_state.failure != Failure::CheckLate)
        return false;
    recordUp();
    // The unit may have ended since the failure.
    dropSnapshots();
    recordChange();
    return true;
}

Ticket UnitRules::recordAction(const Decision &decision, const Facts &facts, Instant now)
{
    const Action action = decision.action;
    Wanted &wanted = m_state.wanted;
    if (decision.failure != Failure::None)
        m_state.failure = decision.failure;
    if (action == Action::ReportAutomaticRestart || decision.failure == Failure::RestartLoop)
        recordRestart(facts.restarts.within, now);

    if (action == Action::Query) {
        m_state.observed.isOutdated = false;
    } else if (action == Action::BeginWrongStartStop) {
        want({Goal::Stop, now, StopCause::WrongStart, facts.ordinaryStop});
    } else if (action == Action::ReportStartFailed) {
        wanted.goal = Goal::None;
    } else if (action == Action::ReportEnded) {
        wanted.goal = Goal::AwaitRevival;
        dropSnapshots();
    } else if (action == Action::ReportStopped) {
        wanted.goal = Goal::KeepDown;
    } else if (action == Action::ReportStopFailed) {
        // Nobody else repeats the stop of a wrong start. The next snapshot does.
        wanted.goal = wanted.cause == StopCause::WrongStart ? Goal::KeepDown : Goal::None;
        dropSnapshots();
    } else if (isReport(action)) {
        recordUp();
    }
    return {action, m_state.requests.add(action, now)};
}

bool UnitRules::isCurrent(Ticket ticket) const
{
    const auto request = m_state.requests[ticket.action];
    return (request.id == ticket.id && !request.isLost()) || mutated(Mutation::OutdatedReplyCounts);
}

void UnitRules::recordReply(Ticket ticket, RequestStatus status, Instant now)
{
    if (!isCurrent(ticket) || m_state.requests[ticket.action].hasFailed())
        return;
    m_state.requests.setStatus(ticket.action, status, now);
    if (ticket.action == Action::StartUnit || ticket.action == Action::StopUnits)
        recordChange();
    // systemctl succeeds only when the units are down. If the bus is back, a query says more.
    if (ticket.action == Action::StopByCommand && status == RequestStatus::Succeeded
        && m_state.requests[Action::StopUnits].id < ticket.id)
        m_state.observed.latest = Snapshot{{UnitView()}, 0, false, ticket.id, now};
}

void UnitRules::recordSnapshot(Ticket ticket, Snapshot snapshot, Instant now)
{
    if (!isCurrent(ticket))
        return;
    m_state.requests.setStatus(Action::Query, RequestStatus::Succeeded, now);
    snapshot.query = ticket.id;
    snapshot.receivedAt = now;
    Observed &observed = m_state.observed;
    // A restart by hand resets systemd's counter.
    observed.reportedRestarts = std::min(observed.reportedRestarts, snapshot.restarts);
    if (goal() == Goal::KeepUp && !snapshot.isUp() && !observed.interruptedAt)
        observed.interruptedAt = now;
    if (goal() == Goal::Start && snapshot.isUp() && !m_state.requests[Action::RunCheck].isSent())
        observed.isWorking = true;
    observed.previous = std::exchange(observed.latest, std::move(snapshot));
}

void UnitRules::recordPlanHeld(Instant now)
{
    m_state.requests.setStatus(Action::AnnouncePlan, RequestStatus::Succeeded, now);
}

void UnitRules::recordConnectionChange(Instant now)
{
    for (const Action call : {Action::Query, Action::Examine, Action::StartUnit}) {
        if (m_state.requests[call].isPending() && !mutated(Mutation::LostRequestAwaited))
            m_state.requests.setStatus(call, RequestStatus::Lost, now);
    }
    m_state.requests.setStatus(Action::StopUnits, RequestStatus::Lost, now);
    recordChange();
}

void UnitRules::recordUnitsReplaced(Instant now)
{
    dropSnapshots();
    m_state.requests.forget(Action::Query);
    m_state.requests.setStatus(Action::StopUnits, RequestStatus::Lost, now);
    recordChange();
}

void UnitRules::want(const Wanted &wanted)
{
    m_state.wanted = wanted;
    m_state.failure = Failure::None;
    m_state.requests.clear();
    if (!mutated(Mutation::SnapshotOutlivesCommand))
        dropSnapshots();
}

void UnitRules::dropSnapshots()
{
    m_state.observed.latest.reset();
    m_state.observed.previous.reset();
}

void UnitRules::recordRestart(Duration window, Instant now)
{
    std::erase_if(m_state.observed.restartedAt, [&](Instant at) { return now - at >= window; });
    m_state.observed.restartedAt.push_back(now);
}

/// The unit's present run is the one to supervise.
void UnitRules::recordUp()
{
    Observed &observed = m_state.observed;
    m_state.wanted.goal = Goal::KeepUp;
    observed.interruptedAt.reset();
    if (observed.latest)
        observed.reportedRestarts = observed.latest->restarts;
}

} // namespace clustd::drivers::unit_rules
