#include "drivers/postgresql/sql/monitoring_queries.h"

#include <QRegularExpression>

namespace clustd::drivers::queries {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr QStringView kSlotColumns
    = u"slot_name, slot_type, restart_lsn, CASE to_jsonb(s) ->> 'invalidation_reason' WHEN "
      u"'idle_timeout' THEN 'idle' ELSE wal_status END";
/// The SQL clause that selects other programs' permanent replication slots. It excludes names that
/// begin with pg_, because PostgreSQL creates such slots during a base backup.
constexpr QStringView kThirdPartySlotsFromClause
    = u"FROM pg_replication_slots s WHERE NOT temporary AND slot_name !~ '^(clustd|pg)_'";

std::optional<QList<ReplicationSlot>> parseSlots(const QStringList &rows)
{
    static const QRegularExpression form(
        u"^(\\w+)\\|(physical|logical)\\|([0-9A-F]+/[0-9A-F]+|)\\|(\\w*)$"_s);
    QList<ReplicationSlot> result;
    for (const QString &row : rows) {
        const QRegularExpressionMatch match = form.match(row);
        if (!match.hasMatch())
            return std::nullopt;
        result += ReplicationSlot{.name = match.captured(1),
            .isPhysical = match.captured(2) == u"physical",
            .restartLsn = match.captured(3),
            .hasLostWal = match.captured(4) == u"lost" || match.captured(4) == u"idle",
            .hasTimedOut = match.captured(4) == u"idle"};
    }
    return result;
}

} // namespace

Query<PendingRestartInfo> pendingRestartInfo()
{
    const QString sql
        = u"SELECT current_setting('server_version'); SELECT coalesce(string_agg(name, ', ' ORDER "
          u"BY name), ''), bool_or(CASE WHEN name IN ('max_connections', 'max_worker_processes', "
          u"'max_wal_senders', 'max_prepared_transactions', 'max_locks_per_transaction') THEN "
          u"setting::int > coalesce((SELECT f.setting FROM pg_file_settings f WHERE lower(f.name) "
          u"= s.name AND f.setting ~ '^[0-9]{1,9}$' ORDER BY seqno DESC LIMIT 1), boot_val)::int "
          u"END) FROM pg_settings s WHERE pending_restart AND source <> 'command line' AND "
          u"name <> 'data_directory'; SELECT "
          u"extract(epoch FROM now() - min(backend_start))::bigint FROM pg_stat_replication WHERE "
          u"usename = 'clustd';"_s;
    const auto parse = [](const QStringList &rows) -> std::optional<PendingRestartInfo> {
        if (rows.size() != 3)
            return std::nullopt;
        PendingRestartInfo result;
        result.runningVersion = rows.at(0);
        RowReader pending(rows.at(1));
        result.changedSettingNames = pending.readText();
        result.wouldLowerHotStandbyLimit = !pending.skipIfNull() && pending.readBoolean();
        RowReader age(rows.at(2));
        if (!age.skipIfNull())
            result.oldestReplicaConnectionAge = std::chrono::seconds(age.readInteger());
        return pending.isFullyParsed() ? age.valueIfFullyParsed(result) : std::nullopt;
    };
    return {sql, parse};
}

Query<PrimaryHealth> primaryHealth()
{
    const QString sql
        = u"SELECT CASE WHEN current_setting('archive_mode') <> 'off' AND "
          u"coalesce(last_archived_time, '-infinity') < now() - interval '1min' AND EXISTS (SELECT "
          u"FROM pg_ls_archive_statusdir() WHERE name LIKE '%.ready') THEN "
          u"CASE WHEN current_setting('archive_library', true) <> '' THEN 'archive_library fails' "
          u"WHEN current_setting('archive_command') = '' THEN 'archive_command is empty' ELSE "
          u"'archive_command fails' END END "
          u"FROM pg_stat_archiver; SELECT coalesce(sum(checksum_failures), 0) FROM "
          u"pg_stat_database; SELECT string_agg(DISTINCT format('%s (role %s, from %s)', "
          u"application_name, translate(usename, chr(10), ' '), coalesce(host(client_addr), 'this "
          u"machine')), ', ') FROM pg_stat_replication WHERE sync_priority > 0 AND usename IS "
          u"DISTINCT FROM 'clustd'; "
          u"SELECT CASE WHEN setdatabase = 0 THEN 'all roles' ELSE 'database ' "
          u"|| (SELECT datname FROM pg_database d WHERE d.oid = setdatabase) END FROM "
          u"pg_db_role_setting, unnest(setconfig) c WHERE setrole = 0 AND c ~* "
          u"'^synchronous_commit=(off|local|remote_write|false|no|0)$'; SELECT sourcefile FROM "
          u"pg_file_settings WHERE name = 'synchronous_commit' AND setting ~* "
          u"'^(off|local|remote_write|false|no|0)$' ORDER BY seqno DESC LIMIT 1;"_s;
    const auto parse = [](const QStringList &rows) {
        PrimaryHealth result;
        result.archivingProblem = rows.value(0);
        RowReader failures(rows.value(1));
        result.checksumFailures = failures.readInteger();
        result.foreignStandbys = rows.value(2);
        result.scopesWithWeakSyncCommit = rows.mid(3);
        if (rows.size() > 3 && rows.constLast().startsWith(u'/'))
            result.configFileWeakeningSyncCommit = result.scopesWithWeakSyncCommit.takeLast();
        return failures.valueIfFullyParsed(result);
    };
    return {sql, parse};
}

