#include "drivers/chain/driver_chain.h"
#include "drivers/contract/database_server.h"
#include "drivers/contract/driver_type.h"
#include "drivers/contract/mount_provider.h"
#include "drivers/contract/timer_limits.h"
#include "drivers/processes/driver_processes.h"
#include "drivers/processes/strays.h"
#include "util/log_categories.h"

#include <algorithm>
#include <csignal>
#include <iterator>
#include <utility>

// The part of DriverChain that stops drivers: in which order, and how the result is reported.
// The forced stop is in driver_chain_fence.cpp.

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

constexpr std::chrono::milliseconds kStopRetryDelayMin = 10ms;
/// An unmount that takes longer is probably waiting for a process.
constexpr Duration kSlowUnmount = 1s;

/// Returns the driver that a graceful stop takes next. That is the first of @p pending, except that
/// virtual IPs wait for a DatabaseServer. A client whose address goes first notices nothing until
/// its next TCP retransmission.
/// @param pending the drivers to stop, in reverse order of the configuration; not empty
ManagedDriver *nextInGracefulStop(const std::vector<ManagedDriver *> &pending)
{
    const auto isDatabase = [](const ManagedDriver *driver) {
        return driver->isActive() && dynamic_cast<DatabaseServer *>(&driver->driver()) != nullptr;
    };
    if (std::ranges::none_of(pending, isDatabase))
        return pending.front();
    const auto service = std::ranges::find_if(pending, [](const ManagedDriver *driver) {
        return driver->config().type->virtualIps(driver->config().own).isEmpty();
    });
    if (isDatabase(*service))
        return *service;
    // An address of a resource agent may need the driver that precedes it in the configuration.
    return *std::find_if(pending.begin(), service,
        [](const ManagedDriver *address) { return address->driver().restsOnOthers(); });
}

void prepareMoveOfAddress(const ManagedDriver &stopping, const std::vector<ManagedDriver *> &all)
{
    auto *address = dynamic_cast<DatabaseAddress *>(&stopping.driver());
    for (const ManagedDriver *driver : all) {
        const auto *database = dynamic_cast<const DatabaseServer *>(&driver->driver());
        if (address != nullptr && database != nullptr && !driver->isActive())
            address->refuseConnectionsDuringMove(database->clientPort());
    }
}

} // namespace

// ---- Commands

void DriverChain::restart(const QStringList &names, const QString &reason)
{
    if (!m_up || isGoingDown())
        return;
    abortRetests();
    const std::vector<ManagedDriver *> all = drivers();
    // Restarting a vital driver (`on_failure: handover`) also restarts the later drivers in the
    // configuration that depend on it. Find the first vital driver in `names`.
    const auto first = std::find_if(all.begin(), all.end(), [&](const ManagedDriver *driver) {
        return driver->isVital() && names.contains(driver->name());
    });
    const auto needsRestart = [&](const ManagedDriver &driver) {
        const auto at = std::find(all.begin(), all.end(), &driver);
        const bool isBlockingRestart = first != all.end() && !driver.isVital() && &driver == m_busy
            && m_action == Action::Start;
        const bool keepsRunning
            = driver.phase() == Phase::Started && !driver.driver().restsOnOthers();
        return (at >= first && !keepsRunning) || names.contains(driver.name()) || isBlockingRestart;
    };
    if (first != all.end())
        m_isHalted = false;
    m_mayFreeMounts = m_mayFreeMounts || hasFailedDriver();
    beginRestart(reason, needsRestart);
}

/// Handles a request to stop the tenure @p token: the drivers are no longer meant to run for that
/// tenure or an earlier one. If there is nothing to stop, emits stopped().
/// @return true if the caller must now stop the drivers
bool DriverChain::isToStopFor(Term token)
{
    if (m_up && m_up->token <= token)
        m_up.reset();
    tellAwaited();
    if (!m_up) {
        abortRetests();
        forgetFailures();
    }
    const bool isLaterTenureActive = m_up && !isGoingDown();
    if (!isLaterTenureActive && isAnyToStop())
        return true;
    if (!m_up)
        m_roleSince.reset();
    Q_EMIT stopped(token);
    return false;
}

/// Cancels any restart, and clears the start failure of each driver that is now stopped. Called
/// when the drivers are no longer meant to run, so a failed start no longer counts as a fault.
void DriverChain::forgetFailures()
{
    endRestart();
    for (ManagedDriver *driver : drivers())
        driver->clearStartFailure();
}

bool DriverChain::hasFailedDriver() const
{
    return std::ranges::any_of(drivers(),
        [](const ManagedDriver *driver) { return driver->isVital() && driver->isFailureTold(); });
}

