#include "drivers/container/rules/decide.h"

#include "drivers/container/rules/mutation.h"
#include "drivers/contract/timer_limits.h"
#include "util/duration_text.h"

#include <algorithm>
#include <initializer_list>

namespace clustd::drivers::container_rules {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

constexpr Duration kStopPollInterval = 10ms;
constexpr Duration kStartPollInterval = 50ms;
constexpr Duration kProcessPollInterval = 1s;
constexpr Duration kDockerRetryInterval = 200ms;
constexpr Duration kListInterval = 10s;
constexpr Duration kTroubleListInterval = 2s;
constexpr Duration kEngineRestartTimeout = 5s;
/// Compose gives up when a dependency exits. If that has a restart policy, Compose is asked again.
constexpr int kStartAttemptsMax = 3;
/// The driver fails if a container is still failing after a healer has restarted it so often.
constexpr int kHealingsMax = 2;
/// A preflight check holds the project's lock while it creates containers.
constexpr Duration kProjectLockTimeout = 20s;
/// Docker uses the same delay. It also lets the new fence plan reach the guard.
constexpr Duration kFirstRestartDelay = 100ms;
constexpr int kBackOffExponentMax = 7;
/// A longer delay could keep a crash loop below the `restarts` limit.
constexpr int kCountedBackOffExponentMax = 3;

/// The arguments of decide(), and its parts. A part returns nothing if the next one may decide.
struct Decider
{
    using Step = std::optional<Decision>;

    const State &state;
    const Facts &facts;
    Instant now;
    const Wanted &wanted = state.wanted;
    const RequestLog<Action> &requests = state.requests;
    RequestLog<Action>::Entry list = requests[Action::List];

    [[nodiscard]] Step firstOf(std::initializer_list<Step (Decider::*)() const> parts) const
    {
        for (const auto part : parts) {
            if (Step step = (this->*part)())
                return step;
        }
        return {};
    }

    [[nodiscard]] bool isDue(Action action, Duration interval) const
    {
        const auto last = requests[action];
        return !last.isSent() || (!last.isPending() && now >= last.repliedAt + interval);
    }

    [[nodiscard]] QString aliveNames() const
    {
        const Containers alive = containersWhere(state.containers,
            [this](const Container &one) { return facts.aliveIds.contains(one.id); });
        return alive.isEmpty() ? u"a new container"_s : joinContainerNames(alive);
    }

    [[nodiscard]] Decision failure(const QString &why, Action cause = Action::Wait) const
    {
        if (wanted.goal == Goal::KeepUp)
            return {Action::ReportEnded, {}, why};
        return {Action::ReportFailure, {}, u"start: "_s + why, state.outcomes[cause].why};
    }

    [[nodiscard]] Decision lateStart() const
    {
        const Outcome check = state.outcomes[Action::RunCheck];
        QString why = check.why;
        if (requests[Action::PublishPlan].isPending())
            why = u"the guard has not confirmed the fence plan"_s;
        else if (wanted.goal == Goal::Start)
            why = u"Docker has not finished"_s;
        else if (why.isEmpty())
            why = state.troubleSince ? troubleOf(state, facts) : u"the containers are not ready"_s;
        return {Action::ReportFailure, {},
            u"start took longer than %1: %2"_s.arg(durationText(facts.startTimeout), why),
            check.output};
    }

    /// A re-created container has its restart policy again, so this applies to every list.
    [[nodiscard]] Step disablePolicies() const
    {
        const Containers enabled
            = containersWhere(state.containers, &Container::isRestartedByDocker);
        const bool hasFailed = requests[Action::DisablePolicies].hasFailed();
        if (enabled.isEmpty() || !list.hasSucceeded()
            || !isDue(Action::DisablePolicies, hasFailed ? kTroubleListInterval : 0s))
            return {};
        return Decision{Action::DisablePolicies, idsOf(enabled)};
    }

    /// A start has one command in progress at a time.
    [[nodiscard]] Step awaitCommand() const
    {
        for (const Action action : {Action::ReadServices, Action::DisablePolicies, Action::Create,
                 Action::PublishPlan, Action::RepairNetworkMode, Action::StartProject,
                 Action::StartServices, Action::Stop}) {
            if (requests[action].isPending())
                return Decision();
        }
        return {};
    }

