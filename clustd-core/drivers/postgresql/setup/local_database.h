#pragma once

#include "drivers/contract/driver_config.h"
#include "drivers/contract/local_data.h"
#include "drivers/contract/process_scope.h"
#include "drivers/postgresql/config/postgresql_settings.h"

#include <optional>

namespace clustd::drivers {

/// Lets provisioning commands, such as `join` and `leave`, inspect and configure the PostgreSQL
/// server on this machine.
///
/// Thread: the main thread of a command. The functions may block.
class LocalDatabase final : public LocalData
{
public:
    /// @param scope identifies this clustd instance and its state directory. Only
    /// setReplacementRequested() needs it.
    explicit LocalDatabase(const DriverConfig &driver, ProcessScope scope = {});

    [[nodiscard]] QString name() const override;
    [[nodiscard]] quint16 port() const override { return m_settings.port; }
    /// Whether a user has created a table, a database or a tablespace.
    [[nodiscard]] bool hasUserData() const override;
    Result<void> setReplacementRequested(bool isRequested) const override;

    [[nodiscard]] QString accessFileName() const override;
    /// Returns the rules in pg_hba.conf, except those that clustd adds itself.
    [[nodiscard]] QStringList clientAccessRules() const override;
    /// Returns the entries of @p rules that the local pg_hba.conf lacks. The result is empty if
    /// pg_hba.conf is inside the data directory, because a base backup will replace it with the
    /// primary's file.
    [[nodiscard]] QStringList missingAccessRules(const QStringList &rules) const override;
    [[nodiscard]] Result<void> addAccessRules(const QStringList &rules) const override;

    [[nodiscard]] QString configYamlKeepingAddresses() const override;
    [[nodiscard]] QList<AccessChange> findAccessChanges(
        const QStringList &clusterRules) const override;
    [[nodiscard]] QList<Finding> examineExposure(const ExposureContext &context) const override;
    /// Edits pg_hba.conf, which also works for a stopped server and for a replica.
    [[nodiscard]] Result<bool> rejectClusterLogin() const override;

private:
    /// The account with whose privileges pg_hba.conf is read and written; std::nullopt means root.
    [[nodiscard]] std::optional<Account> accountForHbaFileAccess() const;
    [[nodiscard]] std::optional<QString> readHbaFile() const;
    [[nodiscard]] QString readLastServerOptions() const;

    ProcessScope m_scope;
    QString m_driverName;
    PostgresqlSettings m_settings;
};

} // namespace clustd::drivers
