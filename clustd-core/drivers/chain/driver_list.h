#pragma once

#include "drivers/chain/managed_driver.h"
#include "drivers/contract/process_scope.h"
#include "util/result.h"

#include <QObject>

#include <memory>
#include <vector>

namespace clustd::drivers {

/// Owns this machine's drivers, in configuration order, and applies reloaded configurations to
/// them. The drivers are grouped by *place*, which is their `run_on` value: the master, the other
/// machines, or all machines. A promotable driver, such as a database, is in the master's group
/// while this machine is master, and otherwise in the group for all machines.
///
/// Thread: the driver thread. Owner: MachineDrivers.
class DriverList : public QObject
{
    Q_OBJECT
public:
    DriverList(std::vector<std::unique_ptr<Driver>> drivers, const Clock &clock, QObject *parent);

    [[nodiscard]] const std::vector<std::unique_ptr<ManagedDriver>> &all() const
    {
        return m_drivers;
    }
    [[nodiscard]] std::vector<ManagedDriver *> at(RunOn placement) const;
    [[nodiscard]] RunOn placeOf(const DriverConfig &driver) const;
    [[nodiscard]] const ProcessScope &scope() const { return m_processScope; }
    /// Records whether this machine is master, which decides the group of the promotable drivers.
    void moveRole(bool isMaster) { m_isMaster = isMaster; }
    [[nodiscard]] bool isRoleHere() const { return m_isMaster; }

    /// Stores a reloaded driver configuration. The drivers change only when change() is called for
    /// their group. Returns true if a driver must be started for the first time or restarted.
    bool setFile(std::vector<DriverConfig> drivers, const ProcessScope &scope);
    /// Returns true if the drivers of the given `run_on` group differ from the configuration from
    /// setFile(). The caller must then call change().
    [[nodiscard]] bool isChangeDue(RunOn placement) const;
    /// Applies the configuration from setFile() to one `run_on` group. Deletes the removed drivers,
    /// which must be inactive, and creates the added ones. Drivers that need no restart (see
    /// driver_changes.h) only get their new settings.
    /// Returns true if the service of an added driver may already be running.
    bool change(RunOn placement);

    /// Builds the fence plan. The plan covers the existing drivers, the drivers that a reload is
    /// about to add, and the running processes. See fencePlanOf().
    [[nodiscard]] Result<guard::FencePlan> fencePlan(const Activation &activation) const;

Q_SIGNALS:
    void added(clustd::drivers::ManagedDriver *driver);

private:
    [[nodiscard]] std::vector<DriverConfig> driversConfiguredFor(RunOn placement) const;
    [[nodiscard]] ManagedDriver *find(const QString &name) const;
    ManagedDriver &add(std::unique_ptr<Driver> driver);
    void sortInConfigOrder();

    const Clock &m_clock;
    std::vector<DriverConfig> m_configuredDrivers;
    ProcessScope m_processScope;
    std::vector<std::unique_ptr<ManagedDriver>> m_drivers;
    bool m_isMaster = false;
};

} // namespace clustd::drivers
