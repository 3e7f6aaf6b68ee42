#include "drivers/container/rules/container_rules.h"

#include "drivers/container/rules/mutation.h"
#include "drivers/contract/timer_limits.h"

#include <algorithm>

namespace clustd::drivers::container_rules {

using namespace std::chrono_literals;

namespace {

/// A restarted container is stable when it has clearly outlived its previous run.
constexpr Duration kStableUptimeMin = 10s;
constexpr Duration kStableUptimeMax = 30s;
/// A crash loop is remembered across a restart of the driver that takes no longer than this.
constexpr Duration kCrashLoopMemory = 60s;

/// Returns true if a Docker command has stopped, paused or unpaused the container.
bool wasInterrupted(const Container &before, const Container &one)
{
    const bool hasExited
        = !one.isRunning() && (before.isRunning() || one.startedAt != before.startedAt);
    return (one.wasToldToStop && (!before.wasToldToStop || hasExited))
        || one.isPaused != before.isPaused;
}

} // namespace

void ContainerRules::want(const Wanted &wanted)
{
    m_state.wanted = wanted;
    m_state.areServicesOutdated |= m_state.requests[Action::ReadServices].isPending();
    m_state.requests.clear();
    m_state.outcomes.clear();
    m_state.updateSeenAt = Instant::min();
    m_state.excusedCheckFailure.clear();
    m_state.hasCheckFailed = false;
    m_isOnlyCheckLate = false;
}

void ContainerRules::start(Instant now)
{
    want({.goal = Goal::Start, .since = now, .strays = m_state.wanted.strays});
    m_state.wasFoundRunning.reset();
    for (History &history : m_state.history) {
        if (now >= history.changedAt + kCrashLoopMemory)
            history.restarts = history.healings = 0;
        // The start then waits until the container is healthy. Otherwise each restart in place
        // would succeed, and the service would never move.
        history.healings = std::min(history.healings, 1);
        history.failedStarts = 0;
    }
}

void ContainerRules::stop(StopKind kind, Duration killAfter, Duration killWithin, Instant now)
{
    const bool needsList = kind == StopKind::Sweep
        || (kind == StopKind::Graceful && m_state.wanted.goal == Goal::None);
    for (const Container &one : std::as_const(m_state.containers)) {
        if (m_state.allowsContainers() && one.isRestartedByDocker() && one.startedAt.isValid())
            m_state.startingIds += one.id;
    }
    want({Goal::Stop, now, kind, killAfter, killWithin, needsList});
}

bool ContainerRules::keepRunningAfterFailedStart()
{
    if (m_isOnlyCheckLate)
        m_state.wanted.goal = Goal::KeepUp;
    return m_isOnlyCheckLate;
}

Decision ContainerRules::next(const Facts &facts, Instant now)
{
    recordFacts(facts, now);
    Decision decision = decide(m_state, facts, now);
    if (decision.action != Action::Wait)
        recordAction(decision, facts, now);
    return decision;
}

void ContainerRules::recordKill(const Facts &facts)
{
    for (const QString &id : facts.aliveIds) {
        const Container listed = containerWithId(m_state.containers, id);
        const bool mayHavePolicy = facts.findsUnlisted && !facts.unlistedOneOffIds.contains(id);
        if (listed.id.isEmpty() ? mayHavePolicy : listed.isRestartedByDocker())
            m_state.startingIds += id;
    }
}

void ContainerRules::recordFacts(const Facts &facts, Instant now)
{
    Wanted &wanted = m_state.wanted;
    if (wanted.goal == Goal::Stop && wanted.stopKind == StopKind::Graceful)
        wanted.killAfter = std::max(wanted.killAfter, facts.stopTimeout);
    if (wanted.goal == Goal::Stop && !mutated(Mutation::NewContainerOnlyKilled))
        recordKill(facts);
    for (const QString &id : facts.aliveIds) {
        History &history = m_state.history[id];
        if (m_state.isSupervising() && now >= history.changedAt + history.stableAfter)
            history.restarts = 0;
    }
    if (!m_state.isSupervising() || troubleOf(m_state, facts).isEmpty()) {
        m_state.troubleSince.reset();
    } else if (!m_state.troubleSince) {
        m_state.troubleSince = now;
        m_state.isListOutdated |= hasUnlistedExit(m_state, facts);
    }
    if (m_state.troubleSince && isUpdating(m_state, facts, now)
        && isUpdateProgressing(m_state, facts, now))
        m_state.updateSeenAt = now;
    for (History &history : m_state.history)
        history.restartTimes.removeIf(
            [&](Instant at) { return now - at >= facts.restarts.within; });
}

void ContainerRules::recordAction(const Decision &decision, const Facts &facts, Instant now)
{
    const Wanted wanted = m_state.wanted;
    m_state.requests.add(decision.action, now);
    switch (decision.action) {
    case Action::List:
        m_state.isListOutdated = false;
        break;
    case Action::ReadServices:
        m_state.areServicesOutdated = false;
        break;
    case Action::Create:
        m_state.requests.forget(Action::StartProject);
        m_state.requests.forget(Action::StartServices);
        break;
    case Action::Restart:
        if (const Container one = containerWithId(m_state.containers, decision.ids.first());
            !one.isRunning()) {
            ++m_state.history[one.id].restarts;
            m_state.history[one.id].changedAt = now;
            if (now >= m_state.countsRestartsFrom && !one.wasToldToStop)
                m_state.history[one.id].restartTimes += now;
        }
        m_state.restartingId = decision.ids.first();
        m_state.startingIds += idSet(decision.ids);
        break;
    case Action::RepairNetworkMode:
    case Action::StartProject:
    case Action::StartServices:
        ++m_state.wanted.startAttempts;
        m_state.startingIds += idSet(idsOf(m_state.containers));
        break;
    case Action::Stop:
        m_state.stoppingIds = idSet(decision.ids);
        break;
    case Action::Supervise:
        m_state.wanted.goal = Goal::AwaitReady;
        m_state.startingIds.clear();
        m_state.countsRestartsFrom = wanted.since + facts.startTimeout;
        break;
    case Action::StopStrays:
        if (mutated(Mutation::StraysStoppedGracefully))
            stop(StopKind::Graceful, facts.stopTimeout, kKillWithin, now);
        else
            stop(StopKind::Fence, 0s, kKillWithin, now);
        m_state.wanted.strays = decision.text;
        break;
    case Action::ReportSuccess:
    case Action::ReportRevived:
        if (wanted.goal == Goal::Stop)
            want({Goal::KeepDown});
        else
            m_state.wanted.goal = Goal::KeepUp;
        break;
    case Action::ReportFailure:
        want({wanted.goal == Goal::Stop && !wanted.strays.isEmpty() ? Goal::KeepDown : Goal::None});
        m_isOnlyCheckLate = wanted.goal == Goal::AwaitReady && facts.hasCheck
            && !m_state.troubleSince && m_state.startingIds.isEmpty();
        break;
    case Action::ReportEnded:
        want({Goal::AwaitRevival});
        break;
    case Action::Wait:
    case Action::DisablePolicies:
    case Action::PublishPlan:
    case Action::RunCheck:
    case Action::Terminate:
    case Action::Kill:
        break;
    }
}

bool ContainerRules::isAwaited(Action action, RequestId id) const
{
    return m_state.requests[action].isPending() && m_state.requests[action].id == id;
}

void ContainerRules::recordReply(Action action, const Outcome &outcome, Instant now)
{
    m_state.requests.setStatus(
        action, outcome.isOk ? RequestStatus::Succeeded : RequestStatus::Failed, now);
    m_state.outcomes[action] = outcome;
    if (action == Action::Stop && outcome.isOk)
        m_state.startingIds -= m_state.stoppingIds;
    if (action == Action::Restart && !outcome.isOk) {
        History &history = m_state.history[m_state.restartingId];
        ++history.failedStarts;
        history.startError = outcome.why;
    }
    if (action == Action::List && !outcome.isOk) {
        for (History &history : m_state.history)
            history.failedStarts = 0;
    }
    if (action == Action::List) {
        m_state.wanted.needsList = false;
        if (m_state.isSupervising() && !m_state.requests[Action::Restart].isPending())
            m_state.startingIds.clear();
    } else if (action != Action::ReadServices && action != Action::PublishPlan
        && action != Action::RunCheck && !mutated(Mutation::ListOutlivesCommand)) {
        m_state.requests.forget(Action::List);
    }
}

/// The Compose files decide a container's kind and policy. Its own policy is unreliable, because an
/// updater such as Watchtower copies the "no" that clustd has set. It counts only if the files ask
/// for no restart, because it may then have come from a variable of the operator's shell.
Containers ContainerRules::withDeclarations(Containers containers) const
{
    for (Container &one : containers) {
        if (one.isOneOff)
            continue;
        const DeclaredService declared = m_state.declaredServices.value(one.composeService);
        if (!declared.restartPolicy.isEmpty() && !mutated(Mutation::DeclaredPolicyIgnored))
            one.originalRestartPolicy = declared.restartPolicy;
        one.isJob = declared.isJob && !one.isPermanent() && !mutated(Mutation::DeclaredJobIgnored);
        // A run that has finished stays finished, even if the container is being removed.
        const Container before = containerWithId(m_state.containers, one.id);
        if (before.hasFinished() && before.startedAt == one.startedAt
            && !mutated(Mutation::FinishIsRevoked))
            one.wasToldToStop = false;
    }
    return containers;
}

/// Compares a container with the previous list.
History ContainerRules::updatedHistory(const Container &one, const Facts &facts, Instant now)
{
    const Container before = containerWithId(m_state.containers, one.id);
    History history = m_state.history.value(one.id);
    const bool hasStarted = one.startedAt != before.startedAt;
    const bool hasExited = !one.isRunning() && (before.isRunning() || hasStarted);
    if (hasExited)
        history.stableAfter
            = std::min(kStableUptimeMin + 2 * (now - history.changedAt), kStableUptimeMax);
    if (hasStarted || hasExited || wasInterrupted(before, one))
        history.changedAt = now;
    if (one.hasFinished())
        history.restarts = 0;
    history.hasRun = one.isRunning()
        || (m_state.wasFoundRunning.has_value() && (history.hasRun || hasStarted));
    if (!m_state.hasCheckFailed && (one.healthStatus.isEmpty() || one.healthStatus == u"healthy"))
        history.healings = 0;
    if (m_state.isSupervising() && !one.isOneOff && !m_state.startingIds.contains(one.id))
        recordForeignChange(one, history, facts, now);
    if (hasStarted) {
        history.failedStarts = 0;
        history.predatesUpdate = false;
    }
    return history;
}

/// A stop or start by another program is a sign of an update, unless the container was failing. A
/// healer such as autoheal repeats such restarts for ever, so they must not excuse the failure.
void ContainerRules::recordForeignChange(
    const Container &one, History &history, const Facts &facts, Instant now)
{
    const Container before = containerWithId(m_state.containers, one.id);
    const bool hasStarted = one.startedAt != before.startedAt && !before.hasFinished();
    // Compose also stops and starts the containers that depend on a replaced one.
    const bool isPartOfUpdate = !before.startedAt.isValid()
        || (history.predatesUpdate && isUpdating(m_state, facts, now)
            && !mutated(Mutation::UpdateIsHealing));
    if (hasStarted && !isPartOfUpdate && (one.failsHealthCheck() || m_state.hasCheckFailed))
        ++history.healings;
    const bool isHealing = !isPartOfUpdate && (one.failsHealthCheck() || history.healings > 0)
        && !mutated(Mutation::HealingIsUpdate);
    if (!isHealing && (hasStarted || wasInterrupted(before, one))) {
        m_state.updateSeenAt = now;
        m_state.countsRestartsFrom = now + facts.startTimeout;
    }
}

void ContainerRules::recordList(const Containers &listed, const Facts &facts, Instant now)
{
    const Containers containers = withDeclarations(listed);
    const Containers services = withoutOneOffContainers(containers);
    if (idsOf(services) != idsOf(withoutOneOffContainers(m_state.containers))) {
        m_state.areServicesOutdated = true;
        m_state.requests.forget(Action::PublishPlan);
        if (m_state.isSupervising())
            m_state.updateSeenAt = now;
        for (History &history : m_state.history)
            history.predatesUpdate = true;
    }
    QHash<QString, History> history;
    for (const Container &one : containers)
        history[one.id] = updatedHistory(one, facts, now);
    m_state.history = history;
    m_state.containers = containers;

    const bool isStarting = m_state.wanted.goal == Goal::Start;
    if (isStarting && runningContainersOf(containers).isEmpty())
        m_state.wanted.strays.clear();
    if (isStarting && m_state.wanted.strays.isEmpty() && !m_state.wasFoundRunning.has_value())
        m_state.wasFoundRunning = !runningContainersOf(services).isEmpty();
    for (const Container &one : services) {
        if (!history[one.id].hasRun || !(isStarting || m_state.isSupervising()))
            continue;
        const qsizetype running
            = runningContainersOf(containersOf(services, one.composeService)).size();
        qsizetype &replicas = m_state.expectedServices[one.composeService];
        replicas = std::max({replicas, running, qsizetype(1)});
        if (one.hasFinished() || one.isJob)
            m_state.expectedServices.remove(one.composeService);
    }
    recordReply(Action::List, Outcome::ok(), now);
}

void ContainerRules::recordServices(const std::optional<DeclaredServices> &declared, Instant now)
{
    m_state.activeServices.reset();
    if (declared) {
        m_state.declaredServices = *declared;
        m_state.containers = withDeclarations(m_state.containers);
        m_state.activeServices.emplace();
        for (const auto &[name, service] : declared->asKeyValueRange())
            *m_state.activeServices += QStringList(service.replicas, name);
    }
    // What the operator has removed is not expected again merely because it returns to the files.
    const QStringList expected = declared ? m_state.expectedServices.keys() : QStringList();
    for (const QString &service : expected) {
        const Containers containers = containersOf(m_state.containers, service);
        qsizetype &replicas = m_state.expectedServices[service];
        replicas = std::min(
            replicas, std::max(m_state.activeServices->count(service), containers.size()));
        if (replicas == 0 || containers.value(0).isJob)
            m_state.expectedServices.remove(service);
    }
    recordReply(Action::ReadServices, Outcome::ok(), now);
}

Outcome ContainerRules::recordCheck(const Outcome &outcome, const Facts &facts, Instant now)
{
    // An updated service gets as much time to become ready as one that the driver has started.
    const bool isStillStarting = !m_state.excusedCheckFailure.isEmpty()
        && now < m_state.countsRestartsFrom
        && now < m_state.troubleSince.value_or(now) + kUpdateDurationMax;
    const bool isExcused = !outcome.isOk && (isStillStarting || isUpdating(m_state, facts, now));
    m_state.hasCheckFailed = !outcome.isOk;
    m_state.excusedCheckFailure = isExcused ? outcome.why : QString();
    return isExcused ? Outcome::ok() : outcome;
}

} // namespace clustd::drivers::container_rules
