#pragma once

#include "drivers/contract/driver_config.h"
#include "drivers/contract/finding.h"
#include "drivers/contract/interface_address.h"
#include "drivers/contract/local_data.h"
#include "drivers/contract/process_scope.h"
#include "util/result.h"

#include <functional>
#include <memory>
#include <optional>

namespace clustd::drivers {

/// An option of `clustd init` that adds one driver to the new configuration.
struct InitOption
{
    enum class StartOrder {
        First, ///< Before the units and the virtual IP, as a database needs
        Last ///< After the virtual IP, so that the service can bind to it
    };

    QString name; ///< Without dashes: "postgresql"
    QString description; ///< The text for --help
    QString valueName; ///< The placeholder for --help: "CLUSTER"
    QString serviceKind; ///< What the value names, for messages: "PostgreSQL cluster"
    QString driverName; ///< The `name` of the new driver
    StartOrder startOrder = StartOrder::First;
    /// What happens to a running service, such as "restarts once". Empty if it keeps running.
    QString takeoverEffect = {};
};

/// A systemd drop-in that gives clustd's unit the privileges that a driver type needs.
struct DropIn
{
    QString source; ///< The path of the file in the source tree. The installed file has its name.
    QByteArray text;
    /// The drop-in is skipped if the unit has all of these capabilities, such as "cap_chown". If
    /// the list is empty, the drop-in is always installed.
    QStringList capabilities = {};
};

/// The state of the last machine of a cluster when its services return to the system.
struct HandBackContext
{
    ProcessScope scope;
    /// The address at which clients connect: the first virtual IP, or else this machine's own.
    QString clientHost;
    bool doesKeepalivedMoveAddresses = false;
};

/// The hooks through which `init`, `join` and `leave` handle the drivers of one type. Every hook
/// has a default that does nothing. A DriverConfig parameter is always a driver of this type.
///
/// Thread: the main thread of a command; the daemon never calls these hooks. They may block.
/// Owner:  static and stateless, see DriverType::provisioning().
class TypeProvisioning
{
public:
    TypeProvisioning() = default;
    TypeProvisioning(const TypeProvisioning &) = delete;
    TypeProvisioning &operator=(const TypeProvisioning &) = delete;
    virtual ~TypeProvisioning() = default;

    // The option of `init`. Each `value` is the value of that option.

    [[nodiscard]] virtual std::optional<InitOption> initOption() const;
    /// Whether @p word, which contains a slash, is a value for the option. `init` uses this to
    /// interpret the answer when it asks what to run.
    [[nodiscard]] virtual bool recognizesValue(const QString &word) const;
    /// Returns the YAML lines that follow `name` and `type`, indented by four spaces. No I/O.
    [[nodiscard]] virtual QString entryKeys(const QString &value) const;
    /// Inspects the running service and returns further lines for the entry.
    [[nodiscard]] virtual QString detectEntryKeys(const QString &value) const;
    /// Whether @p driver runs the service that @p value names, for `init --if-needed`.
    [[nodiscard]] virtual bool runsService(const DriverConfig &driver, const QString &value) const;

    // What a driver provides.

    /// Whether @p driver runs @p unit, as `init --service` names it.
    [[nodiscard]] virtual bool runsUnit(const DriverConfig &driver, const QString &unit) const;
    [[nodiscard]] virtual std::vector<InterfaceAddress> virtualIps(
        const DriverConfig &driver) const;
    /// If true, `join` compares this machine's web page with the page at the virtual IP.
    [[nodiscard]] virtual bool mayRunWebServer() const;
    /// Returns null unless @p driver replicates data that `join` must protect.
    [[nodiscard]] virtual std::unique_ptr<LocalData> localData(
        const DriverConfig &driver, const ProcessScope &scope) const;

    // Preflight checks that depend on how the machines reach each other.

    /// Checks that @p driver leaves alone the address at which the other machines reach this one.
    /// @param resolve returns the IP address behind @p host, or an empty string. It may be slow.
    [[nodiscard]] virtual QList<Finding> checkOwnAddress(const DriverConfig &driver,
        const QString &host, const std::function<QString()> &resolve) const;
    /// Checks the virtual IPs of @p driver against the @p interface that carries the heartbeats.
    [[nodiscard]] virtual QList<Finding> checkHeartbeatInterface(
        const DriverConfig &driver, const QString &interface) const;

    // Taking a service over from the system, and handing it back. These hooks must be repeatable.

    /// `init` and `join` install this drop-in before they start clustd.
    [[nodiscard]] virtual std::optional<DropIn> dropIn() const;
    /// Cleans up after clustd has started and has taken the service over.
    virtual void finishTakeover(const DriverConfig &driver) const;
    /// Makes the system run the service, now and at boot, after the last machine has left.
    /// Returns the result as a phrase that follows the service's name. Errors: System.
    [[nodiscard]] virtual Result<QString> handBack(
        const DriverConfig &driver, const HandBackContext &context) const;
    /// Checks that clients reach the service, after all drivers were handed back. Errors: System.
    [[nodiscard]] virtual Result<void> verifyHandBack(
        const DriverConfig &driver, const HandBackContext &context) const;
    /// Restarts a service with `run_on: all` on a machine that has left while others remain.
    /// Returns false if the service stays stopped.
    [[nodiscard]] virtual bool restartAfterLeaving(const DriverConfig &driver) const;
};

/// Returns a YAML scalar that means exactly @p value.
[[nodiscard]] QString yamlQuoted(const QString &value);

/// The line by which `init` enables `suspend` for a driver.
[[nodiscard]] QString suspendKeyLine();

} // namespace clustd::drivers
