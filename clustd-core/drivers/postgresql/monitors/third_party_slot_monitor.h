#pragma once

#include "drivers/contract/driver_state_file.h"
#include "drivers/postgresql/files/alarm_source.h"
#include "drivers/postgresql/sql/monitoring_queries.h"
#include "drivers/postgresql/sql/sql_session.h"
#include "util/clock.h"

#include <QMap>
#include <QSet>
#include <QStringList>

namespace clustd::drivers {

/// Watches the replication slots that other programs have created on the primary. PostgreSQL does
/// not replicate these slots. Each replica therefore keeps a mirror of every physical slot, so that
/// a backup program can resume after a failover. An alarm is raised if a slot is lost in a change
/// of primary, or if an unused slot retains WAL.
///
/// Thread: the driver chain's thread. Owner: the driver. Errors: a failed query is repeated at the
/// next poll.
class ThirdPartySlotMonitor : public AlarmSource
{
    Q_OBJECT
public:
    /// @param server a session with the local server
    ThirdPartySlotMonitor(
        SqlSession &server, const ProcessScope &scope, const QString &driver, QObject *parent);

    /// Reads the primary's slots, and updates the local mirrors and the alarms.
    /// @param master the name of the primary's machine
    /// @param primary a session with the primary; the local session if this machine is the primary
    void syncFromPrimary(const QString &master, SqlSession &primary);
    /// Records the names of the local primary's replication slots when the server stops. This
    /// catches slots that were created after the last poll.
    void recordLocalPrimarySlots(const QStringList &names);
    void clearAlarms();
    /// The slots of the local primary that a change of master would lose, as of the last poll.
    [[nodiscard]] const QStringList &slotsAtRisk() const { return m_slotsAtRisk; }

Q_SIGNALS:
    void slotsAtRiskChanged();

private:
    void recordSlotsAtRisk(const QList<queries::ReplicationSlot> &rows);
    void mirrorSlotsAndUpdateAlarms(
        const QString &master, const QList<queries::ReplicationSlot> &rows, bool isLocalPrimary);
    void reportUnusedSlots(const QList<queries::ReplicationSlot> &rows, bool isLocalPrimary);
    void storePrimarySlotNames(const QString &master, const QSet<QString> &names);

    SqlSession &m_localSession;
    /// The state file that keeps the master's name and its replication slot names across restarts.
    const DriverStateFile m_primarySlotNamesFile;
    const QString m_localMachine;
    QString m_masterAtLastPoll;
    /// The names of other programs' replication slots on the master, as of the last poll.
    QSet<QString> m_primarySlotNames;
    QStringList m_slotsAtRisk;
    QMap<QString, Instant> m_slotLossTimes; ///< When each lost slot was found missing.
};

} // namespace clustd::drivers
