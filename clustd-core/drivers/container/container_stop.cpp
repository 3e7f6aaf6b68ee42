#include "drivers/container/container_driver.h"
#include "drivers/contract/timer_limits.h"
#include "util/clock.h"

#include <algorithm>
#include <utility>

// Stopping, by the ordinary path and by force.

namespace clustd::drivers {

using namespace std::chrono_literals;

namespace {

constexpr Duration kTermMost = 2s;
constexpr std::chrono::milliseconds kLookInStop = 10ms;

} // namespace

void ContainerDriver::stop(const Activation &activation, Done done)
{
    m_activation = activation;
    m_isIntruder = false;
    const bool isKnown = m_step != Step::Unknown && !isStartUnderWay() && !m_isLooking
        && clusterNow() >= m_byHandUntil;
    beginStop(stopWithin(), kKillWithin, std::move(done));
    if (!isKnown)
        askWhatRuns();
    else if (m_processes.isAnyLeft())
        stopThose(runningOf(m_containers));
}

/// What their own files allow them comes on top where ours says nothing. Nobody waits so long for
/// what hangs.
Duration ContainerDriver::stopWithin() const
{
    Duration within = config().timeouts.stop;
    for (const Container &one : m_containers) {
        if (!own().isStopTimeGiven && one.isRunning() && one.health != u"unhealthy")
            within += one.stopWithin.value_or(Duration::zero());
    }
    return within;
}

void ContainerDriver::fence(
    const Activation &activation, Duration within, Duration killWithin, Done done)
{
    m_activation = activation;
    m_isIntruder = false;
    const bool isByHand = clusterNow() < m_byHandUntil;
    const Duration killAfter = std::min(within / 2, kTermMost);
    beginStop(killAfter, within - killAfter + killWithin, std::move(done));
    m_isForced = true;
    m_processes.askToEnd();
    if (m_isStartUnderWay || isByHand)
        askWhatRuns();
}

void ContainerDriver::sweep(Duration killWithin, Done done)
{
    m_isIntruder = false;
    m_events.open();
    beginStop(std::min(killWithin / 2, kTermMost), killWithin, std::move(done));
    m_isForced = true;
    askWhatRuns();
}

void ContainerDriver::beginStop(Duration killAfter, Duration killWithin, Done done)
{
    begin(Step::Stopping, std::move(done));
    m_killWithin = killWithin;
    m_isKilling = false;
    m_isForced = false;
    m_isAsking = false;
    m_hasBegun = false;
    limitAction(killAfter);
    m_pulse.start(kLookInStop);
}

/// For a stop that does not know it all.
void ContainerDriver::askWhatRuns()
{
    m_isAsking = true;
    list([this](const Result<Containers> &found) {
        if (found) {
            m_containers = *found;
            m_processes.take(*found);
            if (!m_isForced && !m_isKilling)
                limitAction(stopWithin());
            takePoliciesOff(*found, [this] {
                if (m_isKilling)
                    m_processes.kill();
                // Of one that is being started Docker says only after that that it has stopped.
                const Containers those = m_isStartUnderWay ? m_containers : runningOf(m_containers);
                m_isAsking = !those.isEmpty();
                if (m_isAsking)
                    stopThose(those);
            });
        } else if (m_isStartUnderWay) {
            QTimer::singleShot(kAskAgainAfter, this, m_asked.whileOn([this] { askWhatRuns(); }));
        } else {
            // Without an engine nothing is started, and what runs is known from before.
            m_processes.find(m_policies.ids());
            m_processes.askToEnd();
            m_isAsking = false;
        }
    });
}

void ContainerDriver::stopThose(const Containers &containers)
{
    m_docker.stop(containers, stopWithin() + kKillWithin,
        m_asked.whileOn([this](const Result<void> &stopped) {
            if (stopped)
                m_isStartUnderWay = m_isAsking = false;
            else
                QTimer::singleShot(
                    kAskAgainAfter, this, m_asked.whileOn([this] { askWhatRuns(); }));
        }));
}

/// Somebody is at work with Docker's commands, for example to replace a container.
void ContainerDriver::stopWhatHasBegun()
{
    m_isLooking = true;
    list([this](const Result<Containers> &found) {
        m_isLooking = false;
        if (!found)
            return;
        m_containers = *found;
        m_processes.take(*found);
        if (const Containers running = runningOf(*found); !running.isEmpty())
            takePoliciesOff(*found, [this, running] { stopThose(running); });
    });
}

} // namespace clustd::drivers
