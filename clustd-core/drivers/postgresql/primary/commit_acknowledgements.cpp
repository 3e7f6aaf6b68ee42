#include "drivers/postgresql/primary/commit_acknowledgements.h"

#include "drivers/postgresql/sql/shared_sql.h"

#include <algorithm>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

Query<CommitAcknowledgements> CommitAcknowledgements::query()
{
    // A single statement sees a single value of `synchronous_standby_names`.
    const QString sql
        = u"SELECT pg_current_wal_flush_lsn() - '0/0', current_setting('wal_block_size'), "
          u"coalesce(substring(n FROM '^ANY ([0-9]+) '), '0'), %1, array_to_string(ARRAY(SELECT "
          u"max(flush_lsn - '0/0') || ':' || coalesce(max(replay_lsn - '0/0'), 0) FROM "
          u"pg_stat_replication WHERE %2 AND strpos(n, '\"' || application_name "
          u"|| '\"') > 0 GROUP BY application_name), ' '), md5(txid_current_snapshot()::text) FROM "
          u"current_setting('synchronous_standby_names') n;"_s.arg(
              kStoredWriteHistorySql, kIsStreamingReplicaSql);
    const auto parse = [](const QStringList &rows) -> std::optional<CommitAcknowledgements> {
        RowReader row = RowReader::fromSingleRow(rows);
        CommitAcknowledgements result{.standbys = {},
            .primaryFlushedLsn = row.readWalPosition(),
            .walPageBytes = row.readWalPosition(),
            .requiredAckCount = std::size_t(row.readInteger()),
            .tenure = WriteHistory::fromText(row.readText()).lastEntry()};
        const QStringList pairs = row.readText().split(u' ', Qt::SkipEmptyParts);
        for (QString pair : pairs) {
            RowReader standby(pair.replace(u':', u'|'));
            result.standbys.push_back({standby.readWalPosition(), standby.readWalPosition()});
            if (!standby.isFullyParsed())
                return std::nullopt;
        }
        result.snapshotHash = row.readText();
        return result.walPageBytes > 0 ? row.valueIfFullyParsed(result) : std::nullopt;
    };
    return {sql, parse};
}

quint64 CommitAcknowledgements::findAcknowledgedRecordEnd(bool isCommittingAlone) const
{
    if (requiredAckCount == 0 && !isCommittingAlone)
        return 0;
    quint64 highest = 0;
    const auto consider = [&](quint64 recordEnd) {
        const auto ackCount = std::count_if(standbys.begin(), standbys.end(),
            [recordEnd](const Standby &standby) { return standby.flushedLsn >= recordEnd; });
        if (std::size_t(ackCount) >= requiredAckCount && recordEnd <= primaryFlushedLsn)
            highest = std::max(highest, recordEnd);
    };
    // PostgreSQL flushes and sends WAL up to the end of either a record or a page. The end of a
    // page may lie inside a record, which a promoted replica rightly discards.
    const auto considerFlushed = [&](quint64 position) {
        if (position % walPageBytes != 0)
            consider(position);
    };
    considerFlushed(primaryFlushedLsn);
    for (const Standby &standby : standbys) {
        considerFlushed(standby.flushedLsn);
        consider(standby.replayedLsn);
    }
    // WAL of an earlier tenure is safe only once a record of this tenure is acknowledged too
    // (Ongaro 2014, §3.6.2).
    return highest > tenure.startLsn ? highest : 0;
}

} // namespace clustd::drivers
