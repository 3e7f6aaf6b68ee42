#include "drivers/chain/driver_list.h"

#include "drivers/chain/driver_changes.h"
#include "drivers/chain/fence_plan_of.h"
#include "drivers/chain/former_run.h"
#include "drivers/contract/driver_type.h"

#include <algorithm>
#include <utility>

namespace clustd::drivers {

DriverList::DriverList(
    std::vector<std::unique_ptr<Driver>> drivers, const Clock &clock, QObject *parent)
    : QObject(parent)
    , m_clock(clock)
{
    for (std::unique_ptr<Driver> &driver : drivers) {
        m_file.push_back(driver->config());
        m_scope = driver->scope();
        add(std::move(driver));
    }
}

ManagedDriver &DriverList::add(std::unique_ptr<Driver> driver)
{
    m_all.push_back(std::make_unique<ManagedDriver>(std::move(driver), m_clock, this));
    return *m_all.back();
}

RunOn DriverList::placeOf(const DriverConfig &driver) const
{
    if (driver.runOn != RunOn::Promotable)
        return driver.runOn;
    return m_isRoleHere ? RunOn::Master : RunOn::All;
}

std::vector<ManagedDriver *> DriverList::at(RunOn place) const
{
    std::vector<ManagedDriver *> result;
    for (const std::unique_ptr<ManagedDriver> &driver : m_all) {
        if (placeOf(driver->config()) == place)
            result.push_back(driver.get());
    }
    return result;
}

ManagedDriver *DriverList::find(const QString &name) const
{
    const auto found = std::find_if(
        m_all.begin(), m_all.end(), [&name](const auto &driver) { return driver->name() == name; });
    return found == m_all.end() ? nullptr : found->get();
}

bool DriverList::setFile(std::vector<DriverConfig> drivers, const ProcessScope &scope)
{
    m_file = std::move(drivers);
    m_scope = scope;
    for (const std::unique_ptr<ManagedDriver> &driver : m_all)
        driver->setLeaving(std::none_of(m_file.begin(), m_file.end(),
            [&driver](const DriverConfig &fresh) { return goesOn(driver->config(), fresh); }));
    return std::any_of(m_file.begin(), m_file.end(), [this](const DriverConfig &fresh) {
        const ManagedDriver *known = find(fresh.name);
        return known == nullptr || known->isLeaving();
    });
}

/// Of what still runs at another place nothing, until that has let go of it.
std::vector<DriverConfig> DriverList::fileAt(RunOn place) const
{
    std::vector<DriverConfig> result;
    for (const DriverConfig &driver : m_file) {
        const ManagedDriver *known = find(driver.name);
        if (placeOf(driver) == place && (known == nullptr || placeOf(known->config()) == place))
            result.push_back(driver);
    }
    return result;
}

bool DriverList::isChangeDue(RunOn place) const
{
    const std::vector<ManagedDriver *> here = at(place);
    const std::vector<DriverConfig> file = fileAt(place);
    return !std::equal(here.begin(), here.end(), file.begin(), file.end(),
        [](const ManagedDriver *driver, const DriverConfig &fresh) {
            return driver->config() == fresh;
        });
}

bool DriverList::change(RunOn place)
{
    std::vector<DriverConfig> added;
    std::vector<bool> isKnown; // Where it has just been stopped, nothing of it can run.
    for (const DriverConfig &fresh : fileAt(place)) {
        ManagedDriver *known = find(fresh.name);
        if (known != nullptr && !known->isLeaving()) {
            known->adjust(fresh);
            continue;
        }
        added.push_back(fresh);
        isKnown.push_back(
            known != nullptr && !known->isUnknown() && !fresh.type->isAlsoStartedByOthers());
    }
    const auto isGone = [this, place](const std::unique_ptr<ManagedDriver> &driver) {
        return driver->isLeaving() && placeOf(driver->config()) == place;
    };
    for (const std::unique_ptr<ManagedDriver> &driver : m_all) {
        if (!isGone(driver))
            continue;
        driver->retire();
        for (const DriverConfig &fresh : added)
            passOnNotes(driver->config(), fresh, m_scope);
    }
    std::erase_if(m_all, isGone);
    for (std::size_t i = 0; i < added.size(); ++i) {
        ManagedDriver &driver = add(added[i].type->make(added[i], m_scope));
        driver.setNew(isKnown[i]);
        Q_EMIT this->added(&driver);
    }
    sort();
    return std::find(isKnown.begin(), isKnown.end(), false) != isKnown.end();
}

void DriverList::sort()
{
    const auto position = [this](const std::unique_ptr<ManagedDriver> &driver) {
        return std::find_if(m_file.begin(), m_file.end(),
            [&driver](const DriverConfig &fresh) { return fresh.name == driver->name(); });
    };
    std::stable_sort(m_all.begin(), m_all.end(),
        [&position](const auto &a, const auto &b) { return position(a) < position(b); });
}

Result<guard::FencePlan> DriverList::fencePlan(const Activation &activation) const
{
    std::vector<DriverConfig> drivers;
    for (const std::unique_ptr<ManagedDriver> &driver : m_all)
        drivers.push_back(driver->config());
    Result<guard::FencePlan> result = fencePlanOf(both(std::move(drivers), m_file), m_scope,
        activation, [this](const DriverConfig &driver) -> const Driver * {
            const ManagedDriver *known = find(driver.name);
            return known != nullptr && known->config() == driver ? &known->driver() : nullptr;
        });
    if (result) {
        for (const ManagedDriver *driver : at(RunOn::Master))
            driver->driver().addRunning(*result);
    }
    return result;
}

} // namespace clustd::drivers