void DriverChain::stop(Term token, const QString &reason, StopInitiator initiator)
{
    if (m_up && m_up->token <= token)
        m_mayFreeMounts = initiator == StopInitiator::Cluster || hasFailedDriver();
    if (!isToStopFor(token))
        return;
    if (m_descent) {
        m_descent->answerTo(token);
        return;
    }
    beginDescent(reason, {token});
}

void DriverChain::cleanUp()
{
    if (m_up || drivers().empty()) {
        Q_EMIT cleanedUp(true, brokenStops());
        return;
    }
    if (m_descent) {
        // A stop is in progress (m_descent). Run cleanUp() again after it, unless that stop is
        // itself a clean-up.
        m_wantsClean = m_wantsClean || m_descent->kind != DescentKind::CleanUp;
        return;
    }
    beginDescent(u"nothing must run here"_s, {}, DescentKind::CleanUp);
}

void DriverChain::shutdown()
{
    if (std::exchange(m_isShuttingDown, true))
        return;
    m_up.reset();
    tellAwaited();
    m_wantsClean = false;
    endRestart();
    if (isAnyActive()) {
        if (!m_descent)
            beginDescent(u"clustd ends"_s);
        return;
    }
    // No driver is active, so the chain can emit shutDown() at once. First cancel any stop in
    // progress (m_descent), such as a clean-up that is looking for leftover services.
    m_descent.reset();
    m_stopCommandTimer.stop();
    m_retryTimer.stop();
    m_pending.forget();
    if (ManagedDriver *busy = std::exchange(m_busy, nullptr))
        busy->abortAction();
    Q_EMIT shutDown();
}

// ---- The stop sequence

void DriverChain::beginDescent(const QString &reason, const QList<Term> &tokens, DescentKind kind)
{
    m_descent = Descent();
    m_descent->reason = reason;
    m_descent->tokens = tokens;
    m_descent->kind = kind;
    for (ManagedDriver *driver : drivers())
        driver->part = Part::ToStop;
    interrupt();
}

/// Stops the drivers for which `isMeant` returns true, in order to restart them. The other drivers
/// keep running.
void DriverChain::beginRestart(
    const QString &reason, const std::function<bool(const ManagedDriver &)> &isMeant)
{
    if (!m_descent) {
        m_descent = Descent();
        m_descent->kind = DescentKind::Restart;
    }
    m_descent->reason = reason;
    for (ManagedDriver *driver : drivers()) {
        if (driver->part == Part::None && isMeant(*driver))
            driver->part = Part::ToStop;
    }
    interrupt();
}

/// Cancels a restart that is still stopping its drivers, and stops all drivers instead.
void DriverChain::endRestart()
{
    m_isHalted = false;
    if (!m_descent || m_descent->kind != DescentKind::Restart)
        return;
    m_descent->kind = DescentKind::Ordinary;
    m_descent->failures.clear();
    for (ManagedDriver *driver : drivers()) {
        if (driver->part == Part::None)
            driver->stopHealthChecks(false);
        if (driver->part != Part::StopFinished || driver->isActive())
            driver->part = Part::ToStop;
    }
    if (!m_busy) {
        advance();
    } else if (m_action == Action::Start) {
        m_isCut = true;
        m_busy->abortAction();
    }
}

/// R16: a stop command that has failed before may hang, so no other work waits for its retest.
void DriverChain::abortRetests()
{
    for (ManagedDriver *driver : drivers()) {
        if (!driver->isStopUnderTest() || !driver->probation.hasBrokenStop()
            || !driver->probation.mayBeHeldBack())
            continue;
        driver->holdBack(driver->stopTestFailure);
        if (driver == m_busy)
            driver->abortAction();
        Q_EMIT planDue();
    }
}

void DriverChain::interrupt()
{
    for (ManagedDriver *driver : drivers()) {
        if (driver->part != Part::None)
            driver->stopHealthChecks(true);
    }
    m_retryTimer.stop();
    if (!m_busy) {
        advance();
    } else if (m_busy->part != Part::None && (m_action == Action::Start || m_descent->isForced)) {
        // A driver that must stop is still performing an action, so abort that action. A forced
        // stop aborts any action, whereas a graceful stop aborts only a start.
        m_isCut = true;
        m_busy->abortAction();
    }
}

void DriverChain::advanceDown()
{
    if (m_descent->isForced)
        return advanceFence();
    const std::vector<ManagedDriver *> pending = pendingStops();
    if (pending.empty()) {
        if (!killStrays())
            finishDescent();
        return;
    }
    ManagedDriver *driver = nextInGracefulStop(pending);
    m_isHeldByMount = m_list.isMountUserStopping(*driver);
    if (m_isHeldByMount)
        return;
    if (m_descent->kind == DescentKind::Ordinary)
        prepareMoveOfAddress(*driver, drivers());
    if (!driver->isActive() && !driver->isServiceStateUnknown())
        return begin(*driver, driver->hasHealthCheck() ? Action::Check : Action::KillLeftovers);
    if (mayFreeMountOf(*driver) && !driver->errorDuringCurrentStop().isEmpty()) {
        if (isMountReadyToStop(*driver))
            return begin(*driver, Action::Fence);
        return m_retryTimer.start(kStopRetryDelayMin);
    }
    begin(*driver, Action::Stop);
    if (const QString mount = providedMount(driver->config()); !mount.isEmpty())
        watchUnmount(*driver, mount);
}

