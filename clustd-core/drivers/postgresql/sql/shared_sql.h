#pragma once

#include <QString>
#include <QStringView>

/// SQL expressions that several queries share.
namespace clustd::drivers {

/// An SQL expression that reads the write history (which master wrote which range of WAL) from the
/// settings of the database role `clustd`. It yields an empty string if no history is stored.
inline constexpr QStringView kStoredWriteHistorySql
    = u"coalesce((SELECT split_part(c, '=', 2) FROM pg_db_role_setting s JOIN pg_roles a ON a.oid "
      u"= s.setrole, unnest(s.setconfig) c WHERE rolname = 'clustd' AND s.setdatabase = 0 AND c "
      u"LIKE 'clustd.history=%'), '')";

/// An SQL condition that is true if a query blocks WAL replay on a replica.
inline constexpr QStringView kIsReplayBlockedSql
    = u"EXISTS (SELECT FROM pg_stat_activity WHERE backend_type = 'startup' AND (wait_event_type "
      u"IN ('Lock', 'BufferPin') OR wait_event LIKE 'RecoveryConflict%'))";

/// An SQL condition that is true if a row of pg_stat_wal_receiver shows a live stream.
///
/// The status stays 'streaming' if the receiver stalls or the primary dies. The condition therefore
/// also requires a message from the primary within the last 4 s. An idle primary meets this
/// requirement by sending a keepalive after 2.5 s (half of clustd's wal_sender_timeout).
///
/// Each status report from the replica restarts that keepalive timer. A replica that reports every
/// 1 or 2 s (wal_receiver_status_interval) therefore gets no keepalives. For such a replica, the
/// condition only requires 'streaming'.
inline constexpr QStringView kIsStreamingSql
    = u"(status = 'streaming' AND (last_msg_receipt_time > clock_timestamp() - interval '4s' OR "
      u"current_setting('wal_receiver_status_interval') IN ('1s', '2s')))";

/// An SQL condition that is true if a row of pg_stat_replication shows a streaming replica of this
/// cluster. The application_name alone proves nothing, because any client can choose it.
inline constexpr QStringView kIsStreamingReplicaSql
    = u"(state = 'streaming' AND flush_lsn IS NOT NULL AND usename = 'clustd')";

/// SQL that terminates the active client sessions if replay is blocked. It has no final ';', so
/// that the caller can append conditions.
[[nodiscard]] inline QString terminateBlockingQueriesSql()
{
    return QStringLiteral(
        "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE backend_type "
        "= 'client backend' AND state <> 'idle' AND pid <> pg_backend_pid() AND %1")
        .arg(kIsReplayBlockedSql);
}

/// Truncates @p name as PostgreSQL truncates application names and slot names.
[[nodiscard]] inline QString truncateToIdentifierLength(const QString &name)
{
    constexpr qsizetype kNameLengthMax = 63;
    return name.left(kNameLengthMax);
}

} // namespace clustd::drivers
