#pragma once

#include "config/config.h"
#include "drivers/contract/process_scope.h"
#include "drivers/postgresql/postgresql_settings.h"
#include "util/result.h"

#include <optional>

namespace clustd::provisioning {

/// The PostgreSQL server that a configuration names, as it is on this machine without clustd.
/// Thread: main.
class LocalDatabase
{
public:
    /// Nothing: it names none.
    [[nodiscard]] static std::optional<LocalDatabase> of(const config::Config &config);

    /// "15/main", or its data directory.
    [[nodiscard]] QString name() const;
    [[nodiscard]] quint16 port() const { return m_settings.port; }
    /// Whether somebody has made a table or a database in it.
    [[nodiscard]] bool isUsed() const;
    /// Lets the system start it again, as a primary without replicas that listens where it did
    /// under clustd. Errors: System.
    [[nodiscard]] Result<void> giveBack() const;
    /// Waits until the server accepts connections at @p host. Errors: System.
    [[nodiscard]] Result<void> awaitConnections(const QString &host) const;
    /// The system's unit fails when clustd takes its server over. Waits for that and resets it.
    void resetSystemUnit() const;

    /// Tells the driver, durably, to replace the data with a base backup of the master's.
    void requestReplacement() const;
    void cancelReplacement() const;

    /// The rules of pg_hba.conf that another machine needs, without those that clustd adds itself.
    [[nodiscard]] QStringList accessRules() const;
    /// The @p rules that pg_hba.conf lacks here. Empty if a base backup brings that file.
    [[nodiscard]] QStringList missingAccessRules(const QStringList &rules) const;
    /// Adds the missing ones. Errors: System.
    [[nodiscard]] Result<void> addAccessRules(const QStringList &rules) const;

private:
    [[nodiscard]] std::optional<drivers::Account> accessFileKeeper() const;
    [[nodiscard]] std::optional<QString> readAccessFile() const;

    drivers::ProcessScope m_scope;
    QString m_driver;
    drivers::PostgresqlSettings m_settings;
    QString m_unit; ///< Of the system's own; empty: there is none
};

} // namespace clustd::provisioning
