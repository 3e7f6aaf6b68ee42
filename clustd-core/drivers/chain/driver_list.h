#pragma once

#include "drivers/chain/managed_driver.h"
#include "drivers/contract/process_scope.h"
#include "util/result.h"

#include <QObject>

#include <memory>
#include <vector>

namespace clustd::drivers {

/// Owns this machine's drivers, in configuration order, and applies reloaded configurations to
/// them.
///
/// The drivers form three groups by their `run_on` value: those that run on the master, on the
/// other machines, or on all machines. A promotable driver, such as a database, runs everywhere and
/// is promoted on the master. It belongs to the group RunOn::Master while this machine is master,
/// and to RunOn::All otherwise.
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
    /// Moves the promotable drivers, such as databases, to the group RunOn::Master if @p isMaster
    /// is true, and to RunOn::All otherwise. It starts and stops nothing.
    void moveRole(bool isMaster) { m_isMaster = isMaster; }
    /// Tells each driver its duty on a machine that has @p role.
    void assignDuties(Duty::Role role) const;
    [[nodiscard]] bool isRoleHere() const { return m_isMaster; }

    /// R11: returns the names of the `run_on: all` mounts on which @p driver depends.
    [[nodiscard]] QStringList mountsBefore(const ManagedDriver &driver) const;
    [[nodiscard]] bool areMountsUsableFor(const ManagedDriver &driver) const;
    /// Returns true if a reload replaces a mount of @p driver, and has not unmounted it yet.
    [[nodiscard]] bool awaitsRemount(const ManagedDriver &driver) const;
    /// Returns true if another chain is still stopping a driver that depends on @p mount.
    [[nodiscard]] bool isMountUserStopping(const ManagedDriver &mount) const;

    /// R16: lets each new driver of a group that is stopped wait for an earlier one that has
    /// failed.
    void updateProbations(RunOn placement) const;

    [[nodiscard]] const std::vector<DriverConfig> &file() const { return m_configuredDrivers; }
    /// Stores a reloaded driver configuration, which change() applies later.
    /// Returns true if the new configuration adds a driver or requires a driver to restart.
    bool setFile(std::vector<DriverConfig> drivers, const ProcessScope &scope);
    /// Returns true if a reload has changed the drivers of one `run_on` group, and change() has not
    /// applied that change yet.
    [[nodiscard]] bool isChangeDue(RunOn placement) const;
    /// Creates, updates and deletes the drivers of one `run_on` group to match the configuration
    /// from setFile(). Drivers that the reload removes or restarts must already be inactive.
    ///
    /// Returns true if the service of a newly created driver may already be running outside
    /// clustd's control. The caller must then stop that service before starting the driver.
    bool change(RunOn placement);

    /// Builds the fence plan. The plan covers the existing drivers, the drivers that a reload is
    /// about to add, and the running processes. See fencePlanOf().
    /// @param omitted the names of drivers that the plan need not stop
    [[nodiscard]] Result<guard::FencePlan> fencePlan(
        const Activation &activation, const QStringList &omitted = {}) const;

Q_SIGNALS:
    void added(clustd::drivers::ManagedDriver *driver);

private:
    [[nodiscard]] std::vector<DriverConfig> driversConfiguredFor(RunOn placement) const;
    [[nodiscard]] ManagedDriver *find(const QString &name) const;
    [[nodiscard]] bool isRemountedUnder(
        const ManagedDriver &mount, const ManagedDriver &user) const;
    ManagedDriver &add(std::unique_ptr<Driver> driver);
    void sortInConfigOrder();
    [[nodiscard]] election::Probation probationFor(const DriverConfig &created) const;

    const Clock &m_clock;
    std::vector<DriverConfig> m_configuredDrivers;
    ProcessScope m_processScope;
    std::vector<std::unique_ptr<ManagedDriver>> m_drivers;
    bool m_isMaster = false;
    bool m_keepsService = false; ///< See election::Probation; it holds for the latest file.
};

} // namespace clustd::drivers
