// The part of DriverChain that stops drivers by force (M3, G17, G18).

#include "drivers/chain/driver_chain.h"
#include "drivers/contract/driver_type.h"
#include "drivers/contract/mount_provider.h"
#include "drivers/contract/stop_by_command.h"
#include "drivers/contract/timer_limits.h"
#include "guard/mount_users.h"
#include "guard/stop_commands.h"
#include "util/clock.h"
#include "util/duration_text.h"
#include "util/log_categories.h"
#include "util/mount_table.h"

#include <algorithm>
#include <csignal>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

constexpr Duration kFenceTimeoutMin = 1ms;
constexpr std::chrono::milliseconds kFenceRetryDelayMin = 10ms;
constexpr std::chrono::milliseconds kFenceRetryDelayMax = 100ms;
constexpr std::chrono::milliseconds kMountFreePollInterval = 2ms;

bool needsStopCommand(const ManagedDriver *driver)
{
    return driver->isActive() && stopCommandOwnerOf(driver->driver()) != StopCommandOwner::Nobody;
}

bool isStoppedByRunnersCommand(const ManagedDriver *driver)
{
    return stopCommandOwnerOf(driver->driver()) == StopCommandOwner::Runner;
}

} // namespace

void DriverChain::fence(Term token, const QString &reason, Duration within)
{
    if (!isToStopFor(token))
        return;
    const bool isForcedAlready = m_descent && m_descent->isForced;
    if (!m_descent)
        m_descent = Descent();
    m_descent->answerTo(token);
    if (isForcedAlready)
        return;
    m_descent->reason = reason;
    m_descent->isForced = true;
    m_descent->forcedAt = m_clock.now();
    m_descent->within = within;
    m_descent->failures.clear();
    m_descent->freeings.clear();
    m_descent->stops->since = guard::clockTicksNow();
    for (ManagedDriver *driver : drivers()) {
        if (driver->part != Part::StopFinished || driver->isActive())
            driver->part = Part::ToStop;
    }
    m_killTimer.start(timerSpan(within / 4));
    std::vector<ManagedDriver *> all = drivers();
    const bool hasCommands = std::ranges::any_of(all, needsStopCommand);
    if (hasCommands)
        m_stopCommandTimer.start(std::min(timerSpan(within / 16), kFenceRetryDelayMax));
    qCWarning(lcDrivers).noquote() << u"%1 -> force-stop all drivers within %2"_s.arg(
        reason, durationText(timerSpan(hasCommands ? within : within / 4)));
    std::ranges::reverse(all);
    for (const ManagedDriver *driver : all)
        driver->driver().beginFence(std::max(forcedSlice() / 2, within / 16));
    if (!finishedStopCommands().isEmpty())
        Q_EMIT planDue();
    interrupt();
}

void DriverChain::advanceFence()
{
    reportStopUnderWay();
    while (ManagedDriver *driver = nextToFence()) {
        if (!needsStopCommand(driver))
            return begin(*driver, Action::Fence);
        if (!isMountReadyToStop(*driver))
            return m_retryTimer.start(kMountFreePollInterval);
        beginStopCommand(*driver);
    }
    const std::vector<ManagedDriver *> all = drivers();
    const Duration retryFor = m_descent->within / (m_stopCommandTimer.isActive() ? 1 : 2);
    const bool isCommandRunning = !m_descent->turnEnds.empty();
    if (m_descent->failures.isEmpty()
        || (m_clock.now() >= m_descent->forcedAt + retryFor && !isCommandRunning)) {
        if (!isCommandRunning && !killStrays())
            finishDescent();
        return;
    }
    // The drivers that have failed may stop now that others have stopped.
    m_descent->failures.clear();
    for (ManagedDriver *driver : all) {
        if (driver->isActive())
            driver->part = Part::ToStop;
    }
    m_retryTimer.start(
        std::clamp(timerSpan(m_descent->within / 16), kFenceRetryDelayMin, kFenceRetryDelayMax));
}

/// Drivers take turns in reverse order. Once all processes have been killed, a driver without a
/// stop command waits for nothing.
ManagedDriver *DriverChain::nextToFence() const
{
    std::vector<ManagedDriver *> pending = pendingStops();
    std::erase_if(pending, [this](auto *driver) { return m_descent->turnEnds.contains(driver); });
    const auto killed = std::ranges::find_if_not(pending, needsStopCommand);
    if (m_descent->areProcessesKilled && killed != pending.end())
        return *killed;
    const bool isTurnTaken = std::ranges::any_of(
        m_descent->turnEnds, [now = m_clock.now()](const auto &turn) { return now < turn.second; });
    if (isTurnTaken || pending.empty())
        return nullptr;
    const auto untried = std::ranges::find_if_not(
        pending, [this](auto *driver) { return m_descent->unreported.contains(driver); });
    return untried != pending.end() ? *untried : pending.front();
}

/// G17: begins to kill the users of the driver's mount, unless that is already under way.
void DriverChain::freeMount(ManagedDriver &driver)
{
    std::unique_ptr<MountFreeing> &freeing = m_descent->freeings[&driver];
    if (freeing)
        return;
    freeing = std::make_unique<MountFreeing>(driver, m_descent->stops);
    m_descent->freeingSince = m_clock.now();
}

/// Frees the driver's mount, and returns false while the stop should wait for the end of its users.
bool DriverChain::isMountReadyToStop(ManagedDriver &driver)
{
    if (providedMount(driver.config()).isEmpty() || driver.config().runOn != RunOn::Master)
        return true;
    freeMount(driver);
    const Duration patience = m_descent->isForced
        ? std::min(m_descent->within / 8, guard::kMountFreeTimeout)
        : guard::kMountFreeTimeout;
    return m_descent->freeings[&driver]->isFree()
        || (m_clock.now() >= m_descent->freeingSince + patience
            && clusterNow() >= m_descent->stops->heldAt.load() + patience);
}

