#include "drivers/chain/driver_chain.h"

#include "drivers/contract/driver_type.h"
#include "drivers/processes/exiting_processes.h"
#include "drivers/processes/process_table.h"

#include <algorithm>
#include <utility>

// The way up, one action after the other, and what each came to.

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

DriverChain::DriverChain(RunOn place, DriverList &list, const Clock &clock, QObject *parent)
    : QObject(parent)
    , m_place(place)
    , m_list(list)
    , m_clock(clock)
    , m_pending(this)
    , m_killTimer(this)
    , m_stopCommandTimer(this)
    , m_retryTimer(this)
{
    m_killTimer.setSingleShot(true);
    m_killTimer.setTimerType(Qt::PreciseTimer);
    connect(&m_killTimer, &QTimer::timeout, this, &DriverChain::killAll);
    m_stopCommandTimer.setTimerType(Qt::PreciseTimer);
    connect(&m_stopCommandTimer, &QTimer::timeout, this, [this] {
        reportStopUnderWay();
        advance();
    });
    m_retryTimer.setSingleShot(true);
    m_retryTimer.setTimerType(Qt::PreciseTimer);
    connect(&m_retryTimer, &QTimer::timeout, this, &DriverChain::advance);
}

void DriverChain::activate(const Activation &activation)
{
    if (m_isShuttingDown || (m_up && activation.token < m_up->token))
        return;
    if (m_up && m_up->token == activation.token) {
        if (m_isUpTold)
            Q_EMIT started(activation.token);
        return;
    }
    abortRetests();
    endRestart();
    if (!m_roleSince && activation.token != Term{})
        m_roleSince = ticksNow();
    m_up = activation;
    m_mayFreeMounts = false;
    tellAwaited();
    m_isUpTold = false;
    m_isWorkTold = false;
    m_isHalted = false;
    if (!m_descent && isAnyActive())
        beginDescent(u"a newer activation"_s);
    else
        advance();
}

/// Its drivers leave alone what they will have.
void DriverChain::tellAwaited()
{
    for (const ManagedDriver *driver : drivers())
        driver->driver().setAwaited(m_up.has_value());
}

void DriverChain::advance()
{
    m_isHeldByMount = false;
    if (m_busy || m_retryTimer.isActive())
        return;
    if (m_descent)
        advanceDown();
    else if (!exchange() && m_up && !m_isHalted)
        advanceUp();
}

void DriverChain::advanceUp()
{
    std::vector<ManagedDriver *> all = drivers();
    m_list.updateProbations(m_place);
    // R16: the service continues without a new driver that must not start, unless that is vital.
    std::erase_if(all, [](const ManagedDriver *driver) {
        return driver->probation.isWaiting()
            || (driver->probation.isHeldBack() && !driver->isVital());
    });
    if (std::ranges::any_of(all, [](const ManagedDriver *driver) {
            return driver->isVital() && driver->isTried() && driver->isCheckOverdue();
        }))
        return;
    // In the order of the file, but for one that has just failed and that nothing rests on: its
    // start may hang, and the service does not wait for it.
    auto next = std::find_if(all.begin(), all.end(), [](const ManagedDriver *driver) {
        return !driver->isTried() && (driver->isVital() || !driver->isFailureTold());
    });
    if (next == all.end())
        next = std::find_if(
            all.begin(), all.end(), [](const ManagedDriver *driver) { return !driver->isTried(); });
    if (next != all.end() && (*next)->probation.isHeldBack()) {
        m_isHalted = !(*next)->isLeaving(); // Otherwise its stop is about to be tested again.
        if (m_isHalted)
            Q_EMIT startFailed(m_up->token, (*next)->name(), (*next)->refuseStart());
        return;
    }
    // A service that failed only its check is restarted only if it stays here (R4). Its clients
    // then need the addresses, even if those come later in the file.
    if (next != all.end() && (*next)->isCheckOverdue()) {
        const auto address = std::find_if(next, all.end(), [this](const ManagedDriver *driver) {
            return !driver->isTried() && !driver->isFailureTold()
                && !driver->driver().restsOnOthers() && driver->config().waitFor.empty()
                && m_list.areMountsUsableFor(*driver);
        });
        if (address != all.end())
            next = address;
    }
    const bool isServing = std::all_of(all.begin(), all.end(),
        [](const ManagedDriver *driver) { return driver->isTried() || !driver->isVital(); });
    m_isHeldByMount = next != all.end() && !m_list.areMountsUsableFor(**next);
    constexpr std::chrono::milliseconds kExitPollInterval{20};
    if (next != all.end() && isDismissedProcessLeft())
        m_retryTimer.start(kExitPollInterval);
    else if (next != all.end() && !m_isHeldByMount)
        begin(**next, Action::Start);
    // Nobody waits for what nothing rests on.
    if (isServing && !std::exchange(m_isUpTold, true)) {
        m_last = *m_up;
        // The plan of this tenure may date from a retest that its start has aborted.
        if (std::ranges::any_of(drivers(), [](auto *one) { return one->probation.isHeldBack(); }))
            Q_EMIT planDue();
        Q_EMIT started(m_up->token);
    }
    if (isServing)
        sayChecked();
}

