#pragma once

#include <QMap>
#include <QStringList>

namespace clustd::drivers {

/// The settings of a PgBouncer, as far as a failover rests on them. Thread: any.
class PoolerConfig
{
public:
    PoolerConfig() = default;
    /// @param lines of SHOW CONFIG: "name|value|..."
    /// @param connection by which it was asked, as libpq reads it
    PoolerConfig(const QStringList &lines, const QString &connection);

    /// Several processes take connections there, and an order reaches any one of them.
    [[nodiscard]] bool sharesPortWithOtherProcesses() const;
    /// It has the usual server_login_retry: after one refused connection, clients get errors for 15
    /// s.
    [[nodiscard]] bool hasDefaultLoginRetry() const;
    /// What people should change, each with its reason; empty: nothing.
    [[nodiscard]] QStringList advice() const;

private:
    QMap<QString, double> m_numericSettings;
    bool m_usesUnixSocket = false;
};

} // namespace clustd::drivers
