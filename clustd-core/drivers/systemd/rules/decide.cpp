#include "drivers/systemd/rules/decide.h"

#include "drivers/systemd/rules/mutation.h"

#include <algorithm>

namespace clustd::drivers::unit_rules {

using namespace std::chrono_literals;

namespace {

constexpr Duration kBusRestartTimeout = 3s;
constexpr Duration kBusWaitMax = 1s; ///< A stop then falls back to systemctl.
constexpr Duration kConfirmationTimeout = 1s;
constexpr Duration kSilenceTimeout = 2s;
constexpr Duration kIdlePollInterval = 10s;
constexpr Duration kFactsPollInterval = 1s;
constexpr Duration kBusyPollInterval = 200ms;
constexpr Duration kUrgentPollInterval = 5ms;
constexpr Duration kCheckRetryDelay = 50ms;
/// Units that depend on the driver's unit get this time to stop first.
constexpr Duration kUnblockDelay = 1s;
/// systemd gets this time to queue the stop job, which keeps Restart= from undoing the kill.
constexpr Duration kWrongStartKillDelay = 20ms;
constexpr Duration kUsualExitTime = 20ms;

bool isAtRest(const UnitView &unit)
{
    return unit.activity == Activity::Down
        && (unit.job == Job::None || mutated(Mutation::QueuedJobIgnored));
}

bool hasBeenStarted(const UnitView &unit)
{
    return unit.activity == Activity::Up || unit.activity == Activity::Activating
        || unit.activity == Activity::AwaitingRestart
        || (unit.activity == Activity::TestingCondition
            && mutated(Mutation::ConditionIsWrongStart));
}

bool isRunningStopCommand(const UnitView &unit)
{
    return unit.activity == Activity::RunningStopCommand;
}

bool needsAnotherStop(const UnitView &unit)
{
    // A unit that is up and has a job may be waiting for its turn to stop.
    if (unit.activity == Activity::Up)
        return unit.job == Job::None;
    return !isAtRest(unit) && !isRunningStopCommand(unit)
        && unit.activity != Activity::Deactivating;
}

/// One evaluation of decide(). Each goal has a list of rules, and the first that applies wins.
class Evaluation
{
public:
    Evaluation(const State &state, const Facts &facts, Instant now)
        : m_wanted(state.wanted)
        , m_observed(state.observed)
        , m_requests(state.requests)
        , m_facts(facts)
        , m_now(now)
        , m_isFenceAwaitingExit(isFenceAwaitingExit(state, facts.ordinaryStop.killWithin, now))
        , m_wakeAt(now + kFactsPollInterval)
    {
    }

    Decision result()
    {
        switch (m_wanted.goal) {
        case Goal::Start:
            if (!m_requests[Action::StartUnit].isSent())
                return prepareStart();
            return m_requests[Action::StartUnit].hasSucceeded() ? awaitStart() : requestStart();
        case Goal::KeepUp:
            return keepUp();
        case Goal::AwaitRevival:
            return isUp() ? Decision{Action::ReportRevived} : poll(kIdlePollInterval);
        case Goal::Stop:
            return stop();
        case Goal::KeepDown:
            return keepDown();
        case Goal::None:
            break;
        }
        return poll(kIdlePollInterval);
    }

private:
    Decision prepareStart()
    {
        if (m_observed.awaitsPackage)
            return {Action::ReportStartFailed, Failure::PackageChanging};
        const auto examination = m_requests[Action::Examine];
        if (examination.hasFailed())
            return {Action::ReportStartFailed, Failure::Refused};
        if (!examination.hasSucceeded()) {
            if (hasReached(m_wanted.since
                    + std::min(m_facts.startTimeout, kBusRestartTimeout + kReplyTimeout)))
                return {Action::ReportStartFailed, Failure::NoAnswer};
            return isToSend(Action::Examine) ? Decision{Action::Examine} : wait();
        }
        // G1: the guard knows first.
        const auto plan = m_requests[Action::AnnouncePlan];
        if (!plan.isSent() && !m_facts.isPlanCurrent)
            return {Action::AnnouncePlan};
        if (plan.isPending() && !mutated(Mutation::StartsBeforePlan))
            return hasReached(plan.sentAt + kReplyTimeout)
                ? Decision{Action::ReportStartFailed, Failure::PlanUnconfirmed}
                : wait();
        if (m_facts.isBusReady)
            return {Action::StartUnit};
        return hasReached(examination.repliedAt + kBusRestartTimeout + kReplyTimeout)
            ? Decision{Action::ReportStartFailed, Failure::NoAnswer}
            : wait();
    }

