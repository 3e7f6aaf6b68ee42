// The part of MachineDrivers that reports the state of the drivers, to the daemon and to each
// other.

#include "drivers/chain/machine_drivers.h"
#include "drivers/contract/adopting_start.h"
#include "drivers/contract/database_server.h"
#include "drivers/contract/mount_provider.h"
#include "drivers/contract/service_observer.h"
#include "drivers/contract/start_observer.h"

#include <algorithm>
#include <utility>

namespace clustd::drivers {

namespace {

/// Replaces the usual start time of a database whose crash recovery has outlasted its checks. A
/// restart repeats that recovery, so a slow promotion in the past must not delay the failover (R1).
/// It applies only if the daemon does not wait for the recovery (R12).
constexpr Duration kStartTimeAfterCrash = std::chrono::milliseconds(1250);

constexpr std::chrono::milliseconds kRowsDelayStep{8};
constexpr std::size_t kDriversPerRowsDelayStep = 16;

void updateStartObservers(const DriverList &list)
{
    const bool isStarting = std::ranges::any_of(list.all(), [](const auto &driver) {
        return driver->config().runOn != RunOn::Master && driver->phase() == Phase::Starting;
    });
    for (const auto &driver : list.all()) {
        if (auto *observer = dynamic_cast<StartObserver *>(&driver->driver()))
            observer->setOtherDriverStarting(isStarting);
    }
}

/// A `preflight` command may need what an earlier driver is about to provide, such as a mount.
void holdPreflightCommands(const DriverList &list)
{
    bool isEarlierStarting = false;
    for (const auto &driver : list.all()) {
        driver->preflightCommand().setHeld(isEarlierStarting);
        isEarlierStarting
            = isEarlierStarting || (driver->isVital() && driver->phase() == Phase::Starting);
    }
}

/// R1: returns how long a start of @p chain takes, or zero if the last start does not tell.
Duration usualStartTime(const DriverChain &chain, Duration lastStart)
{
    const bool hasAdopted = std::ranges::any_of(chain.drivers(), [](const ManagedDriver *driver) {
        const auto *start = dynamic_cast<const AdoptingStart *>(&driver->driver());
        return driver->isVital() && start != nullptr && start->wasFoundRunning();
    });
    return hasAdopted ? Duration::zero() : lastStart;
}

/// Zero stands for an unknown time.
Duration sumIfKnown(Duration first, Duration second)
{
    return std::min(first, second) > Duration::zero() ? first + second : Duration::zero();
}

} // namespace

void MachineDrivers::updateServiceObservers() const
{
    const bool isRunning = std::ranges::all_of(m_list.all(), [](const auto &driver) {
        return driver->config().runOn == RunOn::Others
            || (driver->isVital() ? driver->isWorking() : driver->phase() != Phase::Starting);
    });
    for (const auto &driver : m_list.all()) {
        if (auto *observer = dynamic_cast<ServiceObserver *>(&driver->driver()))
            observer->setServiceRunning(isRunning);
    }
}

void MachineDrivers::connectDriver(ManagedDriver &driver)
{
    const auto chainOf
        = [this, &driver]() -> DriverChain & { return chain(m_list.placeOf(driver.config())); };
    connect(&driver, &ManagedDriver::ended, this,
        [&driver, chainOf](
            const QString &why, const QString &output) { chainOf().onEnded(driver, why, output); });
    connect(&driver, &ManagedDriver::revived, this,
        [&driver, chainOf] { chainOf().onRevived(driver); });
    connect(&driver, &ManagedDriver::passed, this, [chainOf] { chainOf().sayChecked(); });
    connect(&driver, &ManagedDriver::passedLate, this, [chainOf] { chainOf().advance(); });
    connect(&driver, &ManagedDriver::unhealthy, this, &MachineDrivers::sayFailure);
    connect(&driver, &ManagedDriver::recovered, this,
        [this](const QString &name) { say(DriverRecovered{name.toStdString()}); });
    connect(&driver, &ManagedDriver::said, this, &MachineDrivers::said);
    connect(&driver, &ManagedDriver::passed, this, [this] { updateServiceObservers(); });
    connect(&driver, &ManagedDriver::changed, this, [this] {
        updateStartObservers(m_list);
        holdPreflightCommands(m_list);
    });
    connect(&driver, &ManagedDriver::output, this, &MachineDrivers::output);
    connect(&driver, &ManagedDriver::changed, this, [this] {
        // Each report has the rows of all drivers, so a long list is reported less often.
        if (!m_rowsTimer.isActive())
            m_rowsTimer.start(kRowsDelayStep * int(m_list.all().size() / kDriversPerRowsDelayStep));
    });
    connect(&driver.driver(), &Driver::runningChanged, this, [this, &driver] {
        if (m_list.placeOf(driver.config()) == RunOn::Master)
            tellPlan();
        else // No lease is about it, so the guard needs no plan for it.
            QMetaObject::invokeMethod(&driver, &ManagedDriver::notePlanHeld, Qt::QueuedConnection);
    });
}

void MachineDrivers::reportRows()
{
    for (const RunOn place : kPlaces) {
        // R16: a new driver may wait for a mount of another chain.
        const bool isAnyWaiting = std::ranges::any_of(
            m_list.at(place), [](const ManagedDriver *one) { return one->probation.isWaiting(); });
        if (isAnyWaiting)
            m_list.updateProbations(place);
        if (isAnyWaiting || chain(place).isHeldByMount())
            chain(place).advance();
    }
    assignDuties(); // A reload may have added a driver.
    updateServiceObservers();
    Q_EMIT said(Rows{rows()});
    reportFinishedPreflight();
    reportSuspendable();
}

std::vector<control::DriverRow> MachineDrivers::rows() const
{
    std::vector<control::DriverRow> result;
    for (const std::unique_ptr<ManagedDriver> &driver : m_list.all())
        result.push_back(driver->row());
    return result;
}

void MachineDrivers::sayFailure(const QString &name, const QString &why, bool hadStarted)
{
    DriverFailed failure;
    failure.driver = name.toStdString();
    failure.why = why.toStdString();
    failure.hadStarted = hadStarted;
    failure.startTook = m_roleTook;
    for (const std::unique_ptr<ManagedDriver> &driver : m_list.all()) {
        if (driver->name() != name)
            continue;
        const DriverConfig &config = driver->config();
        failure.movesRole = driver->isVital();
        failure.isOutsideRole = m_list.placeOf(config) != RunOn::Master;
        failure.restarts = config.restarts;
        // The restart of a mount includes that of the master's drivers (R11).
        if (config.runOn == RunOn::All)
            failure.startTook = providedMount(config).isEmpty() || !m_role
                ? m_outsideTook
                : sumIfKnown(m_outsideTook, m_roleTook);
        const auto *database = dynamic_cast<const DatabaseServer *>(&driver->driver());
        if (database != nullptr && database->isRecoveringFromCrash())
            failure.startTook = kStartTimeAfterCrash;
    }
    if (failure.movesRole)
        m_roleSince.reset();
    // R12: the daemon must know of a crash recovery before it acts on any failure. A client of the
    // database may fail before the database's own check does.
    for (const ManagedDriver *driver : m_list.at(RunOn::Master)) {
        if (auto *database = dynamic_cast<DatabaseServer *>(&driver->driver())) {
            database->detectCrash();
            Q_EMIT said(Rows{rows()});
        }
    }
    say(failure);
}

/// The master's service rests on what runs everywhere, too.
void MachineDrivers::onChecked(RunOn place)
{
    const DriverChain &everywhere = chain(RunOn::All);
    if (place == RunOn::All && m_outsideSince)
        m_outsideTook = usualStartTime(
            everywhere, m_clock.now() - *std::exchange(m_outsideSince, std::nullopt));
    if (m_role && !m_isRoleWaiting && chain(RunOn::Master).isWorking()
        && (everywhere.drivers().empty() || everywhere.isWorking())) {
        if (m_roleSince && !m_list.isChangeDue(RunOn::Master))
            m_roleTook = usualStartTime(
                chain(RunOn::Master), m_clock.now() - *std::exchange(m_roleSince, std::nullopt));
        say(ServiceChecked{});
    }
    reportSuspendable();
}

} // namespace clustd::drivers