/// G17: tells the threads that free mounts whether another stop command is running.
void DriverChain::updateSparing()
{
    const bool isStopRunning = std::ranges::any_of(m_descent->turnEnds,
        [](const auto &turn) { return providedMount(turn.first->config()).isEmpty(); });
    const Instant end = guard::endOfSparing(
        m_descent->forcedAt + m_descent->within, guard::turnMaxFor(m_descent->within));
    m_descent->stops->sparedUntil
        = isStopRunning ? clusterNow() + (end - m_clock.now()) : Instant::min();
}

/// The command runs beside the chain's own action, so that it can hold up no other driver for long.
void DriverChain::beginStopCommand(ManagedDriver &driver)
{
    const Instant now = m_clock.now();
    const Instant deadline = m_descent->forcedAt + m_descent->within;
    const Instant turnEnd = guard::endOfTurn(deadline, now, guard::turnMaxFor(m_descent->within));
    m_descent->turnEnds[&driver] = turnEnd;
    updateSparing();
    QTimer::singleShot(timerSpan(turnEnd - now) + 1ms, Qt::PreciseTimer, this, [this] {
        if (m_descent)
            advance();
    });
    const ManagedDriver::FenceLimits limits{
        now < deadline ? deadline - now : driver.config().timeouts.stop, m_descent->within / 4};
    const unsigned kills = m_descent->stops->kills;
    driver.carryOut(Action::Fence, orders(), limits, [this, &driver, kills](Outcome outcome) {
        m_descent->turnEnds.erase(&driver);
        updateSparing();
        if (kills != m_descent->stops->kills && providedMount(driver.config()).isEmpty())
            m_descent->killedStops += &driver;
        // The command may ignore the death of a child, and its script may have gone with the mount.
        if (m_descent->killedStops.contains(&driver))
            outcome = Outcome::failed(u"an unmount has killed the stop command"_s);
        // Only a new search kills the repetition of a killed command.
        if (outcome.isOk || !m_descent->killedStops.isEmpty())
            m_descent->freeings.erase(&driver);
        onDescended(driver, Action::Fence, outcome);
        if (outcome.isOk && isStoppedByRunnersCommand(&driver))
            Q_EMIT planDue();
        advance();
        Q_EMIT progressed();
    });
}

QStringList DriverChain::finishedStopCommands() const
{
    QStringList names;
    if (m_up || !m_descent || !m_descent->isForced)
        return names;
    for (const ManagedDriver *driver : drivers()) {
        if (driver->part == Part::StopFinished && !driver->isActive()
            && isStoppedByRunnersCommand(driver))
            names += driver->name();
    }
    return names;
}

/// G18: the guard must take over unless it could do nothing but repeat the runner's commands.
void DriverChain::reportStopUnderWay()
{
    if (!m_descent || !m_descent->areProcessesKilled)
        return;
    bool isCommandAwaited = false;
    for (const ManagedDriver *driver : drivers()) {
        if (driver->isActive() && !needsStopCommand(driver))
            return;
        // The guard would trust a repetition of a killed command.
        isCommandAwaited = isCommandAwaited || m_descent->killedStops.contains(driver)
            || (driver->isActive() && isStoppedByRunnersCommand(driver)
                && (m_descent->turnEnds.empty() || m_descent->turnEnds.contains(driver)));
    }
    if (isCommandAwaited)
        Q_EMIT stopUnderWay(m_last.token);
}

/// Returns the time for a driver that a kill ends.
Duration DriverChain::forcedSlice() const
{
    const Instant now = m_clock.now();
    Instant end = m_descent->forcedAt + m_descent->within;
    for (const int part : {2, 4}) {
        if (now < m_descent->forcedAt + m_descent->within / part)
            end = m_descent->forcedAt + m_descent->within / part;
    }
    const auto waiting = std::ranges::count_if(drivers(), [](const ManagedDriver *driver) {
        return driver->isActive() && driver->part != Part::StopFinished;
    });
    const Duration slice = (end - now) / std::max<std::ptrdiff_t>(waiting, 1);
    return std::max(std::min(slice, m_descent->within / 4), kFenceTimeoutMin);
}

void DriverChain::killAll()
{
    // Killing a unit also queues its stop job, so the order is that of a stop.
    std::vector<ManagedDriver *> all = drivers();
    std::ranges::reverse(all);
    for (const ManagedDriver *driver : all) {
        if (driver->isActive())
            driver->driver().killNow();
    }
    if (!m_descent || !m_stopCommandTimer.isActive())
        return;
    if (m_descent->kind == DescentKind::Ordinary && !m_up)
        DriverProcesses::signal(straysOfRole(), SIGKILL);
    m_descent->areProcessesKilled = true;
    m_retryTimer.stop();
    advance();
}

/// A process that waits for a FUSE mount dies only after the mount's client, which any other driver
/// may run. Their processes are therefore killed before the current driver waits for its own (M3).
/// A promotable service keeps its chance to be demoted.
void DriverChain::killPossibleFuseClients()
{
    if (std::ranges::none_of(readMountTable(), &MountEntry::isFuseStorage))
        return;
    std::vector<ManagedDriver *> all = drivers();
    std::ranges::reverse(all);
    for (const ManagedDriver *driver : all) {
        const DriverConfig &config = driver->config();
        if (driver != m_busy && driver->isActive() && config.runOn == RunOn::Master
            && config.type->hasProcesses())
            driver->driver().killNow();
    }
}

} // namespace clustd::drivers
