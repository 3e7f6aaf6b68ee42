#include "drivers/chain/driver_list.h"

#include "drivers/chain/driver_changes.h"
#include "drivers/chain/fence_plan_of.h"
#include "drivers/chain/former_run.h"
#include "drivers/contract/driver_type.h"
#include "drivers/contract/mount_provider.h"
#include "util/find_by.h"

#include <algorithm>
#include <utility>

namespace clustd::drivers {

DriverList::DriverList(
    std::vector<std::unique_ptr<Driver>> drivers, const Clock &clock, QObject *parent)
    : QObject(parent)
    , m_clock(clock)
{
    for (std::unique_ptr<Driver> &driver : drivers) {
        m_configuredDrivers.push_back(driver->config());
        m_processScope = driver->scope();
        add(std::move(driver));
    }
}

ManagedDriver &DriverList::add(std::unique_ptr<Driver> driver)
{
    m_drivers.push_back(std::make_unique<ManagedDriver>(std::move(driver), m_clock, this));
    return *m_drivers.back();
}

RunOn DriverList::placeOf(const DriverConfig &driver) const
{
    if (driver.runOn != RunOn::Promotable)
        return driver.runOn;
    return m_isMaster ? RunOn::Master : RunOn::All;
}

std::vector<ManagedDriver *> DriverList::at(RunOn placement) const
{
    std::vector<ManagedDriver *> result;
    for (const std::unique_ptr<ManagedDriver> &driver : m_drivers) {
        if (placeOf(driver->config()) == placement)
            result.push_back(driver.get());
    }
    return result;
}

ManagedDriver *DriverList::find(const QString &name) const
{
    const auto found = std::find_if(m_drivers.begin(), m_drivers.end(),
        [&name](const auto &driver) { return driver->name() == name; });
    return found == m_drivers.end() ? nullptr : found->get();
}

void DriverList::assignDuties(Duty::Role role) const
{
    QStringList mounts;
    for (const std::unique_ptr<ManagedDriver> &driver : m_drivers) {
        const DriverConfig &config = driver->config();
        const bool isStoppedHere = role == Duty::Role::Follower && config.runOn == RunOn::Master;
        if (isStoppedHere)
            mounts += mountsOf(config);
        driver->setDuty({role, isStoppedHere ? mounts : QStringList()});
    }
}

QStringList DriverList::mountsBefore(const ManagedDriver &driver) const
{
    QStringList mounts;
    for (const DriverConfig &earlier : m_configuredDrivers) {
        if (earlier.name == driver.name())
            return mounts;
        if (earlier.runOn == RunOn::All && earlier.onFailure == OnFailure::Handover
            && !providedMount(earlier).isEmpty())
            mounts += earlier.name;
    }
    return {};
}

bool DriverList::isRemountedUnder(const ManagedDriver &mount, const ManagedDriver &user) const
{
    const DriverConfig &old = mount.config();
    if (&mount == &user || !mount.isLeaving() || !mount.isActive())
        return false;
    for (const DriverConfig &configured : m_configuredDrivers) {
        const bool isUser = configured.name == user.name();
        if (isRemount(old, configured))
            return isUser || old.runOn == RunOn::All || old.runOn == placeOf(user.config());
        if (isUser)
            break;
    }
    return false;
}

bool DriverList::awaitsRemount(const ManagedDriver &driver) const
{
    return std::ranges::any_of(
        m_drivers, [&](const auto &mount) { return isRemountedUnder(*mount, driver); });
}

bool DriverList::areMountsUsableFor(const ManagedDriver &driver) const
{
    // A chain starts its own mounts in order, but a reload may not have given it all of them yet.
    for (const DriverConfig &earlier : m_configuredDrivers) {
        if (earlier.name == driver.name())
            break;
        if (earlier.runOn != placeOf(driver.config()) || earlier.onFailure != OnFailure::Handover
            || providedMount(earlier).isEmpty())
            continue;
        if (const ManagedDriver *mount = find(earlier.name); mount == nullptr || mount->isLeaving())
            return false;
    }
    return !awaitsRemount(driver)
        && std::ranges::all_of(mountsBefore(driver), [this](const QString &name) {
               const ManagedDriver *mount = find(name);
               // R16: only an older driver gets here while a new mount is excused.
               return mount != nullptr
                   && (mount->isExcused() || (!mount->isLeaving() && mount->isMountUsable()));
           });
}

bool DriverList::isMountUserStopping(const ManagedDriver &mount) const
{
    return mount.config().runOn == RunOn::All
        && std::ranges::any_of(m_drivers, [&](const std::unique_ptr<ManagedDriver> &user) {
               return placeOf(user->config()) != RunOn::All && user->isActive()
                   && user->part == ManagedDriver::Part::ToStop
                   && (mountsBefore(*user).contains(mount.name())
                       || isRemountedUnder(mount, *user));
           });
}

void DriverList::updateProbations(RunOn placement) const
{
    const auto isUnproven = [this](const QString &name) {
        const ManagedDriver *mount = find(name);
        return mount == nullptr || mount->probation.isUnstarted() || mount->isExcused();
    };
    bool isBlocked = false;
    for (ManagedDriver *driver : at(placement)) {
        if (driver->probation.isUnstarted() && !driver->probation.isHeldBack() && !driver->isNew())
            driver->probation.recordStopped(isBlocked
                || (placement != RunOn::All
                    && std::ranges::any_of(mountsBefore(*driver), isUnproven)));
        isBlocked = isBlocked
            || (driver->isExcused() && driver->config().onFailure == OnFailure::Handover);
    }
}

election::Probation DriverList::probationFor(const DriverConfig &created) const
{
    const ManagedDriver *existing = find(created.name);
    // A changed driver that the service can do without waits for new ones like a new driver.
    if (existing != nullptr && !existing->probation.isUnstarted() && existing->isVital())
        return {};
    if (existing != nullptr && existing->config() == created)
        return existing->probation;
    election::Probation probation(m_keepsService, m_isMaster);
    if (created.runOn == RunOn::Promotable)
        probation.release();
    return probation;
}

bool DriverList::setFile(std::vector<DriverConfig> drivers, const ProcessScope &scope)
{
    m_configuredDrivers = std::move(drivers);
    m_processScope = scope;
    // R16: a driver that is held back is created again, which repeats the test of its stop.
    for (const std::unique_ptr<ManagedDriver> &driver : m_drivers)
        driver->setRemovedByReload(driver->probation.isHeldBack()
            || std::ranges::none_of(m_configuredDrivers, [&driver](const DriverConfig &configured) {
                   return goesOn(driver->config(), configured);
               }));
    const auto isStopped
        = [](const auto &driver) { return driver->isVital() && driver->isLeaving(); };
    const auto serves = [this](const auto &driver) {
        return !driver->isExcused() && (driver->isActive() || !m_isMaster);
    };
    const auto addsData = [this](const DriverConfig &configured) {
        return configured.runOn == RunOn::Promotable && find(configured.name) == nullptr;
    };
    m_keepsService = std::ranges::none_of(m_drivers, isStopped)
        && std::ranges::any_of(m_drivers, serves)
        && std::ranges::none_of(m_configuredDrivers, addsData);
    // A driver that the service must start may need the new ones before it, and any of them may
    // replace a removed one.
    bool isNeeded = std::ranges::any_of(m_drivers, [this](const auto &driver) {
        return driver->isVital()
            && !findBy(m_configuredDrivers, &DriverConfig::name, driver->name());
    });
    for (auto later = m_configuredDrivers.rbegin(); later != m_configuredDrivers.rend(); ++later) {
        ManagedDriver *driver = find(later->name);
        if (driver != nullptr && isNeeded)
            driver->require();
        isNeeded = isNeeded
            || (!m_keepsService && (driver == nullptr || !goesOn(driver->config(), *later)));
    }
    // A start may be waiting for the very check that this reload corrects.
    for (const DriverConfig &configured : m_configuredDrivers) {
        ManagedDriver *driver = find(configured.name);
        if (driver != nullptr && !driver->isLeaving() && driver->phase() == Phase::Starting
            && driver->driver().canAdjustWhileStarting())
            driver->applyConfigWithoutRestart(configured);
    }
    return std::any_of(m_configuredDrivers.begin(), m_configuredDrivers.end(),
        [this](const DriverConfig &configured) {
            const ManagedDriver *existing = find(configured.name);
            return existing == nullptr || existing->isLeaving();
        });
}

/// Returns the drivers that the configuration assigns to the `run_on` group @p placement. If a
/// reload has changed a driver's `run_on`, the driver is omitted until change() has removed it from
/// its old group.
std::vector<DriverConfig> DriverList::driversConfiguredFor(RunOn placement) const
{
    std::vector<DriverConfig> result;
    for (const DriverConfig &driver : m_configuredDrivers) {
        const ManagedDriver *existing = find(driver.name);
        if (placeOf(driver) == placement
            && (existing == nullptr || placeOf(existing->config()) == placement))
            result.push_back(driver);
    }
    return result;
}

bool DriverList::isChangeDue(RunOn placement) const
{
    const auto isUpToDate = [](const auto &driver, const DriverConfig &configured) {
        return driver->config() == configured
            && !(driver->probation.isHeldBack() && driver->isLeaving());
    };
    // Each step of a chain asks, so the usual answer must not need a search for each driver.
    return !std::ranges::equal(m_drivers, m_configuredDrivers, isUpToDate)
        && !std::ranges::equal(at(placement), driversConfiguredFor(placement), isUpToDate);
}

bool DriverList::change(RunOn placement)
{
    std::vector<DriverConfig> added;
    // For each added driver, whether its service is known to be stopped. This requires both:
    // - The driver replaces a stopped driver of the same name.
    // - Only clustd can start the service. That is not true of a systemd unit, for example.
    std::vector<bool> isKnownStopped;
    std::vector<std::pair<election::Probation, QString>> probations;
    for (const DriverConfig &configured : driversConfiguredFor(placement)) {
        ManagedDriver *existing = find(configured.name);
        if (existing != nullptr && !existing->isLeaving()) {
            existing->applyConfigWithoutRestart(configured);
            continue;
        }
        added.push_back(configured);
        probations.emplace_back(
            probationFor(configured), existing ? existing->stopTestFailure : QString());
        isKnownStopped.push_back(existing != nullptr && !existing->isServiceStateUnknown()
            && !configured.type->isAlsoStartedByOthers());
    }
    const auto isRemoved = [this, placement](const std::unique_ptr<ManagedDriver> &driver) {
        return driver->isLeaving() && placeOf(driver->config()) == placement;
    };
    for (const std::unique_ptr<ManagedDriver> &driver : m_drivers) {
        if (!isRemoved(driver))
            continue;
        driver->prepareForDeletion();
        for (const DriverConfig &configured : added)
            transferDriverStateFiles(driver->config(), configured, m_processScope);
    }
    std::erase_if(m_drivers, isRemoved);
    for (std::size_t i = 0; i < added.size(); ++i) {
        ManagedDriver &driver = add(added[i].type->make(added[i], m_processScope));
        driver.markAddedByReload(isKnownStopped[i]);
        std::tie(driver.probation, driver.stopTestFailure) = probations[i];
        driver.probation.beginRetest();
        Q_EMIT this->added(&driver);
    }
    sortInConfigOrder();
    return std::find(isKnownStopped.begin(), isKnownStopped.end(), false) != isKnownStopped.end();
}

void DriverList::sortInConfigOrder()
{
    const auto position = [this](const std::unique_ptr<ManagedDriver> &driver) {
        return std::find_if(m_configuredDrivers.begin(), m_configuredDrivers.end(),
            [&driver](
                const DriverConfig &configured) { return configured.name == driver->name(); });
    };
    std::stable_sort(m_drivers.begin(), m_drivers.end(),
        [&position](const auto &a, const auto &b) { return position(a) < position(b); });
}

Result<guard::FencePlan> DriverList::fencePlan(
    const Activation &activation, const QStringList &omitted) const
{
    std::vector<DriverConfig> drivers;
    drivers.reserve(m_drivers.size());
    for (const std::unique_ptr<ManagedDriver> &driver : m_drivers)
        drivers.push_back(driver->config());
    drivers = both(std::move(drivers), m_configuredDrivers);
    std::erase_if(drivers, [&](const DriverConfig &driver) {
        // G1: a driver that is held back starts only after setFile() has put it into a plan again.
        const ManagedDriver *existing = find(driver.name);
        return omitted.contains(driver.name)
            || (existing != nullptr && existing->config() == driver
                && existing->probation.isHeldBack() && !existing->isLeaving());
    });
    Result<guard::FencePlan> result = fencePlanOf(
        drivers, m_processScope, activation, [this](const DriverConfig &driver) -> const Driver * {
            const ManagedDriver *existing = find(driver.name);
            return existing != nullptr && existing->config() == driver ? &existing->driver()
                                                                       : nullptr;
        });
    if (result) {
        for (const ManagedDriver *driver : at(RunOn::Master))
            driver->driver().addRunning(*result);
    }
    return result;
}

} // namespace clustd::drivers