    /// Gives the later parts a current list without strays, which sets State::wasFoundRunning.
    [[nodiscard]] Step inspectProject() const
    {
        if (!facts.hasProjectLock
            && now < wanted.since + std::min(kProjectLockTimeout, facts.startTimeout / 2))
            return Decision();
        if (list.hasFailed() && now >= list.firstSentAt + kEngineRestartTimeout)
            return failure(
                u"Docker does not respond; remedy: 'systemctl start docker'"_s, Action::List);
        if (!list.hasSucceeded())
            return Decision{
                isDue(Action::List, kDockerRetryInterval) ? Action::List : Action::Wait};
        if (!wanted.strays.isEmpty())
            return Decision{Action::Stop, idsOf(runningContainersOf(state.containers))};
        if (facts.isProject && state.areServicesOutdated)
            return Decision{Action::ReadServices};
        return {};
    }

    [[nodiscard]] Step createMissing() const
    {
        for (const Action action : {Action::Create, Action::RepairNetworkMode}) {
            if (requests[action].hasFailed())
                return failure(u"Compose failed in "_s + facts.subject, action);
        }
        const Containers services = withoutOneOffContainers(state.containers);
        const bool isIncomplete = services.isEmpty() || facts.areFilesNewer
            || std::ranges::any_of(
                state.activeServices.value_or(QStringList()), [&](const QString &name) {
                    return containersOf(services, name).size() < state.activeServices->count(name);
                });
        if (facts.isProject && !requests[Action::Create].isSent()
            && ((isIncomplete && !*state.wasFoundRunning) || !missingServices(state).isEmpty()))
            return Decision{Action::Create};
        if (facts.isProject && services.isEmpty())
            return failure(
                u"the project in %1 has no service; remedy: if the services use "
                u"profiles, list those in .env: COMPOSE_PROFILES=..."_s.arg(facts.subject));
        if (!facts.isProject && (services.isEmpty() || services.first().isAutoRemoved))
            return failure(u"there is no container %1 that can be restarted; remedy: 'docker "
                           u"create --name %1 ...'"_s.arg(facts.subject));
        return {};
    }

    /// Docker must not undo a kill, and the guard must know the containers before they run (G1).
    [[nodiscard]] Step prepareFencing() const
    {
        if (requests[Action::DisablePolicies].hasFailed())
            return failure(u"cannot disable the restart policies"_s, Action::DisablePolicies);
        if (Step step = disablePolicies())
            return step;
        if (!facts.isPlanCurrent && !requests[Action::PublishPlan].isSent()
            && !mutated(Mutation::StartsBeforePlan))
            return Decision{Action::PublishPlan};
        return {};
    }

    [[nodiscard]] bool hasAnyRun() const
    {
        return std::ranges::any_of(state.history, &History::hasRun);
    }

    /// Returns the containers that Compose must be asked for by name: those that an adopted project
    /// lacks, and those of other profiles that Docker would keep running.
    [[nodiscard]] Containers unselectedContainers() const
    {
        const Containers idle = containersWhere(state.containers, [this](const Container &one) {
            return !one.isOneOff && one.source.isDeclared && !state.history[one.id].hasRun;
        });
        const Containers needed = containersWhere(idle, [this](const Container &one) {
            return one.isPermanent() || conditionOf(state, one) == Condition::NotStarted;
        });
        return needed.isEmpty() && !hasAnyRun() ? idle : needed;
    }

    /// A running project is not started as a whole, because that would repeat its jobs.
    [[nodiscard]] bool isAdopted() const
    {
        return *state.wasFoundRunning && (unselectedContainers().isEmpty() || !facts.isComposeV1)
            && !mutated(Mutation::AdoptionRunsJobs);
    }

    [[nodiscard]] Step startProject() const
    {
        const QStringList all = idsOf(withoutOneOffContainers(state.containers));
        if (facts.mayNeedNetworkRepair && !requests[Action::RepairNetworkMode].isSent())
            return Decision{Action::RepairNetworkMode, all};
        if (!isAdopted() && !requests[Action::StartProject].isSent())
            return Decision{Action::StartProject, all};
        return {};
    }

    [[nodiscard]] Step retryFailedStart() const
    {
        const Action last = requests[Action::StartServices].isSent() ? Action::StartServices
                                                                     : Action::StartProject;
        if (!requests[last].hasFailed())
            return {};
        if (last == Action::StartProject) {
            // Compose also fails if it has nothing to start, because every service has a profile.
            if (!hasAnyRun() && state.activeServices == QStringList())
                return {};
            if (!containersIn(state, Condition::Crashed).isEmpty()
                && wanted.startAttempts < kStartAttemptsMax)
                return Decision{last, idsOf(withoutOneOffContainers(state.containers))};
        }
        // The project's network may have been pruned, so one more attempt follows its creation.
        return requests[Action::Create].isSent()
            ? failure(u"Docker cannot start the containers"_s, last)
            : Decision{Action::Create};
    }