    Decision requestStart()
    {
        if (m_requests[Action::StartUnit].hasFailed())
            return {Action::ReportStartFailed, Failure::Refused};
        if (hasReached(activationDeadline()))
            return cancelStart(Failure::NoAnswer);
        return isToSend(Action::StartUnit) ? Decision{Action::StartUnit} : wait();
    }

    /// Only the unit's state counts. The job also succeeds if a condition has skipped the start.
    Decision awaitStart()
    {
        const auto check = m_requests[Action::RunCheck];
        const bool isRunning
            = isUp() || (mutated(Mutation::SkippedStartCounts) && areUnitsDown(m_observed));
        if (isRunning
            && (!m_facts.hasCheck || check.hasSucceeded() || mutated(Mutation::CheckIgnored)))
            return {Action::ReportStarted};
        if (showsEnd(m_observed.latest) || isEndConfirmed())
            return confirmEnd(Action::ReportStartFailed);
        if (!isRunning)
            return hasReached(activationDeadline()) ? cancelStart(Failure::StartLate)
                                                    : poll(kBusyPollInterval);
        if (!check.isSent())
            return {Action::RunCheck};
        if (hasReached(m_facts.isStartTimeGiven ? activationDeadline()
                                                : check.firstSentAt + m_facts.startTimeout))
            return {Action::ReportStartFailed, Failure::CheckLate};
        if (check.hasFailed() && hasReached(check.repliedAt + kCheckRetryDelay))
            return {Action::RunCheck};
        return poll(kBusyPollInterval);
    }

    /// The unit must not continue to start when nobody waits for it any more.
    [[nodiscard]] Decision cancelStart(Failure failure) const
    {
        if (isToSend(Action::StopUnits) && !mutated(Mutation::LateStartContinues))
            return {Action::StopUnits};
        return {Action::ReportStartFailed, failure};
    }

    Decision keepUp()
    {
        if (!m_observed.latest || mutated(Mutation::EndUnnoticed))
            return poll(kBusyPollInterval);
        if (showsEnd(m_observed.latest) || isEndConfirmed())
            return confirmEnd(Action::ReportEnded);
        if (!isUp())
            return hasReached(*m_observed.interruptedAt + m_facts.activationTimeout)
                ? Decision{Action::ReportEnded, Failure::RestartLate}
                : poll(kBusyPollInterval);
        // Restart= can be so quick that no snapshot shows the unit down.
        if (m_observed.latest->restarts > m_observed.reportedRestarts) {
            const auto recent = std::ranges::count_if(m_observed.restartedAt,
                [this](Instant at) { return m_now - at < m_facts.restarts.within; });
            return recent < m_facts.restarts.count
                ? Decision{Action::ReportAutomaticRestart}
                : Decision{Action::ReportEnded, Failure::RestartLoop};
        }
        if (m_observed.interruptedAt)
            return {Action::ReportManualRestart};
        // The processes of a triggered unit come and go.
        const bool needsProcesses
            = m_observed.latest->hadProcesses && m_observed.latest->units.size() == 1;
        if (needsProcesses && !m_facts.hasProcesses && isSystemdSilent())
            return {Action::ReportEnded, Failure::ProcessesGone};
        return poll(kIdlePollInterval);
    }

    /// Whether the unit is not up, and has no job that the driver would wait for.
    [[nodiscard]] bool showsEnd(const std::optional<Snapshot> &snapshot) const
    {
        if (!snapshot || snapshot->isUp())
            return false;
        const UnitView &unit = snapshot->units.front();
        if (m_wanted.goal == Goal::Start)
            return unit.job == Job::None || m_requests[Action::RunCheck].isSent();
        return unit.job != Job::Start || unit.activity == Activity::AwaitingRestart;
    }

    [[nodiscard]] bool isEndConfirmed() const { return showsEnd(m_observed.previous) && !isUp(); }

    /// Asks once more before the report, because Restart= may already have brought the unit back.
    Decision confirmEnd(Action report)
    {
        if (isEndConfirmed() || !m_facts.isBusReady || m_requests[Action::Query].isLost()
            || hasReached(m_observed.latest->receivedAt + kConfirmationTimeout))
            return {report, Failure::NotRunning};
        return m_requests[Action::Query].isPending() ? wait() : Decision{Action::Query};
    }

