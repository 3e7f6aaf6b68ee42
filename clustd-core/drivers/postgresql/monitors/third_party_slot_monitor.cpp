#include "drivers/postgresql/monitors/third_party_slot_monitor.h"

#include <algorithm>
#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

constexpr Duration kLostSlotAlarmDuration = 1h;

QString fromClauseForInactiveSlot(const QString &name)
{
    return u"FROM pg_replication_slots WHERE slot_name = %1 AND slot_type = 'physical' AND NOT "
           u"active"_s.arg(sqlLiteral(name));
}

/// Returns SQL that creates or advances a mirror slot, which is a replica's copy of a slot on the
/// primary. The SQL drops and recreates the mirror in three cases:
/// - The mirror retains WAL but the primary's slot does not, or the reverse. PostgreSQL has no
///   command that changes this for an existing slot.
/// - A previous client has left an xmin in the mirror, which would hold back vacuum.
/// - The server has invalidated the mirror.
///
/// It advances the mirror even by nothing, because that restarts idle_replication_slot_timeout.
/// @param position the restart_lsn of the primary's slot; empty if that slot retains no WAL
QString syncMirrorSlotSql(const QString &name, const QString &position)
{
    const QString keeps = position.isEmpty() ? u"false"_s : u"true"_s;
    QString sql
        = u"SELECT pg_drop_replication_slot(slot_name) %1 AND ((restart_lsn IS NOT NULL) <> %3 OR "
          u"xmin IS NOT NULL OR catalog_xmin IS NOT NULL OR wal_status = 'lost'); SELECT "
          u"pg_create_physical_replication_slot(%2, %3) WHERE NOT EXISTS (SELECT FROM "
          u"pg_replication_slots WHERE slot_name = %2); "_s.arg(
              fromClauseForInactiveSlot(name), sqlLiteral(name), keeps);
    if (!position.isEmpty())
        sql += u"SELECT pg_replication_slot_advance(slot_name, greatest(restart_lsn, %2)) %1 AND "
               u"restart_lsn <= pg_last_wal_replay_lsn(); "_s.arg(
                   fromClauseForInactiveSlot(name), sqlLiteral(position));
    return sql;
}

} // namespace

ThirdPartySlotMonitor::ThirdPartySlotMonitor(
    SqlSession &server, const ProcessScope &scope, const QString &driver, QObject *parent)
    : AlarmSource(parent)
    , m_localSession(server)
    , m_primarySlotNamesFile(scope, driver, u"slots"_s)
    , m_localMachine(scope.node)
{
    // The state file holds the master's name and then its slot names: "cm-1 barman debezium".
    const QStringList words
        = QString::fromUtf8(m_primarySlotNamesFile.readAll()).split(u' ', Qt::SkipEmptyParts);
    m_masterAtLastPoll = words.value(0);
    for (const QString &name : words.mid(1))
        m_primarySlotNames += name;
}

void ThirdPartySlotMonitor::storePrimarySlotNames(const QString &master, const QSet<QString> &names)
{
    const bool hasChanged
        = names != m_primarySlotNames || (master != m_masterAtLastPoll && !names.isEmpty());
    m_masterAtLastPoll = master;
    m_primarySlotNames = names;
    if (hasChanged)
        m_primarySlotNamesFile.writeOrWarn(
            (QStringList{master} + names.values()).join(u' ').toUtf8());
}

void ThirdPartySlotMonitor::recordLocalPrimarySlots(const QStringList &names)
{
    QSet<QString> others;
    for (const QString &name : names) {
        if (!name.startsWith("clustd_"_L1) && !name.startsWith("pg_"_L1))
            others += name;
    }
    storePrimarySlotNames(m_localMachine, others);
}

void ThirdPartySlotMonitor::clearAlarms()
{
    reportAlarm(u"slot-lost"_s, {});
    reportAlarm(u"slot-unused"_s, {});
}

void ThirdPartySlotMonitor::syncFromPrimary(const QString &master, SqlSession &primary)
{
    primary.runQuery(queries::thirdPartySlots(), 5s,
        [this, master, isLocalPrimary = &primary == &m_localSession](
            const Result<QList<queries::ReplicationSlot>> &rows) {
            if (rows)
                mirrorSlotsAndUpdateAlarms(master, *rows, isLocalPrimary);
        });
}