    [[nodiscard]] Step startUnselected() const
    {
        const Containers unselected = unselectedContainers();
        const bool hasComposeRefused = !isAdopted() && state.activeServices
            && std::ranges::any_of(containersIn(state, Condition::NotStarted),
                [this](const Container &one) { return isActive(state, one.composeService); });
        if (!facts.isProject || unselected.isEmpty() || hasComposeRefused
            || requests[Action::StartServices].isSent())
            return {};
        return Decision{Action::StartServices, idsOf(unselected)};
    }

    [[nodiscard]] Decision start() const
    {
        const Step step = firstOf({&Decider::awaitCommand, &Decider::inspectProject,
            &Decider::createMissing, &Decider::prepareFencing, &Decider::startProject,
            &Decider::retryFailedStart, &Decider::startUnselected});
        return step.value_or(Decision{Action::Supervise});
    }

    [[nodiscard]] Step restart(const Container &one) const
    {
        const History history = state.history[one.id];
        const bool isCounted = now >= state.countsRestartsFrom && !one.wasToldToStop;
        const Duration delay = kFirstRestartDelay
            * (1 << std::min(
                   history.restarts, isCounted ? kCountedBackOffExponentMax : kBackOffExponentMax));
        // Without a lease, the container may have exited because the guard has fenced it.
        if (now < history.changedAt + delay || isHeldBack(state, one) || !facts.isLeaseHeld)
            return {};
        if (facts.isPaused)
            return failure(exitText(one));
        QString text = exitText(one) + u" -> started again"_s;
        if (isCounted) {
            const QString limit = QString::number(facts.restarts.count);
            const QString period = durationText(facts.restarts.within);
            qsizetype count = history.restartTimes.size();
            if (mutated(Mutation::RestartsCountedPerProject)) {
                for (const History &other : state.history)
                    count += other.restartTimes.size();
            }
            if (count >= facts.restarts.count)
                return failure(
                    u"%1, more than %2 times within %3"_s.arg(exitText(one), limit, period));
            text += u" (restart %1 of %2 within %3)"_s.arg(count + 1).arg(limit, period);
        }
        return Decision{Action::Restart, {one.id}, text};
    }

    [[nodiscard]] bool isAnyAbsent() const
    {
        return !missingServices(state).isEmpty()
            || !containersIn(state, Condition::NotStarted).isEmpty();
    }

    /// Returns the crashed containers whose dependencies allow a restart.
    [[nodiscard]] Containers restartableContainers() const
    {
        return containersWhere(containersIn(state, Condition::Crashed),
            [this](const Container &one) { return !isHeldBack(state, one); });
    }

    /// Without a list, only the kernel and the earlier lists can show a failure.
    [[nodiscard]] Step reportFailureWithoutDocker() const
    {
        if (!hasUnlistedExit(state, facts))
            return state.troubleSince && !isUpdating(state, facts, now)
                ? failure(troubleOf(state, facts) + u", and Docker does not respond"_s)
                : Step();
        if (facts.aliveIds.isEmpty() || now >= *state.troubleSince + facts.startTimeout)
            return failure(u"the containers have ended, and Docker does not respond"_s);
        return {};
    }

    /// Reports a container that neither the driver's restarts nor those of a healer have repaired.
    [[nodiscard]] Step reportFailedRestarts() const
    {
        if (isUpdating(state, facts, now))
            return {};
        for (const Container &one : state.containers) {
            if (!one.isRunning() && conditionOf(state, one) != Condition::Fine
                && state.history[one.id].failedStarts >= kStartAttemptsMax
                && !mutated(Mutation::FailedStartIgnored))
                return failure(u"Docker cannot start %1: %2"_s.arg(
                    one.name, state.history[one.id].startError));
        }
        if (const Containers unhealed = unhealedContainers(state, kHealingsMax);
            !unhealed.isEmpty())
            return failure(
                u"%1 still fails its healthcheck, although another program keeps restarting it"_s
                    .arg(unhealed.first().name));
        return {};
    }