    Decision stop()
    {
        if (isToSend(Action::StopUnits))
            return {Action::StopUnits};
        const bool isDown = areUnitsDown(m_observed);
        if (const auto decision = isDown ? finishStop() : pursueStop())
            return *decision;
        const auto kill = m_requests[Action::Kill];
        if (!kill.isSent())
            return hasReached(m_wanted.since + killDelay()) && !mutated(Mutation::NeverKills)
                ? Decision{Action::Kill}
                : poll(kBusyPollInterval);
        // Each snapshot tells more about which processes are no clean-up.
        if (m_facts.hasProcesses && m_observed.latest
            && m_observed.latest->receivedAt
                > std::max(kill.sentAt, m_requests[Action::KillAgain].sentAt))
            return {Action::KillAgain};
        if (isOnlyMemoryLeft())
            return {Action::ReportStopped};
        if (m_facts.hasProcesses && m_wanted.limits.killWithin < m_facts.ordinaryStop.killWithin)
            m_wakeAt = std::min(m_wakeAt, m_now + kUrgentPollInterval);
        // The early kill of a wrong start does not shorten the time for the unit's clean-up.
        if (hasReached(std::max(kill.sentAt, m_wanted.since + m_wanted.limits.killAfter)
                + m_wanted.limits.killWithin))
            return {
                Action::ReportStopFailed, isDown ? Failure::LeftoversSurvived : Failure::StopLate};
        return poll(kBusyPollInterval);
    }

    /// G15: systemd waits for a killed process to return its memory, but a fence need not.
    [[nodiscard]] bool isOnlyMemoryLeft() const
    {
        const bool skipsCleanUp
            = !m_facts.hasEssentialCleanUp || mutated(Mutation::CleanUpNotAwaited);
        // Without a job, Restart= could still apply.
        const auto isEnding = [skipsCleanUp](const UnitView &unit) {
            return isAtRest(unit)
                || (skipsCleanUp && unit.activity == Activity::Deactivating
                    && unit.job == Job::Other);
        };
        return m_isFenceAwaitingExit && m_facts.endsBy == EndsBy::Kill
            && (m_facts.isOnlyReleasingMemory || mutated(Mutation::SurvivorDismissed))
            && m_requests[Action::StopUnits].hasSucceeded() && m_observed.latest
            && std::ranges::all_of(m_observed.latest->units, isEnding);
    }

    /// For systemd, the units have stopped. KillMode=process may have left processes behind.
    std::optional<Decision> finishStop()
    {
        if (m_facts.endsBy == EndsBy::ItsStop && !m_facts.isMount
            && isAnyUnit(&UnitView::hasFailedToStop) && !mutated(Mutation::FailedExecStopIgnored))
            return Decision{Action::ReportStopFailed, Failure::ExecStopFailed};
        if (!m_facts.hasProcesses || mutated(Mutation::LeftoversIgnored))
            return Decision{Action::ReportStopped};
        if (!m_requests[Action::TerminateLeftovers].isSent())
            return Decision{Action::TerminateLeftovers};
        m_wakeAt = std::min(m_wakeAt, m_now + kUrgentPollInterval);
        return std::nullopt;
    }

    std::optional<Decision> pursueStop()
    {
        if (!m_facts.isBusReady)
            return stopWithoutBus();
        const auto request = m_requests[Action::StopUnits];
        const bool isEffectSeen = m_observed.latest && m_observed.latest->query > request.id;
        if (isEffectSeen && request.hasFailed() && !m_requests[Action::Kill].isSent())
            return Decision{Action::ReportStopFailed, Failure::Refused};
        // systemd tries only once, but a mount stays busy until its killed users have ended, and
        // somebody may start a unit again. A fence kills other units, but must wait for an unmount.
        const bool isUrgent
            = m_facts.isMount && m_wanted.limits.killWithin < m_facts.ordinaryStop.killWithin;
        if (isEffectSeen && isAnyUnit(needsAnotherStop) && !mutated(Mutation::StopNotRepeated)
            && hasReached(request.sentAt + (isUrgent ? kUrgentPollInterval : kBusyPollInterval)))
            return Decision{Action::StopUnits};
        const auto unblock = m_requests[Action::UnblockShutdown];
        if (unblock.id < request.id
            && hasReached(std::max(request.firstSentAt, unblock.sentAt) + kUnblockDelay))
            return Decision{Action::UnblockShutdown};
        return std::nullopt;
    }

