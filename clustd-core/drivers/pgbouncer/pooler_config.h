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
    /// @param lines the output of SHOW CONFIG and SHOW DATABASES, with "|" between the columns
    /// @param databases the databases that the driver pauses; empty means all
    PoolerConfig(const QStringList &lines, const QStringList &databases);

    /// Returns true if several PgBouncer processes may listen on the same port. An admin command
    /// then reaches only one of them. The console does not reveal how many there are.
    [[nodiscard]] bool mayShareItsPort() const;
    /// Returns true if server_login_retry has its default value. With the default, clients get
    /// errors for 15 s after the database has refused one connection.
    [[nodiscard]] bool hasDefaultLoginRetryDelay() const;
    /// The settings that the operator should change, each with its reason; empty if there are none.
    [[nodiscard]] QList<control::AlarmMessage> recommendedChanges() const;

private:
    QMap<QString, double> m_numericSettings;
    bool m_usesSessionMode = false;
};

} // namespace clustd::drivers
