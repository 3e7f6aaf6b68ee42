#pragma once

#include "drivers/contract/driver_config.h"
#include "drivers/contract/finding.h"
#include "drivers/contract/interface_address.h"
#include "drivers/contract/local_data.h"
#include "drivers/contract/process_scope.h"
#include "util/result.h"

#include <QJsonObject>

#include <functional>
#include <memory>
#include <optional>

namespace clustd::drivers {

/// An option of `clustd init` that adds one driver to the new configuration.
struct InitOption
{
    enum class StartOrder {
        /// The driver starts before the systemd units and the virtual IP, as a database must.
        First,
        /// The driver starts after the virtual IP, so that its service can bind to that address.
        Last
    };

    /// The option's name without the leading dashes, such as "postgresql".
    QString name;
    QString description; ///< The text for --help
    /// The placeholder for the option's value in --help, such as "CLUSTER".
    QString valueName;
    /// The kind of service that the option selects, as messages call it: "PostgreSQL cluster".
    QString serviceKindLabel;
    /// The value of the `name` key in the new driver's configuration.
    QString driverName;
    StartOrder startOrder = StartOrder::First;
    /// A phrase that tells the user what happens to the running service when clustd takes it over,
    /// such as "restarts once". Empty if the service keeps running.
    QString takeoverEffect = {};
};

/// A systemd drop-in that gives clustd's unit the privileges that a driver type needs.
struct SystemdDropIn
{
    /// The drop-in's path in the source tree. The installed file gets the same file name.
    QString pathInClustdRepository;
    QByteArray content;
    /// The drop-in is skipped if the unit has all of these capabilities, such as "cap_chown". If
    /// the list is empty, the drop-in is always installed.
    QStringList requiredCapabilities = {};
    /// If true, a missing file is installed even if the unit has those capabilities.
    bool isAlwaysNeeded = false;
    /// The SHA-256 sums, in hexadecimal, of the contents that earlier releases installed. A file
    /// with such a sum has not been edited, so it is replaced.
    QByteArrayList outdatedChecksums = {};
    /// Precedes the name of the installed file. systemd applies drop-ins in alphabetical order.
    QString installedNamePrefix = {};
};

/// The arguments for handing services back to the operating system, which happens when the last
/// machine leaves the cluster.
struct HandBackContext
{
    ProcessScope processScope;
    /// The address at which clients connect: the first virtual IP, or else this machine's own.
    QString serviceAddress;
    bool areVipsManagedByKeepalived = false;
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

    // The next hooks implement the type's option of `clustd init`, such as --postgresql. The
    // parameter `value` is always the value that the user gave for that option.

    [[nodiscard]] virtual std::optional<InitOption> initCommandOption() const;
    /// Returns true if @p word is a valid value for this type's option, such as "15/main" for
    /// --postgresql. Interactive `clustd init` uses this hook to infer the driver type from the
    /// user's answer. The hook is called only for words that contain a slash.
    [[nodiscard]] virtual bool isValidInitOptionValue(const QString &word) const;
    /// Returns the YAML lines for the new driver's configuration entry, apart from `name` and
    /// `type`. The lines are indented by four spaces. The function does no I/O.
    [[nodiscard]] virtual QString driverConfigYaml(const QString &value) const;
    /// Inspects the running service, and returns additional YAML lines for the new driver's
    /// configuration entry.
    [[nodiscard]] virtual QString configYamlFromRunningService(const QString &value) const;
    /// Returns true if the driver already runs the service that the option's value names. Used by
    /// `clustd init --if-needed`.
    [[nodiscard]] virtual bool runsServiceNamedByInitOption(
        const DriverConfig &driver, const QString &value) const;

    // The next hooks describe what an already configured driver runs.

