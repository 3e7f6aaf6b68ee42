#include "drivers/container/rules/health.h"

#include "drivers/container/rules/mutation.h"

#include <algorithm>

namespace clustd::drivers::container_rules {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

constexpr Duration kAlarmDelay = 15s;
constexpr Duration kUpdateIdleTimeout = 45s;
constexpr Duration kDockerStopGracePeriod = 10s;
constexpr QStringView kCompleted = u"service_completed_successfully";

Containers loopingContainers(const State &state)
{
    return containersWhere(state.containers, [&](const Container &one) {
        return state.history[one.id].restarts >= 2 && !mutated(Mutation::CrashLoopIgnored);
    });
}

} // namespace

bool isActive(const State &state, const QString &service)
{
    return state.activeServices ? state.activeServices->contains(service)
                                : state.expectedServices.contains(service);
}

Condition conditionOf(const State &state, const Container &one)
{
    if (one.isOneOff)
        return Condition::Fine;
    if (one.isRunning())
        return one.isPaused ? Condition::Paused : Condition::Fine;
    const bool isExpected = state.expectedServices.contains(one.composeService);
    const bool isNeeded = isActive(state, one.composeService)
        || (isExpected && one.isPermanent() && one.source.isDeclared);
    if (!state.history[one.id].hasRun) {
        // Compose creates a replacement before it stops the old container.
        const bool isCovered = (one.hasFinished() && !isExpected)
            || !runningContainersOf(containersOf(state.containers, one.composeService)).isEmpty();
        return isNeeded && !isCovered && !mutated(Mutation::NeverStartedIgnored)
            ? Condition::NotStarted
            : Condition::Fine;
    }
    if (one.wasToldToStop)
        return isNeeded ? Condition::Stopped : Condition::Fine;
    if (one.hasFinished())
        return Condition::Fine;
    return one.originalRestartPolicy == u"no" ? Condition::Failed : Condition::Crashed;
}

Containers containersIn(const State &state, Condition condition)
{
    return containersWhere(state.containers,
        [&](const Container &one) { return conditionOf(state, one) == condition; });
}

QStringList missingServices(const State &state)
{
    QStringList missing = state.expectedServices.keys();
    missing.removeIf([&](const QString &service) {
        const qsizetype declared = state.activeServices ? state.activeServices->count(service) : 1;
        return containersOf(state.containers, service).size()
            >= std::min(declared, state.expectedServices[service])
            || mutated(Mutation::MissingIgnored);
    });
    missing.sort();
    return missing;
}

bool isHeldBack(const State &state, const Container &one)
{
    for (const auto &[service, condition] : one.source.dependsOn.asKeyValueRange()) {
        bool isUnmet = missingServices(state).contains(service);
        for (const Container &other : containersOf(state.containers, service)) {
            const bool isUnready = condition == kCompleted
                || (condition == u"service_healthy" && other.healthStatus != u"healthy");
            isUnmet |= other.isRunning() ? isUnready : conditionOf(state, other) != Condition::Fine;
        }
        if (isUnmet)
            return !mutated(Mutation::DependenciesIgnored);
    }
    return false;
}

bool hasUnlistedExit(const State &state, const Facts &facts)
{
    return std::ranges::any_of(state.containers, [&](const Container &one) {
        return one.isRunning() && !one.isOneOff && !facts.aliveIds.contains(one.id);
    });
}

bool hasUnlistedStart(const State &state, const Facts &facts)
{
    return !idSet(idsOf(runningContainersOf(state.containers))).contains(idSet(facts.aliveIds))
        && !mutated(Mutation::SuspensionIgnoresStrays);
}

Containers unhealthyContainers(const State &state)
{
    return containersWhere(state.containers, [](const Container &one) {
        return one.isRunning() && one.healthStatus == u"unhealthy"
            && (!one.isOneOff || mutated(Mutation::OneOffHealthCounts));
    });
}

Containers unhealedContainers(const State &state, int healings)
{
    return containersWhere(state.containers, [&](const Container &one) {
        return one.isRunning() && one.failsHealthCheck()
            && state.history[one.id].healings >= healings && !mutated(Mutation::HealingIgnored);
    });
}

