#pragma once

#include "drivers/contract/driver_note.h"
#include "drivers/postgresql/monitoring_queries.h"
#include "drivers/postgresql/psql_session.h"
#include "util/clock.h"

#include <QMap>
#include <QObject>
#include <QSet>

namespace clustd::drivers {

/// The replication slots of other programs, which PostgreSQL does not replicate. A replica keeps a
/// twin of each physical slot of its primary, so that a backup program finds its place after a
/// failover. A slot that has not survived a change of the primary, or that keeps WAL for nobody, is
/// named in an alarm.
///
/// Thread: the chain's. Owner: the driver. Errors: what is not answered is asked at the next look.
class SlotWatch : public QObject
{
    Q_OBJECT
public:
    /// @param server a session with the server here
    SlotWatch(
        PsqlSession &server, const ProcessScope &scope, const QString &driver, QObject *parent);

    /// @param master the machine of the primary, @p primary a session with it: the one of the
    /// constructor where that is here
    void look(const QString &master, PsqlSession &primary);
    /// The primary here stops with these slots, of which some may be newer than the last look.
    void noteOwn(const QStringList &names);
    void end();

Q_SIGNALS:
    /// As in Driver::alarmed().
    void alarmed(const QString &code, const QString &what);

private:
    void onPrimaryRead(const QString &master, const QList<queries::Slot> &rows, bool isLocalPrimary);
    void reportUnusedSlots(const QList<queries::Slot> &rows, bool isLocalPrimary);
    void storeKnownSlots(const QString &master, const QSet<QString> &names);
    void reportAlarm(const QString &code, const QString &what);

    PsqlSession &m_server;
    const DriverNote m_storedSlots; ///< The next two
    const QString m_localMachine;
    QString m_master;
    QSet<QString> m_knownSlots; ///< The slots of m_master at the last look
    QMap<QString, Instant> m_lostSince; ///< Since when
    QMap<QString, QString> m_reportedAlarms; ///< By code
};

} // namespace clustd::drivers
