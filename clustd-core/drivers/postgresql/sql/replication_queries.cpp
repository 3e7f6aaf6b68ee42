#include "drivers/postgresql/sql/replication_queries.h"

#include "drivers/postgresql/sql/shared_sql.h"
#include "drivers/postgresql/sql/sql_session.h"

#include <QRegularExpression>

namespace clustd::drivers::queries {

using namespace Qt::Literals::StringLiterals;

// The parsers below read a row's columns inside braced initializer lists. This is safe because C++
// evaluates the elements of such a list from left to right.

Query<ReplicationProgress> replicationProgress()
{
    const QString sql
        = u"SELECT r, coalesce(%2, false), coalesce(CASE WHEN r THEN "
          u"pg_last_wal_receive_lsn() ELSE pg_current_wal_flush_lsn() END - '0/0', 0)::bigint, "
          u"coalesce(CASE WHEN r THEN pg_last_wal_replay_lsn() END - '0/0', 0)::bigint, "
          u"coalesce(latest_end_lsn - '0/0', 0)::bigint, CASE WHEN r THEN "
          u"pg_is_wal_replay_paused() ELSE false END, r AND %1, r AND "
          u"current_setting('recovery_min_apply_delay') <> '0' FROM (SELECT pg_is_in_recovery() "
          u"AS r) s LEFT JOIN pg_stat_wal_receiver ON true;"_s.arg(
              kIsReplayBlockedSql, kIsStreamingSql);
    const auto parse = [](const QStringList &rows) {
        RowReader row = RowReader::fromSingleRow(rows);
        return row.valueIfFullyParsed(ReplicationProgress{.isReplica = row.readBoolean(),
            .isStreaming = row.readBoolean(),
            .receivedPosition = row.readInteger(),
            .replayedPosition = row.readInteger(),
            .primaryWalEnd = row.readInteger(),
            .isReplayPaused = row.readBoolean(),
            .isReplayBlocked = row.readBoolean(),
            .hasApplyDelay = row.readBoolean()});
    };
    return {sql, parse};
}

Query<LocalWalState> localWalState()
{
    const QString sql
        = u"SELECT r, coalesce(CASE WHEN r THEN pg_last_wal_receive_lsn() END - '0/0', 0), "
          u"coalesce(CASE WHEN r THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_flush_lsn() "
          u"END - '0/0', 0), %1, CASE WHEN r THEN pg_is_wal_replay_paused() ELSE false END FROM "
          u"(SELECT pg_is_in_recovery() AS r) s;"_s.arg(kStoredWriteHistorySql);
    const auto parse = [](const QStringList &rows) {
        RowReader row = RowReader::fromSingleRow(rows);
        return row.valueIfFullyParsed(LocalWalState{.isReplica = row.readBoolean(),
            .receivedPosition = row.readWalPosition(),
            .replayedPosition = row.readWalPosition(),
            .writeHistory = WriteHistory::fromText(row.readText()),
            .isReplayPaused = row.readBoolean()});
    };
    return {sql, parse};
}

/// No SQL function returns the timeline of the replay. A restartpoint that has nothing to do stores
/// it in pg_control, so the query requests two.
Query<WalPoint> replayPoint()
{
    const auto parse = [](const QStringList &rows) {
        RowReader row = RowReader::fromSingleRow(rows);
        return row.valueIfFullyParsed(WalPoint{quint32(row.readInteger()), row.readWalPosition()});
    };
    return {u"CHECKPOINT; CHECKPOINT; SELECT min_recovery_end_timeline, "
            u"min_recovery_end_lsn - '0/0' FROM pg_control_recovery();"_s,
        parse};
}

Query<MasterServerState> masterServerState()
{
    const QString sql
        = u"SELECT %1, NOT pg_is_in_recovery(), system_identifier, coalesce(CASE WHEN NOT "
          u"pg_is_in_recovery() THEN pg_current_wal_flush_lsn() END - '0/0', 0), "
          u"current_setting('server_version_num')::int / 10000 FROM pg_control_system();"_s.arg(
              kStoredWriteHistorySql);
    const auto parse = [](const QStringList &rows) {
        RowReader row = RowReader::fromSingleRow(rows);
        return row.valueIfFullyParsed(
            MasterServerState{.writeHistory = WriteHistory::fromText(row.readText()),
                .isPromoted = row.readBoolean(),
                .systemIdentifier = QString::number(row.readInteger()),
                .flushedPosition = row.readWalPosition(),
                .majorVersion = int(row.readInteger())});
    };
    return {sql, parse};
}

Query<TenureStartPosition> tenureStartPosition()
{
    const QString sql
        = u"SELECT coalesce(pg_last_wal_replay_lsn(), pg_current_wal_lsn()) - '0/0', "
          u"('x' || left(pg_walfile_name(pg_current_wal_lsn()), 8))::bit(32)::bigint, %1;"_s.arg(
              kStoredWriteHistorySql);
    const auto parse = [](const QStringList &rows) {
        RowReader row = RowReader::fromSingleRow(rows);
        return row.valueIfFullyParsed(TenureStartPosition{.walPosition = row.readWalPosition(),
            .timeline = quint32(row.readInteger()),
            .writeHistory = WriteHistory::fromText(row.readRestOfRow())});
    };
    return {sql, parse};
}

/// The query puts application_name in the last column, because a program other than clustd may
/// choose a name that contains the column separator '|'.
Query<StreamingStatus> streamingStatus()
{
    const QString sql = u"SELECT pg_current_wal_flush_lsn() - '0/0', "
                        u"translate(current_setting('synchronous_standby_names'), chr(10), ' '); "
                        u"SELECT flush_lsn - '0/0', application_name FROM pg_stat_replication "
                        u"WHERE %1;"_s.arg(kIsStreamingReplicaSql);
    const auto parse = [](const QStringList &rows) -> std::optional<StreamingStatus> {
        RowReader first(rows.value(0));
        StreamingStatus result{.primaryFlushedPosition = first.readWalPosition(),
            .synchronousStandbyNames = first.readRestOfRow(),
            .streamingReplicas = {}};
        for (qsizetype i = 1; i < rows.size(); ++i) {
            RowReader row(rows.at(i));
            result.streamingReplicas
                += StreamingStatus::Replica{row.readWalPosition(), row.readRestOfRow()};
            if (!row.isFullyParsed())
                return std::nullopt;
        }
        return first.valueIfFullyParsed(result);
    };
    return {sql, parse};
}

/// The query looks for user data: additional databases, relations outside the system schemas, and
/// large objects. It ignores roles, because provisioning creates roles even in an unused database.
Query<DatabaseInspection> inspectStoppedDatabase()
{
    const QString sql
        = u"SELECT 'clustd:' || (EXISTS (SELECT FROM pg_database WHERE datname NOT IN "
          u"('postgres', 'template0', 'template1')) OR EXISTS (SELECT FROM pg_class c JOIN "
          u"pg_namespace n ON n.oid = relnamespace WHERE nspname !~ '^pg_' AND nspname <> "
          u"'information_schema') OR EXISTS (SELECT FROM pg_largeobject_metadata)) || ':' || %1 "
          u"|| ':'\n"_s.arg(kStoredWriteHistorySql);
    const auto parse = [](const QStringList &lines) -> std::optional<DatabaseInspection> {
        static const QRegularExpression form(u"\"clustd:(true|false):([^:\\n]*):"_s);
        const QRegularExpressionMatch match = form.match(lines.join(u'\n'));
        if (!match.hasMatch())
            return std::nullopt;
        return DatabaseInspection{
            match.captured(1) == u"true", WriteHistory::fromText(match.captured(2))};
    };
    return {sql, parse};
}

Query<BaseBackupDirectories::PrimaryLayout> tablespaceLayout()
{
    const QString sql
        = u"SELECT 'PG_' || current_setting('server_version_num')::int / 10000 || '_' || "
          u"catalog_version_no FROM pg_control_system(); SELECT CASE WHEN pg_has_role("
          u"'pg_read_all_stats', 'USAGE') THEN pg_tablespace_size(oid) ELSE 0 END, "
          u"pg_tablespace_location(oid) FROM pg_tablespace;"_s;
    const auto parse
        = [](const QStringList &rows) -> std::optional<BaseBackupDirectories::PrimaryLayout> {
        static const QRegularExpression directory(u"^PG_\\d+_\\d+$"_s);
        if (rows.size() < 2 || !directory.match(rows.constFirst()).hasMatch())
            return std::nullopt;
        BaseBackupDirectories::PrimaryLayout result;
        result.tablespaceSubdirectoryName = rows.constFirst();
        for (qsizetype i = 1; i < rows.size(); ++i) {
            RowReader row(rows.at(i));
            const qint64 size = row.skipIfNull() ? 0 : row.readInteger();
            result.tablespaces += BaseBackupDirectories::Tablespace{row.readRestOfRow(), size};
            if (!row.isFullyParsed())
                return std::nullopt;
        }
        return result;
    };
    return {sql, parse};
}

Query<SourceFiles> sourceFiles()
{
    const QString sql
        = u"WITH RECURSIVE f AS (SELECT n AS path, size, isdir FROM pg_ls_dir('.', true, false) n, "
          u"pg_stat_file(n, true) UNION ALL SELECT path || '/' || n, s.size, s.isdir FROM f, "
          u"pg_ls_dir(path, true, false) n, pg_stat_file(path || '/' || n, true) s WHERE f.isdir) "
          u"SELECT line FROM (SELECT 0, coalesce(sum(f.size) FILTER (WHERE f.path ~ "
          u"'^(base|global|pg_(tblspc|xact|multixact|commit_ts))/' AND f.path !~ "
          u"'pgsql_tmp|/t[0-9]+_' AND unlogged.path IS NULL), 0)::text FROM f LEFT JOIN f unlogged "
          u"ON unlogged.path = split_part(f.path, '.', 1) || '_init' WHERE CASE WHEN NOT f.isdir "
          u"AND f.size > 0 THEN pg_read_binary_file(f.path, 0, 0, true) IS NOT NULL END UNION ALL "
          u"SELECT length(path), left(path, 200) FROM f WHERE path !~ "
          u"'^(base|global|log|pg_(commit_ts|log|logical|multixact|notify|replslot|serial|"
          u"snapshots|subtrans|tblspc|twophase|wal|xact))/') r(place, line) ORDER BY place LIMIT 1000;"_s;
    const auto parse = [](const QStringList &rows) {
        RowReader row(rows.value(0));
        return row.valueIfFullyParsed(SourceFiles{row.readInteger(), rows.mid(1)});
    };
    return {u"SET jit = off; "_s + sql, parse}; // Compiling would take longer than the query.
}

Query<BackupProgress> backupProgress(const QString &applicationName)
{
    const QString sql
        = u"SELECT backup_streamed, backup_total FROM pg_stat_progress_basebackup JOIN "
          u"pg_stat_replication USING (pid) WHERE application_name = left(%1, 63);"_s.arg(
              sqlLiteral(applicationName));
    const auto parse = [](const QStringList &rows) -> std::optional<BackupProgress> {
        if (rows.isEmpty())
            return BackupProgress();
        // Read only the first row. An earlier backup attempt may still be listed in a further row.
        RowReader row(rows.constFirst());
        return row.valueIfFullyParsed(BackupProgress{.isRunning = true,
            .streamedBytes = row.readInteger(),
            .totalBytes = row.skipIfNull() ? 0 : row.readInteger()});
    };
    return {sql, parse};
}

Query<quint64> checkpointAndReadPosition()
{
    const auto parse = [](const QStringList &rows) {
        RowReader row = RowReader::fromSingleRow(rows);
        return row.valueIfFullyParsed(row.readWalPosition());
    };
    return {u"CHECKPOINT; SELECT pg_current_wal_flush_lsn() - '0/0';"_s, parse};
}

Query<QString> clustdDatabaseUserDigest()
{
    const QString sql
        = u"SELECT md5(concat((SELECT concat(a, has_database_privilege(a.oid, 'postgres', "
          u"'CONNECT'), has_function_privilege(a.oid, 'pg_read_binary_file(text)', 'EXECUTE'), "
          u"ARRAY(SELECT roleid FROM pg_auth_members WHERE member = a.oid ORDER BY 1)) FROM "
          u"pg_authid a WHERE rolname = 'clustd'), %1));"_s.arg(kStoredWriteHistorySql);
    const auto parse = [](const QStringList &rows) -> std::optional<QString> {
        static const QRegularExpression form(u"^[0-9a-f]{32}$"_s);
        if (rows.size() != 1 || !form.match(rows.constFirst()).hasMatch())
            return std::nullopt;
        return rows.constFirst();
    };
    return {sql, parse};
}

Query<bool> isInRecovery()
{
    return booleanQuery(u"SELECT pg_is_in_recovery();"_s);
}

Query<bool> hasWalReceiver()
{
    return booleanQuery(
        u"SELECT EXISTS (SELECT FROM pg_stat_activity WHERE backend_type = 'walreceiver');"_s);
}

Query<bool> isReadyAsRewindSource()
{
    return booleanQuery(
        u"SELECT CASE WHEN pg_is_in_recovery() THEN false ELSE (SELECT lpad(upper(to_hex("
        u"timeline_id)), 8, '0') FROM pg_control_checkpoint()) = left(pg_walfile_name("
        u"pg_current_wal_lsn()), 8) END;"_s);
}

Query<bool> hasWalFile(const QString &nameEnd)
{
    return booleanQuery(
        u"SELECT EXISTS (SELECT FROM pg_ls_dir('pg_wal', true, false) f WHERE f ~ "
        u"'^[0-9A-F]{24}$' AND right(f, length(%1)) = %1);"_s.arg(sqlLiteral(nameEnd)));
}

Query<QMap<QString, QByteArray>> timelineHistoryFiles(quint32 first, quint32 last)
{
    const QString sql
        = u"SELECT f, encode(b, 'hex') FROM generate_series(%1, %2) n, "
          u"concat(upper(lpad(to_hex(n), "
          u"8, '0')), '.history') f, pg_read_binary_file('pg_wal/' || f, 0, 1048576, true) b WHERE "
          u"b IS NOT NULL;"_s.arg(first)
              .arg(last);
    const auto parse = [](const QStringList &rows) -> std::optional<QMap<QString, QByteArray>> {
        static const QRegularExpression form(uR"(^([0-9A-F]{8}\.history)\|([0-9a-f]*)$)"_s);
        QMap<QString, QByteArray> files;
        for (const QString &row : rows) {
            const QRegularExpressionMatch match = form.match(row);
            if (!match.hasMatch())
                return std::nullopt;
            files[match.captured(1)] = QByteArray::fromHex(match.captured(2).toLatin1());
        }
        return files;
    };
    return {sql, parse};
}

Query<bool> doSettingsMatch(const QMap<QString, QString> &values)
{
    QStringList conditions;
    for (auto it = values.begin(); it != values.end(); ++it)
        conditions
            += u"current_setting(%1) = %2"_s.arg(sqlLiteral(it.key()), sqlLiteral(it.value()));
    return booleanQuery(u"SELECT %1;"_s.arg(conditions.join(u" AND "_s)));
}

Query<bool> isAnySettingBelowMinimum(const QMap<QString, int> &minimums)
{
    QStringList conditions;
    for (auto it = minimums.begin(); it != minimums.end(); ++it)
        conditions += u"current_setting('%1')::int < %2"_s.arg(it.key()).arg(it.value());
    return booleanQuery(u"SELECT %1;"_s.arg(conditions.join(u" OR "_s)));
}

Query<bool> areAllReplicasStreaming(const QStringList &machines)
{
    QStringList names;
    for (const QString &machine : machines)
        names += sqlLiteral(truncateToIdentifierLength(machine));
    // The advisory lock lets one replica check at a time. The pause before the check gives the
    // previous holder of the lock a second to stop streaming. The lock's key is "clustd" in ASCII.
    return booleanQuery(
        u"SELECT CASE WHEN NOT pg_try_advisory_xact_lock(x'636c75737464'::bigint) THEN false "
        u"WHEN pg_sleep(1) IS NULL THEN false ELSE (SELECT count(DISTINCT application_name) >= %1 "
        u"FROM pg_stat_replication WHERE %2 AND application_name IN (%3)) END;"_s.arg(
            QString::number(names.size() - 1), kIsStreamingReplicaSql, names.join(u", "_s)));
}

Query<bool> unblockReplayUnlessStreamingFrom(const QString &host)
{
    const QString notStreamingSql
        = u"NOT EXISTS (SELECT FROM pg_stat_wal_receiver WHERE %1 AND sender_host = %2)"_s.arg(
            kIsStreamingSql, sqlLiteral(host));
    return prependStatements(
        u"%1 AND %2; SELECT CASE WHEN pg_is_wal_replay_paused() THEN pg_wal_replay_resume() END "
        u"WHERE pg_is_in_recovery() AND %2; "_s.arg(terminateBlockingQueriesSql(), notStreamingSql),
        booleanQuery(u"SELECT %1;"_s.arg(kIsReplayBlockedSql)));
}

} // namespace clustd::drivers::queries