/// G17: names the users of a mount that is slow to stop. If they may be killed, they get half of
/// the timeout, because systemd may be stopping them gracefully.
void DriverChain::watchUnmount(ManagedDriver &driver, const QString &mount)
{
    const Duration patience = driver.config().timeouts.stop / 2;
    const Duration slow = std::min(kSlowUnmount, patience);
    m_pending.limit(slow, [this, &driver, mount, rest = patience - slow] {
        driver.reportStopObstacle(describeMountUsers(mount));
        m_pending.limit(rest, [this, &driver] {
            if (mayFreeMountOf(driver))
                freeMount(driver);
        });
    });
}

bool DriverChain::mayFreeMountOf(const ManagedDriver &driver) const
{
    return m_mayFreeMounts && m_descent && !m_descent->isForced
        && m_descent->kind != DescentKind::CleanUp && !driver.driver().isPaused()
        && driver.isActive() && driver.config().runOn == RunOn::Master
        && !providedMount(driver.config()).isEmpty();
}

QList<FoundProcess> DriverChain::straysOfRole() const
{
    QList<FoundProcess> strays;
    if (!m_roleSince)
        return strays;
    for (const Process &process : findStrays(*m_roleSince))
        strays += {process.pid, process.group, process.startTicks, process.name};
    return strays;
}

/// Kills leftover processes that belong to no driver. This must be the last step of a stop, because
/// a running driver's processes could be mistaken for leftovers.
/// @return true if it sent SIGKILL and started the timer that checks for survivors
bool DriverChain::killStrays()
{
    if (m_descent->kind != DescentKind::Ordinary || m_up)
        return false;
    const QList<FoundProcess> strays = straysOfRole();
    if (strays.isEmpty())
        return false;
    const Instant now = m_clock.now();
    if (m_descent->straysKilledAt == Instant{}) {
        m_descent->straysKilledAt = now;
        qCWarning(lcDrivers).noquote()
            << u"a stopped driver left processes behind: %1 -> SIGKILL"_s.arg(toText(strays));
    }
    if (now - m_descent->straysKilledAt >= kKillWithin) {
        m_descent->failures += toText(strays) + u" survived SIGKILL"_s;
        return false;
    }
    DriverProcesses::signal(strays, SIGKILL);
    m_retryTimer.start(kStopRetryDelayMin);
    return true;
}

QString DriverChain::brokenStops() const
{
    QStringList broken;
    for (const ManagedDriver *driver : drivers()) {
        if (!driver->lastStopAttemptError().isEmpty() && !driver->probation.hasBrokenStop())
            broken += driver->name() + u": "_s + driver->lastStopAttemptError();
    }
    return broken.join(u"; "_s);
}

/// Returns the drivers whose turn has yet to come, in reverse order of the configuration.
std::vector<ManagedDriver *> DriverChain::pendingStops() const
{
    const std::vector<ManagedDriver *> all = drivers();
    std::vector<ManagedDriver *> pending;
    std::copy_if(
        all.rbegin(), all.rend(), std::back_inserter(pending), [this](const ManagedDriver *driver) {
            const bool isCleanUp = m_descent->kind == DescentKind::CleanUp;
            return driver->part == Part::ToStop && !driver->probation.isHeldBack()
                && (driver->shouldAdoptRunningService()
                        ? !isCleanUp
                        : driver->isActive() || driver->isNew() || isCleanUp);
        });
    return pending;
}

