#pragma once

#include "drivers/chain/managed_driver.h"
#include "drivers/contract/process_scope.h"
#include "util/result.h"

#include <QObject>

#include <memory>
#include <vector>

namespace clustd::drivers {

/// The drivers of this machine in the order of the file, and what the file has by now. Each belongs
/// to one place: to the role, to the machines without it, or to all (RunOn). What is promotable
/// belongs to the role while it is here.
///
/// Thread: the drivers'. Owner: MachineDrivers.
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

    /// What the file has from now on. Each place follows once it is asked to. True: some of it is
    /// to be started, anew or for the first time.
    bool setFile(std::vector<DriverConfig> drivers, const ProcessScope &scope);
    /// Other drivers are at @p place than are to be there.
    [[nodiscard]] bool isChangeDue(RunOn place) const;
    /// Lets go of what leaves @p place, of which nothing is active, and makes what is new. What
    /// goes on (driver_changes.h) is not touched. True: something is new.
    bool change(RunOn place);

    /// See fencePlanOf(): for the drivers that are here, those that the file has instead, and the
    /// processes that run now.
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