    std::optional<Decision> stopWithoutBus()
    {
        const auto command = m_requests[Action::StopByCommand];
        if (!command.isSent() && !mutated(Mutation::NoStopWithoutBus)
            && hasReached(m_wanted.since + std::min(killDelay() / 4, kBusWaitMax)))
            return Decision{Action::StopByCommand};
        // If the bus has worked during this stop, systemd is probably only in a daemon-reexec.
        if (command.hasFailed() && !m_requests[Action::StopUnits].isSent())
            return Decision{Action::ReportStopFailed, Failure::Refused};
        return std::nullopt;
    }

    [[nodiscard]] Duration killDelay() const
    {
        // A unit that was never seen up may be one that only its ExecStop= ends.
        const bool mayNeedStopCommand = m_facts.endsBy == EndsBy::Either
            && (!m_observed.latest || isAnyUnit(isRunningStopCommand));
        const bool isUrgent = m_wanted.cause == StopCause::WrongStart && m_facts.killsWrongStart
            && !mayNeedStopCommand && !mutated(Mutation::WrongStartGetsTime);
        return isUrgent ? kWrongStartKillDelay : m_wanted.limits.killAfter;
    }

    Decision keepDown()
    {
        if (isAnyUnit(hasBeenStarted) && (!m_facts.isPaused || mutated(Mutation::PauseIgnored))
            && !mutated(Mutation::WrongStartIgnored))
            return {Action::BeginWrongStartStop};
        return poll(kIdlePollInterval);
    }

    /// Queries systemd after each sign of a change, and regularly because signals can be lost.
    Decision poll(Duration interval)
    {
        const auto query = m_requests[Action::Query];
        if (!m_facts.isBusReady || query.isPending())
            return wait();
        const Instant dueAt = std::max(query.sentAt, m_wanted.since)
            + (query.isLost() ? std::min(interval, kFactsPollInterval) : interval);
        if (m_observed.isOutdated || (hasReached(dueAt) && !mutated(Mutation::NoPolling)))
            return {Action::Query};
        return wait();
    }

    bool isSystemdSilent()
    {
        const auto query = m_requests[Action::Query];
        return !m_facts.isBusReady
            || (query.isPending() && hasReached(query.sentAt + kSilenceTimeout));
    }

    /// Every rule reads the time through this function, so wait() knows when a result can change.
    bool hasReached(Instant time)
    {
        if (m_now < time)
            m_wakeAt = std::min(m_wakeAt, time);
        return m_now >= time;
    }

    [[nodiscard]] Decision wait() const { return {Action::Wait, Failure::None, m_wakeAt}; }
    [[nodiscard]] bool isUp() const { return m_observed.latest && m_observed.latest->isUp(); }
    [[nodiscard]] bool isToSend(Action request) const
    {
        return m_facts.isBusReady && m_requests[request].needsSending();
    }
    [[nodiscard]] Instant activationDeadline() const
    {
        return m_requests[Action::StartUnit].firstSentAt + m_facts.activationTimeout;
    }
    template <typename Predicate> [[nodiscard]] bool isAnyUnit(Predicate predicate) const
    {
        return m_observed.latest && std::ranges::any_of(m_observed.latest->units, predicate);
    }

    const Wanted &m_wanted;
    const Observed &m_observed;
    const RequestLog<Action> &m_requests;
    const Facts &m_facts;
    const Instant m_now;
    const bool m_isFenceAwaitingExit;
    Instant m_wakeAt;
};

} // namespace

Decision decide(const State &state, const Facts &facts, Instant now)
{
    return Evaluation(state, facts, now).result();
}

bool isFenceAwaitingExit(const State &state, Duration ordinaryKillWithin, Instant now)
{
    const auto kill = state.requests[Action::Kill];
    return state.wanted.goal == Goal::Stop && state.wanted.limits.killWithin < ordinaryKillWithin
        && kill.isSent() && now >= kill.sentAt + kUsualExitTime;
}

KillScope killScope(const State &state, EndsBy endsBy)
{
    if (state.requests[Action::TerminateLeftovers].isSent() && areUnitsDown(state.observed))
        return KillScope::Everything;
    return endsBy == EndsBy::ItsStop && !mutated(Mutation::KillsExecStop) ? KillScope::Nothing
                                                                          : KillScope::Service;
}

bool areUnitsDown(const Observed &observed)
{
    if (observed.latest && mutated(Mutation::TriggeredUnitIgnored))
        return isAtRest(observed.latest->units.front());
    return observed.latest && std::ranges::all_of(observed.latest->units, isAtRest);
}

} // namespace clustd::drivers::unit_rules