void DriverChain::begin(ManagedDriver &driver, Action action)
{
    m_busy = &driver;
    m_action = action;
    if (action == Action::Start)
        m_last = *m_up;
    m_pending.begin([this, action](const Outcome &outcome) { onDone(action, outcome); });
    // A driver sends its own SIGKILL after half of its slice.
    std::optional<ManagedDriver::FenceLimits> limits;
    if (m_descent && m_descent->isForced) {
        const Duration slice = forcedSlice();
        limits = {slice, slice};
        m_pending.limit(slice / 2, [this] { killPossibleFuseClients(); });
    }
    driver.carryOut(action, orders(), limits, m_pending.answerer());
}

Activation DriverChain::orders() const
{
    Activation result = m_last;
    if (m_descent) {
        result.reason = m_descent->reason;
        result.isRoleEnding = m_descent->kind == DescentKind::Ordinary;
    }
    return result;
}

void DriverChain::onDone(Action action, const Outcome &outcome)
{
    ManagedDriver &driver = *std::exchange(m_busy, nullptr);
    const bool wasCut = std::exchange(m_isCut, false) && !outcome.isOk;
    if (action == Action::Start)
        onStarted(driver, outcome);
    else if (!wasCut)
        onDescended(driver, action, outcome);
    advance();
    Q_EMIT progressed();
}

void DriverChain::onStarted(ManagedDriver &driver, const Outcome &outcome)
{
    if (m_descent && driver.part != Part::None) {
        // It was cut short, or succeeded too late: the way down stops it in either case.
        driver.noteOvertaken(outcome);
        return;
    }
    if (outcome.isOk) {
        driver.noteStarted();
        return;
    }
    driver.noteNotStarted(outcome);
    if (driver.isLeaving())
        return; // exchange() stops what it may have left behind.
    m_isHalted = driver.isVital() && !driver.isCheckOverdue();
    Q_EMIT startFailed(m_up->token, driver.name(), outcome.why);
    // It may have left something behind.
    if (m_isHalted && !m_descent)
        beginRestart(u"driver %1 did not start"_s.arg(driver.name()),
            [&driver](const ManagedDriver &other) { return &other == &driver; });
}

// ---- what becomes of what was started

void DriverChain::onEnded(ManagedDriver &driver, const QString &why, const QString &output)
{
    if ((!m_descent || driver.part == Part::None) && driver.isActive())
        driver.noteEnded(why, output);
}

void DriverChain::onRevived(ManagedDriver &driver)
{
    const bool isToRun = m_up && (!m_descent || driver.part == Part::None) && driver.isActive();
    if (!isToRun || driver.phase() != Phase::Failed)
        return;
    driver.noteRevived(*m_up);
    sayChecked();
}

bool DriverChain::isWorking() const
{
    const std::vector<ManagedDriver *> all = drivers();
    return m_up && !m_descent
        && std::all_of(all.begin(), all.end(),
            [](const ManagedDriver *driver) { return !driver->isVital() || driver->isWorking(); });
}

bool DriverChain::isSteady() const
{
    return m_up && m_isUpTold && !m_descent && !m_busy && !m_isTaking
        && !m_list.isChangeDue(m_place);
}

