#include "drivers/postgresql/sql/replica_slot_queries.h"

#include "drivers/postgresql/sql/shared_sql.h"
#include "drivers/postgresql/sql/sql_session.h"

#include <QRegularExpression>

namespace clustd::drivers::queries {

using namespace Qt::Literals::StringLiterals;

namespace {

/// Before 17.7 and 18.1, parallel queries and ALTER SYSTEM fail if `synchronized_standby_slots`
/// names a missing slot. Only those servers get kAwaitingReplicasSlot as a real slot.
constexpr QStringView kNeedsAwaitingSlotSql
    = u"(current_setting('wal_level') = 'logical' AND (current_setting('server_version_num')::int "
      u"< 170007 OR current_setting('server_version_num')::int = 180000))";

/// Returns an SQL condition that selects clustd's slots, except a needed kAwaitingReplicasSlot.
QString isReplicaSlotSql()
{
    return u"(slot_name ~ '^clustd_' AND slot_type = 'physical' AND NOT (slot_name = '%1' AND %2))"_s
        .arg(kAwaitingReplicasSlot, kNeedsAwaitingSlotSql);
}

} // namespace

bool namesOnlyReplicaSlots(const QString &value)
{
    static const QRegularExpression form(u"^(clustd_\\w+(, clustd_\\w+)*)?$"_s);
    return form.match(value).hasMatch();
}

Query<ReplicaSlotUse> replicaSlotUse()
{
    const QString sql
        = u"SELECT '=' || translate(current_setting('synchronized_standby_slots'), chr(10), ' '); "
          u"SELECT "
          u"slot_name, application_name FROM pg_replication_slots JOIN pg_stat_replication ON pid "
          u"= active_pid WHERE %1 AND %2 ORDER BY 1;"_s.arg(
              isReplicaSlotSql(), kIsStreamingReplicaSql);
    const auto parse = [](const QStringList &rows) -> std::optional<ReplicaSlotUse> {
        static const QRegularExpression form(u"^(clustd_\\w+)\\|(.*)$"_s);
        if (!rows.value(0).startsWith(u'='))
            return std::nullopt;
        ReplicaSlotUse use{rows.constFirst().mid(1), {}};
        for (qsizetype i = 1; i < rows.size(); ++i) {
            const QRegularExpressionMatch match = form.match(rows.at(i));
            if (!match.hasMatch())
                return std::nullopt;
            use.streams += ReplicaSlotUse::Stream{match.captured(1), match.captured(2)};
        }
        return use;
    };
    return {sql, parse};
}

QString maintainReplicaSlotsSql()
{
    const QString dropAbandoned
        = u"SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE %1 AND NOT "
          u"active AND inactive_since < now() - interval '1 day'; "_s.arg(isReplicaSlotSql());
    // Two kinds of slots are replaced with empty ones, which keep their place among the slots:
    // - An invalidated slot. PostgreSQL 18 refuses to stream through it. Version 17 allows that,
    // but
    //   subscribers then wait for the slot for ever.
    // - The slot of an absent replica, whose xmin holds back VACUUM. wal_keep_size still retains
    // the
    //   WAL. The delay spares a server that only restarts, whose copies of failover slots need that
    //   xmin.
    //
    // A replica reconnects within milliseconds, so the loop cannot use the coarse timeout of
    // pg_terminate_backend().
    const QString replace
        = u"DO $$DECLARE s record; BEGIN FOR s IN SELECT slot_name, active_pid FROM "
          u"pg_replication_slots WHERE %1 AND (invalidation_reason IS NOT NULL OR NOT active AND "
          u"inactive_since < now() - interval '30s' AND num_nonnulls(restart_lsn, xmin, "
          u"catalog_xmin) > 0) LOOP PERFORM "
          u"pg_terminate_backend(s.active_pid); FOR i IN 1..500 LOOP EXIT WHEN NOT EXISTS (SELECT "
          u"FROM pg_replication_slots WHERE active_pid = s.active_pid); PERFORM pg_sleep(0.001); "
          u"END LOOP; PERFORM pg_drop_replication_slot(s.slot_name); PERFORM "
          u"pg_create_physical_replication_slot(s.slot_name); END LOOP; END$$; "_s.arg(
              isReplicaSlotSql());
    const QString createAwaiting
        = u"SELECT pg_create_physical_replication_slot('%1') WHERE %2 AND NOT EXISTS (SELECT FROM "
          u"pg_replication_slots WHERE slot_name = '%1');"_s.arg(
              kAwaitingReplicasSlot, kNeedsAwaitingSlotSql);
    return dropAbandoned + replace + createAwaiting;
}

QString dropFormerPrimarySlotsSql(const QStringList &failoverSlots)
{
    QStringList names{sqlLiteral({})};
    for (const QString &name : failoverSlots)
        names += sqlLiteral(name);
    return u"SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE NOT active "
           u"AND NOT synced AND (%1 OR slot_name IN (%2)); "_s.arg(
               isReplicaSlotSql(), names.join(u", "_s));
}

} // namespace clustd::drivers::queries
