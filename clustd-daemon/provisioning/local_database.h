#pragma once

#include "config/config.h"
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
    /// Lets the system start it again, as a primary without replicas; it must be down. Errors:
    /// System.
    [[nodiscard]] Result<void> giveBack() const;

private:
    drivers::PostgresqlSettings m_settings;
    QString m_unit; ///< Of the system's own; empty: there is none
};

} // namespace clustd::provisioning