void DriverChain::sayChecked()
{
    if (!isWorking())
        return;
    if (!std::exchange(m_isWorkTold, true)) {
        for (const ManagedDriver *driver : drivers()) {
            if (driver->phase() == Phase::Started)
                driver->driver().reassert();
        }
    }
    Q_EMIT checked(m_up->token);
}

bool DriverChain::isAnyActive() const
{
    const std::vector<ManagedDriver *> all = drivers();
    return std::any_of(
        all.begin(), all.end(), [](const ManagedDriver *driver) { return driver->isActive(); });
}

// ---- other drivers than before

void DriverChain::noteFile()
{
    m_isStuck = false;
    m_isHalted = m_isHalted || isAnyStartFailed(); // R16: the file may have ended an excuse.
}

/// Follows the file. True: nothing else may be begun now.
bool DriverChain::exchange()
{
    if (m_isStuck || m_isChangeHeld || m_isShuttingDown || !m_list.isChangeDue(m_place))
        return false;
    const auto isMeant
        = [](const ManagedDriver &driver) { return driver.isActive() && driver.isLeaving(); };
    const std::vector<ManagedDriver *> all = drivers();
    if (std::any_of(all.begin(), all.end(),
            [&](const ManagedDriver *driver) { return isMeant(*driver); })) {
        beginRestart(u"its configuration has changed"_s, isMeant);
        return true;
    }
    // From the event loop: this may be an answer of a driver that goes, and its successor must not
    // start before the end of what it still has to clear away.
    if (!std::exchange(m_isTaking, true)) {
        QMetaObject::invokeMethod(
            this,
            [this] {
                m_isTaking = false;
                // G1: another reload may have come meanwhile, which the guard does not know yet.
                if (!m_busy && !m_descent && !m_isShuttingDown && !m_isChangeHeld)
                    takeFile();
                advance();
                Q_EMIT progressed();
            },
            Qt::QueuedConnection);
    }
    return true;
}

/// Nothing of what goes is active.
void DriverChain::takeFile()
{
    const bool isAnyRemoved = std::ranges::any_of(drivers(), &ManagedDriver::isLeaving);
    const bool isAnyNew = m_list.change(m_place);
    // A master runs no clean-up, so the alarm about a removed driver's stop command would stay.
    if (isAnyRemoved && m_up && m_place == RunOn::Master)
        Q_EMIT cleanedUp(true, brokenStops());
    tellAwaited();
    m_isHalted = isAnyStartFailed();
    for (ManagedDriver *driver : drivers()) {
        if (m_up && !m_isHalted && driver->isNew()
            && driver->config().type->isAlsoStartedByOthers())
            driver->adoptAfterReload();
    }
    // Any other new driver is stopped first, because its service may already be running.
    if (isAnyNew && m_up)
        beginRestart(u"it is new"_s, [](const ManagedDriver &driver) { return driver.isNew(); });
    else if (isAnyNew)
        cleanUp();
    // Its answer may come at once, and what is new must not start before it was stopped.
    Q_EMIT planDue();
}

bool DriverChain::isAnyStartFailed() const
{
    const std::vector<ManagedDriver *> all = drivers();
    return std::any_of(all.begin(), all.end(), [](const ManagedDriver *driver) {
        return driver->isVital() && driver->isTried() && driver->phase() == Phase::Failed;
    });
}

bool DriverChain::canLetGoOfPromotable() const
{
    const std::vector<ManagedDriver *> all = drivers();
    return std::none_of(all.begin(), all.end(), [this](const ManagedDriver *driver) {
        return driver->config().runOn == RunOn::Promotable
            && (m_descent || driver == m_busy || (m_place == RunOn::Master && driver->isActive()));
    });
}

void DriverChain::takeOver(ManagedDriver &driver)
{
    driver.part = m_place != RunOn::Master && isGoingDown() ? Part::ToStop : Part::None;
    driver.driver().setAwaited(m_up.has_value());
}

void DriverChain::reconsider()
{
    m_isHalted = isAnyStartFailed();
    advance();
}

} // namespace clustd::drivers
