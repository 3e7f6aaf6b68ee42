// The part of MachineDrivers that applies a reload, and keeps the guard's plan ahead of it (G1).

#include "drivers/chain/machine_drivers.h"

#include <algorithm>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

/// R11: a running service would keep its mount busy, or write into the bare directory.
void restartUsersOfReplacedMounts(DriverChain &chain, const DriverList &list)
{
    QStringList users;
    for (const ManagedDriver *driver : chain.drivers()) {
        if (driver->isActive() && driver->driver().restsOnOthers() && list.awaitsRemount(*driver))
            users += driver->name();
    }
    if (!users.isEmpty())
        chain.restart(users, u"the configuration of its mount has changed"_s);
}

} // namespace

void MachineDrivers::reconfigure(
    const std::vector<DriverConfig> &drivers, const ProcessScope &scope)
{
    if (m_list.setFile(drivers, scope) && m_role) {
        // R1: the drivers that keep running are not started again, so their time still counts.
        const auto keepsRunning = [](const ManagedDriver *driver) {
            return driver->isActive() && !driver->isLeaving();
        };
        if (std::ranges::none_of(m_list.at(RunOn::Master), keepsRunning))
            m_roleSince = m_clock.now();
        else if (!m_roleSince && m_roleTook > Duration::zero())
            m_roleSince = m_clock.now() - m_roleTook;
    }
    if (m_startPlan == StartPlan::Current)
        m_startPlan = StartPlan::Outdated;
    DriverChain &role = chain(RunOn::Master);
    const bool isGuarded = role.isUp() || role.isAnyActive();
    // G1: the guard knows how to stop the new ones before they start.
    m_planWanted = isGuarded ? m_planCount + 1 : 0;
    role.holdChanges(isGuarded);
    for (DriverChain *chain : m_chains) {
        chain->noteFile();
        restartUsersOfReplacedMounts(*chain, m_list);
    }
    if (isGuarded)
        tellPlan();
    for (DriverChain *chain : m_chains)
        chain->advance();
}

/// R16: a retest takes the path of a reload, which tells the guard before anything starts (G1).
void MachineDrivers::retestHeldBackDrivers()
{
    const DriverChain &role = chain(RunOn::Master);
    if (!m_pause.isOn && (role.isUp() || !role.isAnyActive())
        && std::ranges::any_of(
            m_list.all(), [](const auto &one) { return one->probation.isHeldBack(); }))
        reconfigure(m_list.file(), m_list.scope());
}

void MachineDrivers::handle(const ReleaseDriver &release)
{
    for (const std::unique_ptr<ManagedDriver> &driver : m_list.all()) {
        if (m_pause.isOn || driver->name() != release.driver || !driver->probation.isHeldBack())
            continue;
        driver->probation.release();
        if (!driver->isLeaving())
            return retestHeldBackDrivers();
    }
}

void MachineDrivers::tellPlan()
{
    const DriverChain &role = chain(RunOn::Master);
    if (!role.isAnyActive() && m_planWanted <= m_planCount)
        return;
    if (const Result<guard::FencePlan> plan
        = m_list.fencePlan(role.activation(), role.finishedStopCommands()))
        Q_EMIT fencePlanChanged(role.activation().token, *plan, ++m_planCount);
}

void MachineDrivers::notePlanHeld(quint64 number)
{
    DriverChain &role = chain(RunOn::Master);
    if (number >= m_planWanted)
        role.holdChanges(false);
    if (number == m_planCount) {
        for (ManagedDriver *driver : role.drivers())
            driver->notePlanHeld();
    }
    role.advance();
    if (m_planOfStart != 0 && number >= m_planOfStart) {
        m_planOfStart = 0;
        takeRole();
    }
}

} // namespace clustd::drivers
