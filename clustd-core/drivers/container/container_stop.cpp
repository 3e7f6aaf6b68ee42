#include "drivers/container/container_driver.h"
#include "drivers/contract/timer_limits.h"
#include "util/clock.h"

#include <algorithm>
#include <utility>

// This file implements how ContainerDriver stops containers, gracefully or by force.

namespace clustd::drivers {

using namespace std::chrono_literals;

namespace {

constexpr Duration kForcedStopGracePeriodMax = 2s;
constexpr std::chrono::milliseconds kStopPollInterval = 10ms;

} // namespace

void ContainerDriver::stop(const Activation &activation, Done done)
{
    m_activation = activation;
    m_isStoppingStrayContainers = false;
    const bool isKnown = m_step != Step::Unknown && !isStartOrRestartInFlight()
        && !m_isRefreshingContainers && clusterNow() >= m_manualChangeGraceEnd
        && !(isSupervisingContainers() && hasUnreportedExit());
    beginStop(stopTimeout(), kKillWithin, std::move(done));
    if (!isKnown)
        listAndStopRunningContainers();
    else if (m_processes.isAnyAlive())
        stopContainers(runningContainersOf(m_containers));
}

/// Returns how long a graceful stop may take. Unless `timeouts.stop` is configured, this is the
/// default plus each running container's `stop_grace_period`. An unhealthy container may hang, so
/// it gets no extra time.
Duration ContainerDriver::stopTimeout() const
{
    Duration within = config().timeouts.stop;
    for (const Container &one : m_containers) {
        if (!containerSettings().isStopTimeoutConfigured && one.isRunning()
            && one.healthStatus != u"unhealthy")
            within += one.stopGracePeriod.value_or(Duration::zero());
    }
    return within;
}

void ContainerDriver::fence(
    const Activation &activation, Duration within, Duration killWithin, Done done)
{
    m_activation = activation;
    m_isStoppingStrayContainers = false;
    const bool isManualChange = clusterNow() < m_manualChangeGraceEnd;
    const Duration killAfter = std::min(within / 2, kForcedStopGracePeriodMax);
    beginStop(killAfter, within - killAfter + killWithin, std::move(done));
    m_isStopForced = true;
    m_processes.sendStopSignal();
    if (m_isDockerStartInFlight || isManualChange)
        listAndStopRunningContainers();
}

void ContainerDriver::sweep(Duration killWithin, Done done)
{
    m_isStoppingStrayContainers = false;
    m_dockerEvents.ensureListening();
    beginStop(std::min(killWithin / 2, kForcedStopGracePeriodMax), killWithin, std::move(done));
    m_isStopForced = true;
    listAndStopRunningContainers();
}

void ContainerDriver::beginStop(Duration killAfter, Duration killWithin, Done done)
{
    beginStartOrStop(Step::Stopping, std::move(done));
    m_killTimeout = killWithin;
    m_wasSigkillSent = false;
    m_isStopForced = false;
    m_isWaitingForDockerDuringStop = false;
    m_sawNewContainerDuringStop = false;
    setActionTimeout(killAfter);
    m_processPollTimer.start(kStopPollInterval);
}

/// Asks Docker for the current containers and stops the running ones. A stop uses this when the
/// driver's own list may be incomplete.
void ContainerDriver::listAndStopRunningContainers()
{
    m_isWaitingForDockerDuringStop = true;
    listContainers([this](const Result<Containers> &found) {
        if (found) {
            m_containers = *found;
            m_processes.setTrackedContainers(*found);
            if (!m_isStopForced && !m_wasSigkillSent)
                setActionTimeout(stopTimeout());
            disableRestartPolicies(*found, [this] {
                if (m_wasSigkillSent)
                    m_processes.kill();
                // If a start is in progress, also stop the containers that do not run yet, because
                // they may be about to run. For a container that is starting, `docker stop` waits
                // until the start has finished and then stops it.
                const Containers affected
                    = m_isDockerStartInFlight ? m_containers : runningContainersOf(m_containers);
                m_isWaitingForDockerDuringStop = !affected.isEmpty();
                if (m_isWaitingForDockerDuringStop)
                    stopContainers(affected);
            });
        } else if (m_isDockerStartInFlight) {
            QTimer::singleShot(kDockerRetryInterval, this,
                m_pendingCallbacks.whileOn([this] { listAndStopRunningContainers(); }));
        } else {
            // Docker did not answer, so find the running containers in /proc by their stored IDs.
            // Those IDs are sufficient, because no new container can start while Docker is down.
            m_processes.trackByScanningProc(m_restartPolicies.containerIds());
            m_processes.sendStopSignal();
            m_isWaitingForDockerDuringStop = false;
        }
    });
}

void ContainerDriver::stopContainers(const Containers &containers)
{
    m_docker.stop(containers, stopTimeout() + kKillWithin,
        m_pendingCallbacks.whileOn([this](const Result<void> &stopped) {
            if (stopped)
                m_isDockerStartInFlight = m_isWaitingForDockerDuringStop = false;
            else
                QTimer::singleShot(kDockerRetryInterval, this,
                    m_pendingCallbacks.whileOn([this] { listAndStopRunningContainers(); }));
        }));
}

/// Stops containers that appeared during the stop, for example because an operator is replacing
/// one.
void ContainerDriver::stopNewlyStartedContainers()
{
    m_isRefreshingContainers = true;
    listContainers([this](const Result<Containers> &found) {
        m_isRefreshingContainers = false;
        if (!found)
            return;
        m_containers = *found;
        m_processes.setTrackedContainers(*found);
        if (const Containers running = runningContainersOf(*found); !running.isEmpty())
            disableRestartPolicies(*found, [this, running] { stopContainers(running); });
    });
}

} // namespace clustd::drivers
