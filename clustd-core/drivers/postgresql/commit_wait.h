#pragma once

#include "drivers/postgresql/replication_queries.h"
#include "drivers/postgresql/shared_sql.h"

#include <algorithm>
#include <optional>

// Decides when a primary with synchronous replication may commit without a replica, and when its
// commits must wait again (D4 of docs/RULES.md).
namespace clustd::drivers {

/// A replica that lags by at most this many bytes catches up soon, so commits wait for it.
inline constexpr quint64 kNearLagMax = 16ULL << 20U;

/// The state of the streaming replicas that the commit rule names.
struct ReplicaSummary
{
    QStringList complete; ///< The machines that have every acknowledged commit, sorted by name.
    bool isAnyNear = false; ///< At least one replica lags by no more than kNearLagMax.
};

/// @param members the machines that the commit rule names
/// @param commitsWaitFrom the WAL position from which every commit has waited for replicas, if any
[[nodiscard]] inline ReplicaSummary summarizeReplicas(const queries::Standbys &standbys,
    const QStringList &members, std::optional<quint64> commitsWaitFrom)
{
    ReplicaSummary summary;
    for (const queries::Standbys::Standby &standby : standbys.streaming) {
        const auto machine
            = std::find_if(members.cbegin(), members.cend(), [&standby](const QString &member) {
                  return truncatedServerName(member) == standby.name;
              });
        if (machine == members.cend())
            continue;
        if (standby.flushed + kNearLagMax >= standbys.flushed)
            summary.isAnyNear = true;
        if (commitsWaitFrom && standby.flushed >= *commitsWaitFrom)
            summary.complete += *machine;
    }
    summary.complete.sort();
    return summary;
}

struct CommitWaitFacts
{
    bool doCommitsWait = true; ///< Commits currently wait for replicas.
    bool isAnyReplicaNear = false; ///< At least one replica lags by no more than kNearLagMax.
    quint64 latestReport = 0; ///< The number of the last replica report sent to the election.
    /// The number of the report for which the election permits committing alone; 0 if it does not.
    quint64 permittedReport = 0;
};

enum class CommitWaitStep { Keep, CommitAlone, WaitForReplicas };

[[nodiscard]] constexpr CommitWaitStep commitWaitStep(const CommitWaitFacts &facts)
{
    if (!facts.doCommitsWait)
        return facts.isAnyReplicaNear ? CommitWaitStep::WaitForReplicas : CommitWaitStep::Keep;
    // The permission must refer to the latest report. After a newer report, the election may have
    // made a replica eligible again, and that replica would lack the commits made alone.
    const bool isPermitted
        = facts.permittedReport != 0 && facts.permittedReport == facts.latestReport;
    return isPermitted && !facts.isAnyReplicaNear ? CommitWaitStep::CommitAlone
                                                  : CommitWaitStep::Keep;
}

} // namespace clustd::drivers