    /// Applies the restart policies, and undoes a stop that no update has followed.
    [[nodiscard]] Step restartExited() const
    {
        Containers exited = restartableContainers();
        if (exited.isEmpty() && !isAnyAbsent() && containersIn(state, Condition::Failed).isEmpty())
            exited = containersWhere(
                containersIn(state, Condition::Stopped), [this](const Container &one) {
                    const History history = state.history[one.id];
                    // The stop of a failing container is no sign of an update, but gets this time.
                    return now >= state.updateSeenAt + kReplacementTimeout
                        && (history.restarts > 0 || now >= history.changedAt + kReplacementTimeout);
                });
        for (const Container &one : std::as_const(exited)) {
            if (Step step = restart(one))
                return step;
        }
        return {};
    }

    [[nodiscard]] Step restartStaleNamespaces() const
    {
        const Containers stale = containersWithStaleNamespaces(state.containers);
        if (stale.isEmpty() || facts.isPaused || !facts.isLeaseHeld
            || !isDue(Action::Restart, kDockerRetryInterval))
            return {};
        return Decision{Action::Restart, idsOf(stale),
            u"%1 shares the network of another container, which was started again -> "
            u"restarted, too"_s.arg(joinContainerNames(stale))};
    }

    /// Reports trouble that no restart of a single container and no update is going to end.
    [[nodiscard]] Step reportLastingTrouble() const
    {
        // The operator may have removed the absent service from the files.
        if (isAnyAbsent() && facts.isProject && isDue(Action::ReadServices, kListInterval))
            return Decision{Action::ReadServices};
        if (isUpdating(state, facts, now) || requests[Action::ReadServices].isPending())
            return {};
        const bool isRestarting = !restartableContainers().isEmpty();
        const bool hasFailed = !containersIn(state, Condition::Failed).isEmpty();
        const bool isStuck = !isRestarting && !hasUnlistedExit(state, facts)
            && state.excusedCheckFailure.isEmpty()
            && now
                >= state.troubleSince.value_or(now) + std::max(facts.startTimeout, kListInterval);
        const bool isOver = !isRestarting && containersIn(state, Condition::Stopped).isEmpty()
            && runningContainersOf(withoutOneOffContainers(state.containers)).isEmpty();
        return isAnyAbsent() || hasFailed || isStuck || isOver ? failure(troubleOf(state, facts))
                                                               : Step();
    }

    [[nodiscard]] Step supervise() const
    {
        if (list.hasFailed())
            return reportFailureWithoutDocker();
        if (!list.hasSucceeded() || requests[Action::Restart].isPending())
            return {};
        return firstOf({&Decider::reportFailedRestarts, &Decider::restartExited,
            &Decider::restartStaleNamespaces, &Decider::reportLastingTrouble});
    }

    [[nodiscard]] Step awaitReady() const
    {
        const bool isComplete = containersIn(state, Condition::NotStarted).isEmpty();
        if (facts.hasCheck ? isComplete && requests[Action::RunCheck].hasSucceeded()
                           : !state.troubleSince && !hasCrashLoop(state))
            return Decision{Action::ReportSuccess};
        if (facts.hasCheck && isDue(Action::RunCheck, kStartPollInterval))
            return Decision{Action::RunCheck};
        return {};
    }

    [[nodiscard]] bool isFence() const { return wanted.stopKind == StopKind::Fence; }
    [[nodiscard]] bool isAlive() const { return !facts.aliveIds.isEmpty(); }
    [[nodiscard]] bool mayStart() const { return !state.startingIds.isEmpty(); }

    [[nodiscard]] bool isDockerFailing() const
    {
        return list.hasFailed() || requests[Action::Stop].hasFailed();
    }

    [[nodiscard]] bool needsListForStop() const
    {
        return wanted.needsList || (!facts.findsUnlisted && !requests[Action::Kill].isSent());
    }

    /// Signals need no answer from Docker, so they come first.
    [[nodiscard]] Step signalProcesses() const
    {
        const auto kill = requests[Action::Kill];
        if ((isFence() || isDockerFailing()) && isAlive() && !requests[Action::Terminate].isSent())
            return Decision{Action::Terminate};
        if (now >= wanted.since + wanted.killAfter && !mutated(Mutation::NeverKills)
            && (!kill.isSent() || (isAlive() && now >= kill.sentAt + kStopPollInterval)))
            return Decision{Action::Kill, {},
                isAlive() && !kill.isSent() ? aliveNames() + u" not stopped yet -> SIGKILL"_s
                                            : QString()};
        return {};
    }

    [[nodiscard]] Step prepareStop() const
    {
        if (needsListForStop() && !list.isSent())
            return Decision{Action::List};
        return isFence() ? Step() : disablePolicies();
    }

