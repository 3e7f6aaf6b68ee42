#pragma once

#include "drivers/contract/finding.h"
#include "util/result.h"

#include <QStringList>

namespace clustd::drivers {

/// The options of `init` and `join` that consent to an AccessChange.
inline constexpr QLatin1StringView kListenOnAllOption("listen-on-all");
inline constexpr QLatin1StringView kActivateTlsRulesOption("activate-tls-rules");

/// A way in which running under clustd may admit clients that the administrator has kept out.
struct AccessChange
{
    QString consentOption;
    QString what;
};

/// The addresses at which the cluster uses its database.
struct ExposureContext
{
    QStringList peers; ///< The other machines with data, whose servers may be contacted.
    QString ownHost;
    QStringList virtualIps;
    bool isNewCluster = false; ///< True during `clustd init`.
};

/// Gives the commands `init`, `invite`, `join` and `leave` access to the data that a replicated
/// service, such as PostgreSQL, keeps on this machine. The service may or may not be running.
///
/// Thread: the main thread of a command. The functions may block.
class LocalData
{
public:
    LocalData() = default;
    LocalData(const LocalData &) = delete;
    LocalData &operator=(const LocalData &) = delete;
    virtual ~LocalData() = default;

    /// Returns the name by which messages refer to the database, such as "15/main" or its data
    /// directory.
    [[nodiscard]] virtual QString name() const = 0;
    /// The TCP port from which replicas copy the data. `join` checks that it is open.
    [[nodiscard]] virtual quint16 port() const = 0;
    /// Returns true if the local database contains user data. `clustd join` then requires
    /// --replace-data.
    [[nodiscard]] virtual bool hasUserData() const = 0;
    /// Stores on disk whether the driver must move the local data aside and replace it with a base
    /// backup of the master.
    virtual Result<void> setReplacementRequested(bool isRequested) const = 0;

    /// Returns the name of the file with the client access rules, such as pg_hba.conf, for use in
    /// messages. Empty if the service has no access rules that must be copied separately from its
    /// data.
    [[nodiscard]] virtual QString accessFileName() const { return {}; }
    /// Returns the client access rules that a joining machine must add to its own database, one
    /// line each.
    [[nodiscard]] virtual QStringList clientAccessRules() const { return {}; }
    /// Takes the client access rules of the inviting machine, and returns the ones that are missing
    /// on this machine.
    [[nodiscard]] virtual QStringList missingAccessRules(const QStringList & /*rules*/) const
    {
        return {};
    }
    /// Adds the rules that missingAccessRules() returns. Errors: System.
    [[nodiscard]] virtual Result<void> addAccessRules(const QStringList & /*rules*/) const
    {
        return {};
    }

    /// Returns lines for a new driver's configuration that keep the addresses to which the
    /// administrator has restricted the service. They are indented by four spaces.
    [[nodiscard]] virtual QString configYamlKeepingAddresses() const { return {}; }
    /// Returns the changes that need the administrator's consent.
    /// @param clusterRules the client access rules that are already in effect in the cluster
    [[nodiscard]] virtual QList<AccessChange> findAccessChanges(
        const QStringList & /*clusterRules*/) const
    {
        return {};
    }
    /// Describes how clustd widens the access to the database, and warns of unencrypted
    /// replication. A fault means that replicas or clients could not connect.
    [[nodiscard]] virtual QList<Finding> examineExposure(const ExposureContext & /*context*/) const
    {
        return {};
    }
    /// Makes the database reject the login that the cluster's machines use, from its next start
    /// until clustd runs it again. Returns false if clustd has never admitted them. Errors: System.
    [[nodiscard]] virtual Result<bool> rejectClusterLogin() const { return false; }
};

} // namespace clustd::drivers