    /// Returns true if the driver runs the given systemd unit. The unit is named as in `clustd init
    /// --service`.
    [[nodiscard]] virtual bool runsUnit(const DriverConfig &driver, const QString &unit) const;
    [[nodiscard]] virtual std::vector<InterfaceAddress> virtualIps(
        const DriverConfig &driver) const;
    /// Returns true if drivers of this type may run a web server. `clustd join` then compares the
    /// page that this machine serves with the page at the virtual IP.
    [[nodiscard]] virtual bool mayServeHttp() const;
    /// Returns an object through which `clustd join` inspects and protects the driver's local data.
    /// Returns null if the driver does not replicate data.
    [[nodiscard]] virtual std::unique_ptr<LocalData> createLocalDataAccess(
        const DriverConfig &driver, const ProcessScope &scope) const;

    // The next hooks check that a driver's addresses suit the cluster's network.

    /// Checks that the driver does not manage this machine's own cluster address, through which the
    /// other machines reach it.
    /// @param resolve returns the IP address of `host`, or an empty string. It may be slow.
    [[nodiscard]] virtual QList<Finding> checkOwnAddressNotManaged(const DriverConfig &driver,
        const QString &host, const std::function<QString()> &resolve) const;
    /// Warns if the driver's virtual IPs and the cluster's heartbeats use different network
    /// interfaces. If only the interface of the virtual IPs fails, the heartbeats continue, so the
    /// master might stay master although clients cannot reach it.
    /// @param interface the interface that carries the heartbeats
    [[nodiscard]] virtual QList<Finding> checkHeartbeatInterface(
        const DriverConfig &driver, const QString &interface) const;

    // The next hooks move a service from the operating system's control to clustd's, and back.
    // Calling one of them twice must be harmless.

    /// Returns the systemd drop-in that clustd's unit needs for this driver type, if any. `clustd
    /// init` and `clustd join` install it before they start clustd.
    [[nodiscard]] virtual std::optional<SystemdDropIn> systemdDropIn() const;
    /// Cleans up after clustd has taken the service over from the operating system. For example,
    /// the PostgreSQL hook clears the failed state of the distribution's systemd unit.
    virtual void cleanUpAfterAdoptingService(const DriverConfig &driver) const;
    /// Returns whether and how the service runs before `clustd init` takes it over. The result is
    /// stored on disk for restoreServiceState(). A type with initCommandOption() needs both hooks.
    [[nodiscard]] virtual QJsonObject captureServiceState(const DriverConfig &driver) const;
    /// Returns the service to the captured @p state after a failed `clustd init` has stopped
    /// clustd. Returns a phrase like handServiceBackToOs(). Errors: System.
    [[nodiscard]] virtual Result<QString> restoreServiceState(
        const DriverConfig &driver, const QJsonObject &state, const HandBackContext &context) const;
    /// Returns a phrase that announces how dissolving the cluster will interrupt the service, such
    /// as "restarts once". Empty if the service keeps running.
    [[nodiscard]] virtual QString handBackEffect(const DriverConfig &driver) const;
    /// Makes the operating system run the service, now and at boot, after the last machine has left
    /// the cluster. Returns a phrase for the user, which is printed after the service's name.
    /// Errors: System.
    [[nodiscard]] virtual Result<QString> handServiceBackToOs(
        const DriverConfig &driver, const HandBackContext &context) const;
    /// Checks that clients can still reach the service. Called after handServiceBackToOs() has
    /// returned all services to the operating system. Errors: System.
    [[nodiscard]] virtual Result<void> verifyServiceStillReachable(
        const DriverConfig &driver, const HandBackContext &context) const;
    /// Restarts a service with `run_on: all` after this machine has left a cluster that still has
    /// other machines. Returns false if the service stays stopped.
    [[nodiscard]] virtual bool tryRestartAfterLeavingCluster(const DriverConfig &driver) const;
};

/// Returns the usual result of TypeProvisioning::restoreServiceState().
[[nodiscard]] QString restoredServiceText(bool wasRunning);

/// Returns a YAML scalar that means exactly @p value.
[[nodiscard]] QString yamlQuoted(const QString &value);

/// Returns the YAML line `suspend: true`, which `clustd init` adds to a driver's entry to allow
/// suspension of its service.
[[nodiscard]] QString yamlLineAllowingSuspension();

} // namespace clustd::drivers
