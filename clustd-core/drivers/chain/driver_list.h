#pragma once

#include "drivers/chain/managed_driver.h"
#include "drivers/contract/process_scope.h"
#include "util/result.h"

#include <QObject>

#include <memory>
#include <vector>

namespace clustd::drivers {

/// This machine's drivers in configuration order, and the configuration that they are to follow.
/// Each driver belongs to one *place* (RunOn): the master, the other machines, or all machines. A
/// promotable driver belongs to the master's place while this machine is master.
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
    [[nodiscard]] std::vector<ManagedDriver *> at(RunOn place) const;
    [[nodiscard]] RunOn placeOf(const DriverConfig &driver) const;
    [[nodiscard]] const ProcessScope &scope() const { return m_scope; }
    void moveRole(bool isHere) { m_isRoleHere = isHere; }
    [[nodiscard]] bool isRoleHere() const { return m_isRoleHere; }

    /// Sets the new configuration, which change() then applies to each place. Returns true if a
    /// driver must be started for the first time or restarted.
    bool setFile(std::vector<DriverConfig> drivers, const ProcessScope &scope);
    /// True if the drivers at @p place differ from the configuration.
    [[nodiscard]] bool isChangeDue(RunOn place) const;
    /// Deletes the drivers that were removed from @p place, which must be inactive, and creates the
    /// added ones. Drivers that keep running (driver_changes.h) only get their new settings.
    /// Returns true if the service of an added driver may already be running.
    bool change(RunOn place);

    /// Builds a fence plan (see fencePlanOf()) that covers the existing drivers, the newly
    /// configured ones, and the processes that run now.
    [[nodiscard]] Result<guard::FencePlan> fencePlan(const Activation &activation) const;

Q_SIGNALS:
    void added(clustd::drivers::ManagedDriver *driver);

private:
    [[nodiscard]] std::vector<DriverConfig> configuredAt(RunOn place) const;
    [[nodiscard]] ManagedDriver *find(const QString &name) const;
    ManagedDriver &add(std::unique_ptr<Driver> driver);
    void sortByConfiguration();

    const Clock &m_clock;
    std::vector<DriverConfig> m_configured;
    ProcessScope m_scope;
    std::vector<std::unique_ptr<ManagedDriver>> m_drivers;
    bool m_isRoleHere = false;
};

} // namespace clustd::drivers
