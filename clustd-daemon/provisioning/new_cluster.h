#pragma once

#include "control/access.h"
#include "drivers/vip/vip_provisioning.h"
#include "util/instant.h"
#include "util/result.h"

#include <QByteArray>
#include <QList>
#include <QMap>
#include <QString>
#include <QUrl>

#include <optional>

/// Turns the arguments of `clustd init` into a configuration file. Thread: any; no I/O.
namespace clustd::provisioning {

struct Member
{
    QString id; ///< The machine's id. If empty, the machine uses its host name.
    QUrl uri;

    friend bool operator==(const Member &, const Member &) = default;
};

/// Parses a machine given as "[ID=]HOST[:PORT]", such as "db-2=10.0.0.2:4001" or "[2001:db8::2]".
/// The port defaults to @p usualPort.
/// Errors: Usage. The caller must set Error::where to the source of @p text.
[[nodiscard]] Result<Member> readMember(const QString &text, int usualPort = control::kUsualPort);

struct NewCluster
{
    QString name; ///< The cluster's name. If empty, the instance name or the default applies.
    QString instance; ///< The instance name (`clustd -i NAME`); empty for the default instance.
    Member self;
    QList<Member> others;
    QList<drivers::VirtualIp> vips;
    QStringList services; ///< The systemd units that clustd will manage.
    QMap<QString, QUrl> checks; ///< The health check of each unit that has one
    /// True if the units run on all machines; false if they run only on the master.
    bool areServicesEverywhere = false;
    /// The values of the options that driver types declare, by option name. No value is empty.
    QMap<QString, QString> optionValues;
    /// Extra YAML lines for each driver's configuration, found by inspecting the running service.
    /// The map's key is the `init` option that requested the driver, such as "postgresql".
    QMap<QString, QString> detectedKeys;
    QStringList preferred; ///< Machines that should be master, the best first
    QString stateDir; ///< The state directory. If empty, it is next to the configuration file.
    QByteArray secret;
    QStringList machineChecks; ///< The command or URL of each `type: check` driver.
    bool areChecksOfRedundancy = false; ///< Those drivers get `redundancy: true`.
    QMap<QString, QString> preflightCommands = {}; ///< By unit.
    QString lastResort = {}; ///< The value of `last_resort`. If empty, the key is not written.
    /// The values of `files`, by unit or by option, such as "--compose". The last driver gets those
    /// of the empty key.
    QMap<QString, QStringList> files = {};
    Duration drain = {}; ///< The value of `drain` for all virtual IPs. Zero omits the key.
};

/// Returns a driver's line for the key `files`, or an empty string if there are no @p paths.
[[nodiscard]] QString filesYaml(QStringList paths);

/// Returns true if @p unit is a systemd service, rather than a timer, socket or other unit type.
/// A name without a suffix, such as "nginx", counts as a service.
[[nodiscard]] bool isServiceUnit(const QString &unit);

/// Returns an error if two machines of @p cluster have the same address or id, or if some machines
/// have loopback addresses and others do not.
[[nodiscard]] std::optional<Error> conflictIn(const NewCluster &cluster);

/// Returns the entries of `drivers:` in start order. Units and virtual IPs get none of @p
/// takenNames.
[[nodiscard]] QString driverEntriesOf(const NewCluster &cluster, QStringList takenNames = {});

/// Returns the text of the configuration file. All machines use the same text.
[[nodiscard]] QByteArray configTextOf(const NewCluster &cluster);

} // namespace clustd::provisioning
