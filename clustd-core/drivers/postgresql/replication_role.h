#pragma once

#include "drivers/postgresql/psql_session.h"
#include "drivers/postgresql/write_history.h"

#include <QObject>
#include <QTimer>

namespace clustd::drivers {

/// The role `clustd` on a primary, by which the other machines get in. It is made anew at each
/// promotion, and again whenever somebody has changed it: hardening and the renewal of passwords
/// take all roles alike.
///
/// Thread: the chain's. Owner: the driver. Errors: a warning, and it is tried again.
class ReplicationRole : public QObject
{
    Q_OBJECT
public:
    /// @param server a session with the server here
    ReplicationRole(PsqlSession &server, QString driver, QObject *parent);

    /// Statements that make the role if it is missing, and store @p history with it.
    [[nodiscard]] static QString noting(const WriteHistory &history);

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
    QString m_expectedDigest; ///< A digest of the role as it was made; empty: it is still to be made
    QTimer m_timer;
};

} // namespace clustd::drivers
