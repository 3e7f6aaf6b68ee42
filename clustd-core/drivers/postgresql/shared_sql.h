#pragma once

#include <QString>
#include <QStringView>

/// Expressions that several questions to a server have in common.
namespace clustd::drivers {

/// The WriteHistory that the tables know; empty: they know none.
inline constexpr QStringView kHistoryInTables
    = u"coalesce((SELECT split_part(c, '=', 2) FROM pg_db_role_setting s JOIN pg_roles a ON a.oid "
      u"= s.setrole, unnest(s.setconfig) c WHERE rolname = 'clustd' AND s.setdatabase = 0 AND c "
      u"LIKE 'clustd.history=%'), '')";

/// Whether a reader holds up the replay.
inline constexpr QStringView kIsReplayBlocked
    = u"EXISTS (SELECT FROM pg_stat_activity WHERE backend_type = 'startup' AND (wait_event_type "
      u"IN ('Lock', 'BufferPin') OR wait_event LIKE 'RecoveryConflict%'))";

/// Of a row of pg_stat_wal_receiver. A receiver that stands still, or whose primary is dead, goes
/// on saying 'streaming'. A primary speaks every 2.5 s (wal_sender_timeout), unless the replica
/// does.
inline constexpr QStringView kIsStreaming
    = u"(status = 'streaming' AND (last_msg_receipt_time > clock_timestamp() - interval '4s' OR "
      u"current_setting('wal_receiver_status_interval') IN ('1s', '2s')))";

/// Ends what readers do, where the replay waits for that. Without a ';', for more conditions.
[[nodiscard]] inline QString endQueries()
{
    return QStringLiteral(
        "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE backend_type "
        "= 'client backend' AND state <> 'idle' AND pid <> pg_backend_pid() AND %1")
        .arg(kIsReplayBlocked);
}

/// PostgreSQL cuts the names of replicas and of slots.
[[nodiscard]] inline QString nameInServer(const QString &name)
{
    constexpr qsizetype kNameLengthMax = 63;
    return name.left(kNameLengthMax);
}

} // namespace clustd::drivers
