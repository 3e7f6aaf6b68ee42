#pragma once

#include "drivers/contract/driver_config.h"
#include "drivers/contract/local_data.h"
#include "drivers/contract/process_scope.h"
#include "drivers/postgresql/postgresql_settings.h"

#include <optional>

namespace clustd::drivers {

/// The PostgreSQL server of a driver, as the provisioning commands find it on this machine.
///
/// Thread: the main thread of a command. The functions may block.
class LocalDatabase final : public LocalData
{
public:
    /// Only setReplacementRequested() needs @p scope.
    explicit LocalDatabase(const DriverConfig &driver, ProcessScope scope = {});

    [[nodiscard]] QString name() const override;
    [[nodiscard]] quint16 port() const override { return m_settings.port; }
    /// Whether a user has created a table, a database or a tablespace.
    [[nodiscard]] bool hasUserData() const override;
    void setReplacementRequested(bool isRequested) const override;

    [[nodiscard]] QString accessFileName() const override;
    /// Omits the rules that clustd adds itself.
    [[nodiscard]] QStringList accessRules() const override;
    /// Returns no rules if pg_hba.conf is in the data directory, since a base backup then copies
    /// it.
    [[nodiscard]] QStringList missingAccessRules(const QStringList &rules) const override;
    [[nodiscard]] Result<void> addAccessRules(const QStringList &rules) const override;

    /// Makes the system start the server again, as a primary without replicas that listens where
    /// it did under clustd. Errors: System.
    [[nodiscard]] Result<void> handBack() const;
    /// Waits until the server accepts connections at @p host. Errors: System.
    [[nodiscard]] Result<void> awaitConnections(const QString &host) const;
    /// The distribution's unit fails when clustd takes its server over. This function waits for
    /// that, and resets the unit.
    void resetSystemUnit() const;

private:
    /// The account with whose privileges pg_hba.conf is read and written, unless that is root.
    [[nodiscard]] std::optional<Account> accessFileAccount() const;
    [[nodiscard]] std::optional<QString> readAccessFile() const;

    ProcessScope m_scope;
    QString m_driverName;
    PostgresqlSettings m_settings;
    QString m_unit; ///< The distribution's unit for this server; empty if there is none
};

} // namespace clustd::drivers
