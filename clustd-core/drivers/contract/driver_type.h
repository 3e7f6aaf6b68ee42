#pragma once

#include "drivers/contract/activation.h"
#include "drivers/contract/driver_config.h"
#include "drivers/contract/exclusive_resource.h"
#include "drivers/contract/finding.h"
#include "drivers/contract/process_scope.h"
#include "drivers/contract/replication.h"
#include "guard/fence_plan.h"
#include "yaml/key_report.h"
#include "yaml/section.h"

#include <QList>
#include <QString>
#include <QStringList>

#include <memory>
#include <optional>
#include <span>

namespace clustd::drivers {

class Driver;
class TypeProvisioning;

/// A key of the file as people read of it: in the docs, in `clustd driver describe`, in
/// completions.
struct KeyText
{
    QString name; ///< "interface"
    QString form; ///< "name"; what may be written
    QString byDefault; ///< "none"; "required" where it must be there
    QString meaning; ///< A sentence without its full stop
};

/// Describes the key behind DriverConfig::arePortsProbed, for the types that have it.
[[nodiscard]] inline KeyText portProbeKey()
{
    return {QStringLiteral("probe"), QStringLiteral("`true`, `false`"), QStringLiteral("true"),
        QStringLiteral("whether clustd checks the service's ports and certificates on followers")};
}

/// For a driver whose entry says nothing else.
struct Advice
{
    DriverTimeouts timeouts;
    Duration checkInterval = std::chrono::seconds(1);
    int retries = 2;
    OnFailure onFailure = OnFailure::Handover; ///< Ignore: it is beside the service
    bool suspends = false;
    RunOn runOn = RunOn::Master;

    friend bool operator==(const Advice &, const Advice &) = default;
};

/// What a driver's keys are checked against beside each other.
struct Site
{
    ProcessScope scope;
    QStringList hosts; ///< At which the machines reach each other: addresses and names
    Duration fence{}; ///< D: how long stopping by force may take
};

/// One type of driver, and all that clustd knows of it: `check`, `reload`, `doctor`, `driver`, the
/// docs and the completions ask here. Stateless; one object of each lives for ever, and its line in
/// driver_types.cpp is all that the rest of clustd needs.
///
/// Thread: any.
class DriverType
{
public:
    DriverType() = default;
    DriverType(const DriverType &) = delete;
    DriverType &operator=(const DriverType &) = delete;
    virtual ~DriverType() = default;

    [[nodiscard]] virtual QString name() const = 0; ///< As in `type: exec`
    [[nodiscard]] virtual QString summary() const = 0; ///< What it starts, in half a sentence
    /// Those beside the common ones; any other key is refused.
    [[nodiscard]] virtual QList<KeyText> keys() const = 0;

    /// Reads its keys. What is wrong with one goes to @p section, and its default stands in for it.
    [[nodiscard]] virtual Settings read(
        const yaml::Section &section, yaml::Reading &reading) const = 0;
    /// Defaults of a type that knows better than clustd what it takes.
    [[nodiscard]] virtual Advice advice(const Settings &own) const;
    /// Once it is started, files may be there that were not: on what it mounts.
    [[nodiscard]] virtual bool mayBringFiles(const Settings & /*own*/) const { return false; }
    /// What its commands in the guard's plan take on an ordinary machine; 0: hardly anything.
    [[nodiscard]] virtual Duration fenceTime(const Settings & /*own*/) const { return {}; }
    /// U1: why a driver with these settings cannot be suspended; empty if it can.
    [[nodiscard]] virtual QString suspensionObstacle(const Settings &own) const;
    /// G10: the same for the service as it is installed on this machine. The call blocks.
    /// @param suspended see Driver::suspensionObstacle()
    [[nodiscard]] virtual QString inspectSuspensionObstacle(
        const DriverConfig & /*driver*/, const QList<ExclusiveResource> & /*suspended*/) const
    {
        return {};
    }
    /// Whether a suspension has processes of this type to freeze.
    [[nodiscard]] virtual bool hasProcesses() const { return true; }
    /// The driver runs on every machine, and what it does on the master is more than that: its
    /// driver heeds Activation::isOfMaster() and isRoleEnding.
    [[nodiscard]] virtual bool isPromotable(const Settings & /*own*/) const { return false; }
    /// The service keeps data of its own on each machine, and replicates them.
    [[nodiscard]] virtual std::optional<DataKept> data(const Settings & /*own*/) const
    {
        return {};
    }
    /// What nobody else may have while it has it; checkDrivers() and others compare it.
    [[nodiscard]] virtual QList<ExclusiveResource> owned(const Settings & /*own*/) const
    {
        return {};
    }
    /// Returns the IP addresses at which clients reach the master. Other machines probe them.
    [[nodiscard]] virtual QList<ExclusiveResource> clientAddresses(const Settings & /*own*/) const
    {
        return {};
    }
    /// Returns the virtual IPs that the status shows. Unlike owned(), it never touches a disk.
    [[nodiscard]] virtual QStringList virtualIps(const Settings & /*own*/) const { return {}; }
    /// Returns true if clients find the master through this driver, by a DNS name or by an address
    /// at a provider. They then depend on it, whatever `on_failure` says.
    [[nodiscard]] virtual bool directsClients(const Settings & /*own*/) const { return false; }
    /// Returns how long clients may remember the previous master after a move.
    [[nodiscard]] virtual std::chrono::seconds clientCacheTime(const Settings & /*own*/) const
    {
        return {};
    }
    /// What its keys say together with the rest of the file.
    virtual void check(
        const DriverConfig &driver, const Site &site, const yaml::KeyReport &report) const;

    /// Whether a reload from @p running to @p fresh lets it go on: true only where
    /// nothing that runs depends on what has changed.
    [[nodiscard]] virtual bool isSameService(const Settings &running, const Settings &fresh) const;
    /// Others start it too, under a name of its own: a unit, a container. So one that a reload
    /// names instead may run already.
    [[nodiscard]] virtual bool isAlsoStartedByOthers() const { return false; }
    /// What it starts needs no clustd: it can be taken over as it runs, and left running.
    [[nodiscard]] virtual bool standsAlone() const { return isAlsoStartedByOthers(); }

    /// A few words on what this one starts, for people: "nginx.service", "10.0.0.100/24 on eth0".
    [[nodiscard]] virtual QString describe(const DriverConfig &driver) const = 0;
    /// Whether this machine has what it needs, found out without starting anything. May take a
    /// second.
    [[nodiscard]] virtual QList<Finding> examine(
        const DriverConfig &driver, const ProcessScope &scope) const;

    /// The hooks for `init`, `join` and `leave`. The default suits a service that needs none.
    [[nodiscard]] virtual const TypeProvisioning &provisioning() const;

    [[nodiscard]] virtual std::unique_ptr<Driver> make(
        const DriverConfig &driver, const ProcessScope &scope) const = 0;

    /// Adds what the guard must do, without the daemon and without a network, so that nothing of
    /// this driver stays active. It depends on the file alone: the plan is with the guard before
    /// anything starts (G1 of docs/RULES.md). False if it does not fit.
    [[nodiscard]] virtual bool addFence(guard::FencePlan &plan, const DriverConfig &driver,
        const ProcessScope &scope, const Activation &activation) const = 0;
};

using DriverTypes = std::span<const DriverType *const>;

} // namespace clustd::drivers