void ThirdPartySlotMonitor::mirrorSlotsAndUpdateAlarms(
    const QString &master, const QList<queries::ReplicationSlot> &rows, bool isLocalPrimary)
{
    const Instant now = clusterNow();
    QSet<QString> names;
    QString sql;
    QList<control::AlarmMessage> texts;
    for (const queries::ReplicationSlot &slot : rows) {
        names += slot.name;
        if (isLocalPrimary && slot.hasLostWal)
            texts += control::AlarmMessage{
                u"the replication slot %1 %2"_s.arg(slot.name,
                    slot.hasTimedOut ? u"was unused for longer than idle_replication_slot_timeout"_s
                                     : u"has fallen behind by more than max_slot_wal_keep_size"_s),
                u"drop it and create it again; the slot's client has lost its position in the "
                u"WAL"_s};
        if (!isLocalPrimary && slot.isPhysical)
            sql += syncMirrorSlotSql(slot.name, slot.hasLostWal ? QString() : slot.restartLsn);
    }
    const QSet<QString> missingSlots = m_primarySlotNames - names;
    for (const QString &missingSlot : missingSlots) {
        // Report a missing slot as lost only if the master has changed. Otherwise, somebody has
        // dropped the slot on purpose.
        if (master != m_masterAtLastPoll)
            m_slotLossTimes.insert(missingSlot, now);
        if (!isLocalPrimary)
            sql += u"SELECT pg_drop_replication_slot(slot_name) %1; "_s.arg(
                fromClauseForInactiveSlot(missingSlot));
    }
    storePrimarySlotNames(master, names);
    m_slotLossTimes.removeIf([&](const std::pair<const QString &, Instant &> &lost) {
        return names.contains(lost.first) || now - lost.second >= kLostSlotAlarmDuration;
    });
    if (const QStringList missing = m_slotLossTimes.keys(); !missing.isEmpty())
        texts += control::AlarmMessage{
            u"the former primary had the replication slot %1, and %2 does not"_s.arg(
                missing.join(u", "_s), master),
            u"create it on %1; the slot's client has lost its position in the WAL"_s.arg(master)};
    reportAlarm(u"slot-lost"_s, control::AlarmMessage::join(texts));
    if (!sql.isEmpty())
        m_localSession.runQuery(sql, 5s, [](const auto &) {});
    m_localSession.runQuery(queries::inactiveThirdPartySlots(), 5s,
        [this, isLocalPrimary](const Result<QList<queries::ReplicationSlot>> &unused) {
            if (unused)
                reportUnusedSlots(*unused, isLocalPrimary);
        });
    if (!isLocalPrimary || std::ranges::all_of(rows, &queries::ReplicationSlot::isPhysical))
        return recordSlotsAtRisk({});
    m_localSession.runQuery(queries::logicalSlotsWithoutFailover(), 5s,
        [this](const Result<QList<queries::ReplicationSlot>> &atRisk) {
            if (atRisk)
                recordSlotsAtRisk(*atRisk);
        });
}

void ThirdPartySlotMonitor::recordSlotsAtRisk(const QList<queries::ReplicationSlot> &rows)
{
    QStringList names;
    for (const queries::ReplicationSlot &slot : rows)
        names += slot.name;
    if (std::exchange(m_slotsAtRisk, names) != names)
        Q_EMIT slotsAtRiskChanged();
}

void ThirdPartySlotMonitor::reportUnusedSlots(
    const QList<queries::ReplicationSlot> &rows, bool isLocalPrimary)
{
    QStringList names;
    QStringList drops;
    bool retainsWal = false;
    for (const queries::ReplicationSlot &slot : rows) {
        // Do not report a replica's copies of the primary's physical slots. They are expected to
        // have no reader until a failover.
        const bool isMirror
            = !isLocalPrimary && slot.isPhysical && m_primarySlotNames.contains(slot.name);
        // On the primary, slot-lost reports an invalidated slot. On a replica, such a slot
        // prevents the copy of a failover slot with the same name.
        if (isMirror || (isLocalPrimary && slot.hasLostWal))
            continue;
        retainsWal = retainsWal || !slot.hasLostWal;
        names += slot.name;
        drops += u"pg_drop_replication_slot('%1')"_s.arg(slot.name);
    }
    if (names.isEmpty())
        return reportAlarm(u"slot-unused"_s, {});
    // All slots share one message, because the status can only locate a single remedy.
    reportAlarm(u"slot-unused"_s,
        {u"no client reads the replication slot %1, which %2 here"_s.arg(
             names.join(u" or "_s), retainsWal ? u"retains WAL" : u"is left over"),
            u"%1 SELECT %2 on this machine"_s.arg(isLocalPrimary
                    ? u"start its client, or"_s
                    : u"unless a client reads from this replica,"_s,
                drops.join(u", "_s))});
}

} // namespace clustd::drivers
