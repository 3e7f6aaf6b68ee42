#pragma once

#include "drivers/postgresql/psql_session.h"
#include "drivers/postgresql/write_history.h"

#include <QObject>
#include <QTimer>

namespace clustd::drivers {

/// Maintains the database role `clustd` on a primary, as which the other machines connect. The role
/// is set up at each promotion and restored whenever it changes, because hardening scripts and
/// password rotation often affect all roles.
///
/// Thread: the driver chain's thread. Owner: the driver. Errors: logged as a warning and retried.
class ReplicationRole : public QObject
{
    Q_OBJECT
public:
    /// @param server a session with the local server
    ReplicationRole(PsqlSession &server, QString driver, QObject *parent);

    /// SQL that creates the role if it is missing, and stores @p history in the role's settings.
    [[nodiscard]] static QString storeHistorySql(const WriteHistory &history);

    void setPassword(const QByteArray &password);
    void begin(const WriteHistory &history);
    void end() { m_timer.stop(); }

private:
    void createOrRestore();
    void checkRole();

    PsqlSession &m_server;
    const QString m_driver;
    QByteArray m_password;
    WriteHistory m_history;
    /// The role's digest after clustd set it up; empty if the setup is still due.
    QString m_expectedDigest;
    QTimer m_timer;
};

} // namespace clustd::drivers
