#pragma once

#include <QMap>
#include <QStringList>

namespace clustd::drivers {

/// The settings of a PgBouncer that affect a failover. Thread: any.
class PoolerConfig
{
public:
    PoolerConfig() = default;
    /// @param lines the output of SHOW CONFIG, as "name|value|..."
    /// @param connection the libpq connection string that was used to read them
    PoolerConfig(const QStringList &lines, const QString &connection);

    /// Whether several PgBouncer processes share the port, so that a command reaches only one of
    /// them.
    [[nodiscard]] bool sharesPortWithOtherProcesses() const;
    /// Whether server_login_retry has its default value, with which clients get errors for 15 s
    /// after one refused server connection.
    [[nodiscard]] bool hasDefaultLoginRetry() const;
    /// The settings that the operator should change, each with its reason; empty if there are none.
    [[nodiscard]] QStringList advice() const;

private:
    QMap<QString, double> m_numericSettings;
    bool m_usesUnixSocket = false;
};

} // namespace clustd::drivers