    [[nodiscard]] Step reportStop() const
    {
        const auto kill = requests[Action::Kill];
        if (!isAlive() && !mayStart() && !(needsListForStop() && list.isPending())
            && (kill.isSent() || !requests[Action::DisablePolicies].isPending()))
            return Decision{Action::ReportSuccess};
        if (kill.isSent() && now >= kill.firstSentAt + wanted.killWithin)
            return Decision{Action::ReportFailure, {},
                isAlive() ? u"processes of the containers survived SIGKILL"_s
                          : u"Docker does not respond, and may still start a container"_s};
        return {};
    }

    /// For a container that is starting, `docker stop` waits for the start and then stops it.
    [[nodiscard]] Step requestStop() const
    {
        if ((mayStart() || (isAlive() && !isFence())) && !wanted.needsList
            && isDue(Action::Stop, isDockerFailing() ? kDockerRetryInterval : kStopPollInterval))
            return Decision{Action::Stop, (state.startingIds + idSet(facts.aliveIds)).values()};
        return {};
    }

    [[nodiscard]] Decision stop() const
    {
        const Step step = firstOf({&Decider::signalProcesses, &Decider::prepareStop,
            &Decider::reportStop, &Decider::requestStop});
        return step.value_or(Decision());
    }

    /// Keeps the list current, with or without events, and the restart policies disabled.
    [[nodiscard]] Decision watch() const
    {
        const bool isLeftAlone
            = facts.isHandedBack || (facts.isPaused && wanted.goal == Goal::KeepDown);
        if (const Step step = isLeftAlone ? Step() : disablePolicies())
            return *step;
        const Duration interval = state.isListOutdated ? 0s
            : mutated(Mutation::NoPolling)             ? 24h
            : state.troubleSince                       ? kTroubleListInterval
                                                       : kListInterval;
        if (facts.isProject && state.areServicesOutdated && list.hasSucceeded()
            && isDue(Action::ReadServices, kTroubleListInterval))
            return {Action::ReadServices};
        return {isDue(Action::List, interval) ? Action::List : Action::Wait};
    }
};

} // namespace

Decision decide(const State &state, const Facts &facts, Instant now)
{
    const Decider decider{state, facts, now};
    const bool isLate = now >= state.wanted.since + facts.startTimeout;
    switch (state.wanted.goal) {
    case Goal::None:
        return {state.isListOutdated && !decider.list.isPending() ? Action::List : Action::Wait};
    case Goal::Start:
        return isLate ? decider.lateStart() : decider.start();
    case Goal::AwaitReady:
        if (const auto step = isLate ? decider.lateStart() : decider.awaitReady())
            return *step;
        [[fallthrough]];
    case Goal::KeepUp:
        return decider.supervise().value_or(decider.watch());
    case Goal::AwaitRevival:
        if (decider.list.hasSucceeded() && troubleOf(state, facts).isEmpty())
            return {Action::ReportRevived};
        break;
    case Goal::Stop:
        return decider.stop();
    case Goal::KeepDown:
        if (!facts.isPaused && !facts.isHandedBack && !facts.aliveIds.isEmpty())
            return {Action::StopStrays, {}, decider.aliveNames()};
        break;
    }
    return decider.watch();
}

Duration decisionInterval(const State &state)
{
    const Goal goal = state.wanted.goal;
    if (goal == Goal::Stop)
        return kStopPollInterval;
    const bool isStarting = goal == Goal::Start || goal == Goal::AwaitReady
        || (goal == Goal::KeepUp && !containersIn(state, Condition::Crashed).isEmpty());
    return isStarting ? kStartPollInterval : kProcessPollInterval;
}

bool needsUnlistedContainers(const State &state, bool isAnyAlive)
{
    if (state.wanted.goal != Goal::Stop)
        return state.wanted.goal == Goal::KeepDown && !mutated(Mutation::StraysAwaitList);
    return (!isAnyAlive || state.requests[Action::Terminate].isSent())
        && !mutated(Mutation::UnlistedIgnored);
}

bool mayDockerStartContainer(const State &state)
{
    const auto mayRestart = [&](const Container &one) {
        const Condition condition = conditionOf(state, one);
        return one.isRestartedByDocker()
            || (state.isSupervising()
                && (condition == Condition::Crashed || condition == Condition::Stopped));
    };
    return !state.startingIds.isEmpty()
        || (state.wanted.goal == Goal::Start && state.requests[Action::PublishPlan].isSent())
        || (state.allowsContainers() && std::ranges::any_of(state.containers, mayRestart));
}

} // namespace clustd::drivers::container_rules
