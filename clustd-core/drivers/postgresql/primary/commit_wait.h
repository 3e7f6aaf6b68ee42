#pragma once

#include "drivers/postgresql/sql/replication_queries.h"
#include "drivers/postgresql/sql/shared_sql.h"

#include <algorithm>
#include <optional>

// Decides when a primary with synchronous replication may commit without a replica, and when its
// commits must wait again (D4 of docs/RULES.md).
namespace clustd::drivers {

/// The largest replication lag, in bytes, at which a replica is considered nearly up to date. Such
/// a replica will catch up soon, so the primary does not commit alone while enough of them exist.
inline constexpr quint64 kNearlyCaughtUpLagBytesMax = 16ULL << 20U;

/// A summary of the streaming replicas that are listed in `synchronous_standby_names`.
struct ReplicaSummary
{
    QStringList
        caughtUpMachines; ///< The machines that have every acknowledged commit, sorted by name.
    /// The machines that lag by no more than kNearlyCaughtUpLagBytesMax.
    QStringList nearlyCaughtUpMachines;
};

/// Determines which streaming replicas have received every acknowledged commit, and which are
/// nearly up to date.
/// @param members the machines that may act as synchronous standbys
/// @param commitsWaitFrom the WAL position since which all commits have been synchronous. If it is
/// not set, no replica counts as having every commit.
[[nodiscard]] inline ReplicaSummary summarizeReplicas(const queries::StreamingStatus &standbys,
    const QStringList &members, std::optional<quint64> commitsWaitFrom)
{
    ReplicaSummary summary;
    for (const queries::StreamingStatus::Replica &standby : standbys.streamingReplicas) {
        const auto machine
            = std::find_if(members.cbegin(), members.cend(), [&standby](const QString &member) {
                  return truncateToIdentifierLength(member) == standby.applicationName;
              });
        if (machine == members.cend())
            continue;
        if (standby.flushedPosition + kNearlyCaughtUpLagBytesMax >= standbys.primaryFlushedPosition)
            summary.nearlyCaughtUpMachines += *machine;
        if (commitsWaitFrom && standby.flushedPosition >= *commitsWaitFrom)
            summary.caughtUpMachines += *machine;
    }
    // After a reconnection, a name can occur twice.
    summary.nearlyCaughtUpMachines.removeDuplicates();
    summary.caughtUpMachines.removeDuplicates();
    summary.caughtUpMachines.sort();
    return summary;
}

struct CommitWaitInputs
{
    bool areCommitsSynchronous = true; ///< Commits currently wait for replicas.
    /// As many replicas as a commit needs lag by no more than kNearlyCaughtUpLagBytesMax.
    bool areReplicasNearlyCaughtUp = false;
    /// The sequence number of the driver's latest report to the election. Each report lists the
    /// up-to-date replicas.
    quint64 latestReplicaReportNumber = 0;
    /// The sequence number of the replica report for which a majority has allowed the primary to
    /// commit alone; 0 if there is no such approval.
    quint64 approvedReplicaReportNumber = 0;
};

enum class CommitWaitStep { NoChange, CommitWithoutReplicas, WaitForReplicas };

[[nodiscard]] constexpr CommitWaitStep nextCommitWaitStep(const CommitWaitInputs &facts)
{
    if (!facts.areCommitsSynchronous)
        return facts.areReplicasNearlyCaughtUp ? CommitWaitStep::WaitForReplicas
                                               : CommitWaitStep::NoChange;
    // A majority's approval to commit alone is valid only for the driver's latest report of
    // up-to-date replicas. A newer report may list a replica that can become master. That replica
    // would lack the commits that the primary makes alone.
    const bool isPermitted = facts.approvedReplicaReportNumber != 0
        && facts.approvedReplicaReportNumber == facts.latestReplicaReportNumber;
    return isPermitted && !facts.areReplicasNearlyCaughtUp ? CommitWaitStep::CommitWithoutReplicas
                                                           : CommitWaitStep::NoChange;
}

} // namespace clustd::drivers