Query<QStringList> databasesWithCollationMismatch()
{
    const QString sql
        = u"SET lc_messages = 'C'; SELECT translate(datname, chr(10), ' ') || ' (' || "
          u"datcollversion || ', here ' || actual || ')' FROM (SELECT *, CASE WHEN datcollversion "
          u"IS NOT NULL THEN pg_database_collation_actual_version(oid) END AS actual FROM "
          u"pg_database WHERE datallowconn) d WHERE datcollversion <> actual ORDER BY datname;"_s;
    const auto parse = [](const QStringList &rows) -> std::optional<QStringList> {
        static const QRegularExpression form(u" \\(.*, here .*\\)$"_s);
        if (rows.filter(form).size() != rows.size())
            return std::nullopt;
        return rows;
    };
    return {sql, parse};
}

Query<QByteArray> autoConfText()
{
    const auto parse = [](const QStringList &rows) -> std::optional<QByteArray> {
        const QByteArray hex = rows.value(0).toLatin1();
        QByteArray content = QByteArray::fromHex(hex); // fromHex() skips invalid characters.
        if (rows.size() != 1 || content.toHex() != hex)
            return std::nullopt;
        return content;
    };
    return {u"SELECT encode(pg_read_binary_file('postgresql.auto.conf'), 'hex');"_s, parse};
}

Query<FailoverRelevantSettings> failoverRelevantSettings()
{
    const QString sql
        = u"SELECT 'set', name, CASE WHEN pending_restart THEN '?' WHEN name = 'archive_mode' THEN "
          u"replace(setting, 'always', 'on') WHEN name = 'archive_command' THEN CASE WHEN setting "
          u"= '(disabled)' THEN '?' WHEN setting = '' THEN 'empty' ELSE 'set' END ELSE setting END "
          u"FROM pg_settings WHERE name IN ('archive_mode', 'archive_command', 'archive_library', "
          u"'port', 'shared_preload_libraries', 'ssl', 'wal_level'); SELECT 'rule', concat_ws(' ', "
          u"type, array_to_string(database, ','), array_to_string(user_name, ','), address, "
          u"netmask, auth_method) FROM pg_hba_file_rules() WHERE error IS NULL;"_s;
    const auto parse = [](const QStringList &rows) -> std::optional<FailoverRelevantSettings> {
        if (rows.isEmpty())
            return std::nullopt;
        FailoverRelevantSettings result;
        for (const QString &line : rows) {
            RowReader row(line);
            const QString kind = row.readText();
            if (kind == u"rule") {
                result.hbaRules += row.readRestOfRow();
            } else if (kind == u"set") {
                const QString name = row.readText();
                if (const QString value = row.readRestOfRow(); value != u"?")
                    result.valuesByName[name] = value;
            } else {
                return std::nullopt;
            }
            if (!row.isFullyParsed())
                return std::nullopt;
        }
        return result;
    };
    return {sql, parse};
}

Query<QList<ReplicationSlot>> thirdPartySlots()
{
    return {u"SELECT %1 %2;"_s.arg(kSlotColumns, kThirdPartySlotsFromClause), parseSlots};
}

Query<QList<ReplicationSlot>> logicalSlotsWithoutFailover()
{
    return {u"SELECT %1 %2 AND slot_type = 'logical' AND to_jsonb(s) ->> 'failover' IS DISTINCT "
            u"FROM 'true' ORDER BY slot_name;"_s.arg(kSlotColumns, kThirdPartySlotsFromClause),
        parseSlots};
}

/// On a replica, the query skips `synced` slots, because they are only copies of the primary's
/// slots. On a primary it includes them, because a slot stays marked `synced` after a promotion.
Query<QList<ReplicationSlot>> inactiveThirdPartySlots()
{
    const QString sql
        = u"SELECT %1 FROM (SELECT *, CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() "
          u"ELSE pg_current_wal_lsn() END - restart_lsn AS kept %2 AND NOT active AND (to_jsonb(s) "
          u"->> 'synced' IS DISTINCT FROM 'true' OR NOT pg_is_in_recovery())) s WHERE slot_type = "
          u"'logical' AND pg_is_in_recovery() OR kept > "
          u"greatest(pg_size_bytes(current_setting('wal_keep_size')), "
          u"pg_size_bytes(current_setting('max_wal_size'))) ORDER BY slot_name;"_s.arg(
              kSlotColumns, kThirdPartySlotsFromClause);
    return {sql, parseSlots};
}

Query<QStringList> createSlotAndListFailoverSlots(const QString &name)
{
    const QString sql
        = u"SELECT pg_create_physical_replication_slot('%1', true) WHERE NOT EXISTS (SELECT FROM "
          u"pg_replication_slots WHERE slot_name = '%1'); SELECT 'has ' || slot_name FROM "
          u"pg_replication_slots WHERE failover;"_s.arg(name);
    const auto parse = [](const QStringList &rows) -> std::optional<QStringList> {
        // If the slot was created, the first row looks like "(clustd_cm_2,0/3000060)".
        const bool wasCreated = rows.value(0).startsWith(u'(');
        QStringList names;
        for (qsizetype i = wasCreated ? 1 : 0; i < rows.size(); ++i) {
            if (!rows.at(i).startsWith("has "_L1))
                return std::nullopt;
            names += rows.at(i).mid(4);
        }
        return names;
    };
    return {sql, parse};
}

} // namespace clustd::drivers::queries
