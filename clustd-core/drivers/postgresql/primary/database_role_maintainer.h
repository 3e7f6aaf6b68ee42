#pragma once

#include "drivers/postgresql/files/write_history.h"
#include "drivers/postgresql/sql/sql_session.h"

#include <QObject>
#include <QTimer>

namespace clustd::drivers {

/// Maintains the database role `clustd`, which the other machines use to connect to the primary.
/// The role is set up at each promotion. It is also restored whenever it changes, because hardening
/// scripts and password rotation often affect all roles.
class DatabaseRoleMaintainer : public QObject
{
    Q_OBJECT
public:
    /// @param server a session with the local server
    DatabaseRoleMaintainer(SqlSession &server, QString driver, QObject *parent);

    /// Returns SQL that creates the database role `clustd` if it is missing. The SQL also stores
    /// @p history (which master wrote which range of WAL) in the role's settings.
    [[nodiscard]] static QString storeWriteHistorySql(const WriteHistory &history);

    void setPassword(const QByteArray &password);
    void startMaintainingLoginRole(const WriteHistory &history);
    void stopMaintainingLoginRole() { m_pollTimer.stop(); }

private:
    void createOrRestoreRole();
    void restoreRoleIfChanged();

    SqlSession &m_localSession;
    const QString m_driverName;
    QByteArray m_password;
    WriteHistory m_writeHistory;
    /// The hash of the database role's definition right after clustd set the role up; empty if the
    /// setup has not succeeded yet.
    QString m_expectedRoleDefinitionHash;
    QTimer m_pollTimer;
};

} // namespace clustd::drivers
