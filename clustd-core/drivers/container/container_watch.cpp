#include "drivers/container/container_driver.h"
#include "drivers/contract/timer_limits.h"
#include "drivers/processes/command_environment.h"
#include "util/clock.h"

#include <algorithm>
#include <utility>

// This file implements how ContainerDriver supervises running containers: exits, restarts and
// checks.

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

/// The delay before the first restart of a container. Docker uses the same value.
constexpr std::chrono::milliseconds kFirstRestartDelay = 100ms;
constexpr int kBackOffExponentMax = 7;
/// If a container has run for this many seconds, its restart back-off is reset to the shortest
/// delay.
constexpr qint64 kBackOffResetUptimeSeconds = 10;

} // namespace

void ContainerDriver::refreshContainers()
{
    if (m_isRefreshingContainers) {
        m_needsAnotherRefresh = true;
        return;
    }
    if (!isSupervisingContainers() && m_step != Step::Down && m_step != Step::ServiceExited)
        return;
    m_isRefreshingContainers = true;
    listContainers([this](const Result<Containers> &found) {
        m_isRefreshingContainers = false;
        if (found)
            handleContainerList(*found);
        else if (isSupervisingContainers() && !m_processes.isAnyAlive())
            reportServiceEnded(u"the containers have ended, and Docker does not respond"_s);
        if (std::exchange(m_needsAnotherRefresh, false))
            refreshContainers();
    });
}

void ContainerDriver::handleContainerList(const Containers &containers)
{
    m_containers = containers;
    const bool haveProcessesChanged = m_processes.setTrackedContainers(containers);
    const Containers running = runningContainersOf(containers);
    if (isSupervisingContainers()) {
        if (haveProcessesChanged)
            Q_EMIT runningChanged();
        // clustd applies the restart policies itself, so Docker must not restart the containers.
        // Disable Docker's policies on every refresh, because a recreated container has its
        // original policy again.
        disableRestartPolicies(containers, [this] { applyRestartPolicies(); });
    } else if (m_step == Step::ServiceExited && !running.isEmpty() && !hasUnexpectedExit()) {
        m_step = Step::Up;
        Q_EMIT runningChanged();
        Q_EMIT revived();
        disableRestartPolicies(containers, [] {});
    } else if (m_step == Step::Down && !deferIfPaused()) {
        disableRestartPolicies(containers, [this, running] {
            if (!running.isEmpty())
                stopStrayContainers(running);
        });
    }
}

Containers ContainerDriver::exitedContainers() const
{
    Containers ended = withoutOneOffContainers(m_containers);
    ended.removeIf([this](const Container &one) {
        return one.isRunning() || !hasRunSinceDriverStart(one) || m_restartingIds.contains(one.id);
    });
    return ended;
}

/// Returns true if a container has exited with an error, or has exited although its restart policy
/// says that it should keep running.
bool ContainerDriver::hasUnexpectedExit() const
{
    const Containers ended = exitedContainers();
    return std::any_of(ended.begin(), ended.end(), [this](const Container &one) {
        return one.exitCode != 0 || m_restartPolicies.wouldRestartAfterExit(one);
    });
}

/// Returns true if the cluster is paused, and then arranges a refresh for the end of the pause.
/// The poll alone would miss a pause that begins and ends between two of its runs.
bool ContainerDriver::deferIfPaused()
{
    m_needsRefreshAfterPause |= isPaused();
    return isPaused();
}

/// Applies the `restart:` policy of each exited container. Nothing is restarted while the cluster
/// is paused.
void ContainerDriver::applyRestartPolicies()
{
    const Containers ended = exitedContainers();
    const bool isAnyRunning = !runningContainersOf(m_containers).isEmpty();
    const Duration manualChangeLeft = m_manualChangeGraceEnd - clusterNow();
    if (manualChangeLeft > Duration::zero() && (!ended.isEmpty() || !isAnyRunning)) {
        QTimer::singleShot(timerSpan(manualChangeLeft), this,
            m_pendingCallbacks.whileOn([this] { refreshContainers(); }));
        return;
    }
    for (const Container &one : ended) {
        const QString what = u"%1 ended with exit code %2"_s.arg(one.name).arg(one.exitCode);
        if (m_restartPolicies.wouldRestartAfterExit(one) && !deferIfPaused()) {
            if (!scheduleContainerRestart(one, what))
                return;
        } else if (one.exitCode != 0) {
            reportServiceEnded(what);
            return;
        }
    }
    Containers stale = containersWithStaleNamespaces(m_containers);
    stale.removeIf([this](const Container &one) { return m_restartingIds.contains(one.id); });
    if (!stale.isEmpty() && !deferIfPaused())
        restartToRejoinNamespaces(stale);
    if (!isAnyRunning && m_restartingIds.isEmpty())
        reportServiceEnded(ended.isEmpty() ? u"the containers are gone"_s
                                           : u"%1 ended"_s.arg(joinContainerNames(ended)));
}

