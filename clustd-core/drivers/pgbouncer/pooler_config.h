#pragma once

#include "control/alarm_message.h"

#include <QMap>
#include <QStringList>

namespace clustd::drivers {

/// The settings of a PgBouncer that affect a failover. Thread: any.
class PoolerConfig
{
public:
    PoolerConfig() = default;
    /// Parses the settings of one PgBouncer.
    /// @param lines the output of SHOW CONFIG, as "name|value|..."
    /// @param connection the libpq connection string that was used to run SHOW CONFIG
    PoolerConfig(const QStringList &lines, const QString &connection);

    /// Returns true if several PgBouncer processes listen on the same port. An admin command then
    /// reaches only one of them.
    [[nodiscard]] bool sharesPortWithOtherProcesses() const;
    /// Returns true if server_login_retry has its default value. With the default, clients get
    /// errors for 15 s after the database has refused one connection.
    [[nodiscard]] bool hasDefaultLoginRetryDelay() const;
    /// The settings that the operator should change, each with its reason; empty if there are none.
    [[nodiscard]] QList<control::AlarmMessage> recommendedChanges() const;

private:
    QMap<QString, double> m_numericSettings;
    bool m_usesUnixSocket = false;
};

} // namespace clustd::drivers