bool hasCrashLoop(const State &state)
{
    return !loopingContainers(state).isEmpty();
}

QString exitText(const Container &one)
{
    if (one.wasToldToStop)
        return one.name + u" was stopped"_s;
    return u"%1 ended with exit code %2"_s.arg(one.name).arg(one.exitCode);
}

QString troubleOf(const State &state, const Facts &facts)
{
    const Containers services = withoutOneOffContainers(state.containers);
    if (services.isEmpty())
        return u"the containers are gone"_s;
    for (const Condition exit : {Condition::Failed, Condition::Crashed, Condition::Stopped}) {
        if (const Containers ended = containersIn(state, exit); !ended.isEmpty())
            return exitText(ended.first());
    }
    if (const Containers idle = containersIn(state, Condition::NotStarted); !idle.isEmpty())
        return idle.first().name + u" has not been started"_s;
    if (const Containers paused = containersIn(state, Condition::Paused); !paused.isEmpty())
        return paused.first().name + u" is paused"_s;
    if (const Containers unhealed = unhealedContainers(state, 1); !unhealed.isEmpty())
        return unhealed.first().name
            + u" still fails its healthcheck after a restart by another program"_s;
    if (const QStringList missing = missingServices(state); !missing.isEmpty())
        return u"the service %1 lacks a container"_s.arg(missing.first());
    if (runningContainersOf(services).isEmpty())
        return joinContainerNames(services) + u" ended"_s;
    return hasUnlistedExit(state, facts) ? u"a container has ended"_s : state.excusedCheckFailure;
}

bool isUpdating(const State &state, const Facts &facts, Instant now)
{
    const Duration limit = std::max(kUpdateDurationMax, facts.startTimeout);
    return now < state.updateSeenAt + kUpdateIdleTimeout
        && (now < state.troubleSince.value_or(now) + limit || mutated(Mutation::EndlessUpdate));
}

bool isUpdateProgressing(const State &state, const Facts &facts, Instant now)
{
    const auto isBusy = [&](const Container &one) {
        if (state.history[one.id].healings > 0)
            return false;
        const Instant since = state.history[one.id].changedAt;
        const bool isStopping = one.wasToldToStop
            && now < since + one.stopGracePeriod.value_or(kDockerStopGracePeriod);
        const bool isNew = since >= state.troubleSince.value_or(kNever);
        const bool isJob = facts.isComposeV1
            ? !one.isPermanent() && isNew
            : std::ranges::any_of(state.containers, [&](const Container &other) {
                  return other.source.dependsOn[one.composeService] == kCompleted;
              });
        return isStopping || isJob || (one.isOneOff && isNew) || one.isPaused
            || (one.healthStatus == u"starting" && state.history[one.id].restarts < 2);
    };
    return std::ranges::any_of(runningContainersOf(state.containers), isBusy)
        && !mutated(Mutation::ProgressIgnored);
}

bool isSteady(const State &state, const Facts &facts, Instant now)
{
    return state.wanted.goal == Goal::KeepUp && !state.troubleSince && state.startingIds.isEmpty()
        && now >= state.updateSeenAt + kReplacementTimeout
        && idSet(facts.aliveIds) == idSet(idsOf(runningContainersOf(state.containers)));
}

QString alarmText(const State &state, const Facts &facts, Instant now)
{
    if (state.wanted.goal != Goal::KeepUp)
        return {};
    if (const Containers looping = loopingContainers(state); !looping.isEmpty())
        return u"%1 keeps exiting; read 'docker logs %1'"_s.arg(looping.first().name);
    if (now < state.troubleSince.value_or(now) + kAlarmDelay)
        return {};
    return troubleOf(state, facts) + u"; unless an update is in progress, see 'docker ps -a'"_s;
}

QString secondCopyText(const State &state, const Facts &facts)
{
    if (state.wanted.goal != Goal::KeepDown || !facts.isPaused || facts.aliveIds.isEmpty())
        return {};
    return u"containers of %1 were started outside clustd, and run until the pause ends"_s.arg(
        facts.subject);
}

} // namespace clustd::drivers::container_rules