/// Restarts a container after a back-off delay. The restart limit applies only once the driver's
/// start timeout has elapsed, because a container may keep failing until its dependencies are
/// ready.
/// @param what describes the container's exit, for messages
/// @return false if the restart limit is exceeded
bool ContainerDriver::scheduleContainerRestart(const Container &container, const QString &what)
{
    const RestartLimit &limit = config().restarts;
    const Instant now = clusterNow();
    QString count;
    if (now >= m_startDeadline) {
        m_restartTimes.removeIf([&](Instant at) { return now - at >= limit.within; });
        if (m_restartTimes.size() >= limit.count) {
            reportServiceEnded(u"%1, more than %2 times within %3"_s.arg(what)
                                   .arg(limit.count)
                                   .arg(spanText(limit.within)));
            return false;
        }
        m_restartTimes += now;
        count = u" (restart %1 of %2 within %3)"_s.arg(m_restartTimes.size())
                    .arg(limit.count)
                    .arg(spanText(limit.within));
    }
    Q_EMIT output(u"%1 -> started again%2"_s.arg(what, count));
    if (container.startedAt.secsTo(QDateTime::currentDateTimeUtc()) >= kBackOffResetUptimeSeconds)
        m_restartCountByContainerId.remove(container.id);
    int &tries = m_restartCountByContainerId[container.id];
    const std::chrono::milliseconds pause
        = kFirstRestartDelay * (1 << std::min(tries++, kBackOffExponentMax));
    m_restartingIds += container.id;
    // This signal adds `docker stop` to the fence plan. The guard needs that command until it knows
    // the container's new PID. Emit the signal now, so that the plan has time to reach the guard
    // before the container restarts.
    Q_EMIT runningChanged();
    QTimer::singleShot(pause, this, m_pendingCallbacks.whileOn([this, container] {
        // Do not restart the container if the master's lease has expired. The container may have
        // exited because the guard fenced it while this process was stalled, and a restart would
        // undo that.
        if (!m_activation.isLeaseHeld(clusterNow()))
            return onContainersRestarted({container.id});
        m_docker.startExitedContainer(container, config().timeouts.start,
            m_pendingCallbacks.whileOn(
                [this, id = container.id](const Result<void> &) { onContainersRestarted({id}); }));
    }));
    return true;
}

/// Restarts the containers that share the network namespace of a container that was just restarted.
/// Without their own restart, they would remain in the old namespace, which is disconnected.
void ContainerDriver::restartToRejoinNamespaces(const Containers &stale)
{
    Q_EMIT output(
        u"%1 shares the network of another container, which was started again -> restarted, too"_s
            .arg(joinContainerNames(stale)));
    const QStringList ids = idsOf(stale);
    m_restartingIds += QSet<QString>(ids.begin(), ids.end());
    Q_EMIT runningChanged();
    m_docker.restart(stale, stopTimeout() + config().timeouts.start,
        m_pendingCallbacks.whileOn(
            [this, ids](const Result<void> &) { onContainersRestarted(ids); }));
}

void ContainerDriver::onContainersRestarted(const QStringList &ids)
{
    listContainers([this, ids](const Result<Containers> &found) {
        if (found)
            m_processes.setTrackedContainers(*found);
        m_restartingIds -= QSet<QString>(ids.begin(), ids.end());
        Q_EMIT runningChanged();
        if (found)
            handleContainerList(*found);
        else
            refreshContainers();
    });
}

void ContainerDriver::reportServiceEnded(const QString &why)
{
    if (m_pendingStartOrStop.isOn()) {
        finishStartOrStop(Outcome::failed(u"start: "_s + why));
        return;
    }
    m_step = Step::ServiceExited;
    Q_EMIT ended(why);
}

void ContainerDriver::stopStrayContainers(const Containers &running)
{
    const QString what = u"%1 was started outside clustd, but must not run on this machine"_s.arg(
        joinContainerNames(running));
    beginStop(stopTimeout(), kKillWithin, [this, what](const Outcome &outcome) {
        Q_EMIT intruderStopped(outcome.isOk ? what + u" -> stopped"_s
                                            : what + u"; stopping it failed: "_s + outcome.why);
    });
    m_isStoppingStrayContainers = true;
    stopContainers(running);
}

void ContainerDriver::resume()
{
    // The thaw follows when the other drivers have resumed too.
    m_thawedBy = QDateTime::currentDateTimeUtc().addSecs(1);
}

void ContainerDriver::check(const Activation &activation, Done done)
{
    m_activation = activation;
    m_pendingHealthCheck.begin(std::move(done));
    listContainers([this](const Result<Containers> &found) {
        // If Docker does not respond, use the last known state. pollContainerProcesses() detects
        // exits without Docker.
        const Containers known = found ? *found : m_containers;
        const auto unhealthy
            = std::find_if(known.begin(), known.end(), [this](const Container &one) {
                  const bool isDueToSuspension = !m_wasUnhealthy && m_thawedBy.isValid()
                      && one.healthCheckStartedAt < m_thawedBy;
                  return one.isRunning() && one.healthStatus == u"unhealthy" && !isDueToSuspension;
              });
        m_wasUnhealthy = unhealthy != known.end();
        if (unhealthy != known.end())
            m_pendingHealthCheck.answer(Outcome::failed(
                unhealthy->name + u" is unhealthy"_s, unhealthy->healthCheckOutput));
        else if (containerSettings().healthCheck.isEmpty())
            m_pendingHealthCheck.answer(Outcome::ok());
        else
            m_healthProbe.start(containerSettings().healthCheck, healthCheckChildSpec(),
                config().timeouts.check, withToleratedStatus(m_pendingHealthCheck.answerer()));
    });
}

ChildSpec ContainerDriver::healthCheckChildSpec() const
{
    return commandSpec(*this, "check", m_activation, config().timeouts.check);
}

} // namespace clustd::drivers