void DriverChain::onDescended(ManagedDriver &driver, Action action, const Outcome &outcome)
{
    if (driver.probation.isHeldBack())
        return;
    const bool toleratesStopFailure
        = (m_descent->kind == DescentKind::CleanUp && !driver.isActive())
        || (driver.isStopUnderTest() && !m_descent->isForced && !outcome.isOk); // R16
    switch (action) {
    case Action::Start:
        return;
    case Action::Stop:
        driver.recordStopAttempt(outcome);
        if (!outcome.isOk) {
            qCWarning(lcDrivers).noquote()
                << u"%1: %2 -> stop by force"_s.arg(driver.name(), outcome.why);
            // Otherwise advanceDown() frees the mount first.
            if (!mayFreeMountOf(driver))
                begin(driver, Action::Fence);
        } else if (toleratesStopFailure) {
            begin(driver, Action::KillLeftovers);
        } else {
            settle(driver, {});
        }
        return;
    case Action::Fence:
        driver.recordStopAttempt(outcome);
        if (toleratesStopFailure)
            begin(driver,
                !outcome.isOk && driver.hasHealthCheck() ? Action::Check : Action::KillLeftovers);
        else
            settle(driver, outcome.why, outcome.output);
        return;
    case Action::Check:
        if (!outcome.isOk)
            begin(driver, Action::KillLeftovers);
        else if (driver.errorDuringCurrentStop().isEmpty())
            begin(driver, Action::Stop);
        else
            settle(driver, u"is still running; "_s + driver.errorDuringCurrentStop());
        return;
    case Action::KillLeftovers:
        if (outcome.isOk && !driver.errorDuringCurrentStop().isEmpty())
            qCWarning(lcDrivers).noquote()
                << u"%1: %2; none of its processes is left -> considered stopped"_s.arg(
                       driver.name(), driver.errorDuringCurrentStop());
        settle(driver, outcome.why, outcome.output);
        return;
    }
}

void DriverChain::settle(ManagedDriver &driver, QString failure, const QString &output)
{
    const QString mount = providedMount(driver.config());
    if (!failure.isEmpty() && !mount.isEmpty() && !m_descent->isForced) {
        if (const QString users = describeMountUsers(mount); !users.isEmpty())
            failure += u"; "_s + users;
    }
    if (!m_descent->isForced)
        m_descent->freeings.erase(&driver);
    driver.part = Part::StopFinished;
    m_descent->unreported.erase(&driver);
    // R16: a driver that was never started cannot have started anything that must be stopped.
    const QString stopFailure = failure.isEmpty() ? driver.lastStopAttemptError() : failure;
    if (!stopFailure.isEmpty() && driver.isStopUnderTest() && driver.probation.mayBeHeldBack()) {
        driver.holdBack(stopFailure);
        Q_EMIT planDue();
    } else if (failure.isEmpty()) {
        driver.recordStopped(m_descent->kind == DescentKind::Restart);
    } else {
        // A forced stop tries again. Until its time is up, a process that is still exiting has not
        // survived anything.
        if (m_descent->isForced && driver.isActive())
            m_descent->unreported[&driver] = Outcome::failed(failure, output);
        else
            driver.recordStopFailed(failure, output);
        m_descent->failures += driver.name() + u": "_s + failure;
    }
}

void DriverChain::finishDescent()
{
    m_killTimer.stop();
    m_stopCommandTimer.stop();
    const Descent ended = *std::exchange(m_descent, std::nullopt);
    const bool isDown = ended.failures.isEmpty();
    m_list.updateProbations(m_place);
    m_isStuck = !isDown;
    m_mayFreeMounts = m_mayFreeMounts && !isDown && !m_up;
    if (isDown && !m_up)
        m_roleSince.reset();
    std::vector<ManagedDriver *> stuck;
    for (ManagedDriver *driver : drivers()) {
        if (const auto failed = ended.unreported.find(driver); failed != ended.unreported.end())
            driver->recordStopFailed(failed->second.why, failed->second.output);
        if (std::exchange(driver->part, Part::None) != Part::None && driver->isActive())
            stuck.push_back(driver);
    }
    const QString why = ended.failures.join(u"; "_s);
    if (!isDown)
        qCCritical(lcDrivers).noquote() << u"some drivers did not stop: "_s + why;
    for (const Term token : ended.tokens) {
        if (isDown)
            Q_EMIT stopped(token);
        else
            Q_EMIT stopFailed(token, why);
    }
    if (ended.kind == DescentKind::CleanUp)
        Q_EMIT cleanedUp(isDown, isDown ? brokenStops() : why);
    if (m_isShuttingDown) {
        Q_EMIT shutDown();
        return;
    }
    if (!isDown && m_up) {
        const Term token = m_up->token;
        // The drivers are meant to start next, but those that failed to stop may still be running.
        // Do not start them a second time; report their start as failed.
        for (ManagedDriver *driver : stuck) {
            driver->recordStartBlockedByFailedStop();
            m_isHalted = m_isHalted || driver->isVital();
        }
        for (const ManagedDriver *driver : stuck)
            Q_EMIT startFailed(token, driver->name(), u"the driver cannot be stopped: "_s + why);
    }
    if (std::exchange(m_wantsClean, false))
        cleanUp();
    advance();
}

bool DriverChain::isGoingDown() const
{
    return m_descent && m_descent->kind != DescentKind::Restart;
}

bool DriverChain::isAnyToStop() const
{
    const std::vector<ManagedDriver *> all = drivers();
    return isAnyActive() || std::any_of(all.begin(), all.end(), [](const ManagedDriver *driver) {
        return driver->isNew() || driver->shouldAdoptRunningService();
    }) || !straysOfRole().isEmpty();
}

} // namespace clustd::drivers
