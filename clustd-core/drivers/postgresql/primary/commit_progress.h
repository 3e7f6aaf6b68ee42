#pragma once

#include "drivers/contract/replication.h"
#include "drivers/postgresql/sql/replication_queries.h"
#include "drivers/postgresql/sql/shared_sql.h"
#include "util/instant.h"

#include <algorithm>
#include <deque>
#include <functional>
#include <optional>
#include <vector>

namespace clustd::drivers {

/// How long commits may be blocked before the alarm `no-synchronous-standby` is raised. Replicas
/// normally connect to a new primary in less than this time.
inline constexpr Duration kCommitsBlockedAlarmDelay = std::chrono::seconds(5);

/// Tells from the replicas' positions whether synchronous commits complete. The result is only
/// reported; commit_wait.h decides whether commits must wait. Thread: any one.
class CommitProgress
{
public:
    /// Returns true if as many replicas as @p rule requires have confirmed all WAL, or have
    /// confirmed more than before and are less than kLatencyMax behind. Call it after every poll.
    [[nodiscard]] bool update(
        const queries::StreamingStatus &status, const CommitRule &rule, Instant now)
    {
        if (m_unconfirmed.empty() || now - m_unconfirmed.back().at >= std::chrono::seconds(1))
            m_unconfirmed.push_back({status.primaryFlushedPosition, now});
        while (m_unconfirmed.size() > 1 && now - m_unconfirmed[1].at >= kLatencyMax)
            m_unconfirmed.pop_front();
        const std::optional<quint64> confirmed = confirmedPosition(status, rule);
        if (!confirmed)
            return false;
        while (!m_unconfirmed.empty() && m_unconfirmed.front().position <= *confirmed)
            m_unconfirmed.pop_front();
        const bool hasAdvanced = *confirmed > m_confirmed;
        m_confirmed = std::max(m_confirmed, *confirmed);
        const bool isOverdue
            = !m_unconfirmed.empty() && now - m_unconfirmed.front().at >= kLatencyMax;
        return *confirmed >= status.primaryFlushedPosition || (hasAdvanced && !isOverdue);
    }

private:
    static constexpr Duration kLatencyMax = std::chrono::seconds(30);

    struct Sample
    {
        quint64 position = 0;
        Instant at;
    };

    /// Returns the position up to which commits complete, or nothing if too few replicas stream.
    [[nodiscard]] static std::optional<quint64> confirmedPosition(
        const queries::StreamingStatus &status, const CommitRule &rule)
    {
        const auto required = std::size_t(rule.requiredAckCount);
        if (required == 0)
            return status.primaryFlushedPosition;
        std::vector<quint64> positions;
        for (const queries::StreamingStatus::Replica &replica : status.streamingReplicas) {
            const auto isThisReplica = [&replica](const QString &member) {
                return truncateToIdentifierLength(member) == replica.applicationName;
            };
            if (std::ranges::any_of(rule.members, isThisReplica))
                positions.push_back(replica.flushedPosition);
        }
        if (positions.size() < required)
            return std::nullopt;
        std::ranges::sort(positions, std::greater());
        return positions[required - 1];
    }

    std::deque<Sample> m_unconfirmed; ///< The primary's earlier positions, the oldest first.
    quint64 m_confirmed = 0;
};

} // namespace clustd::drivers
