#pragma once

#include "drivers/postgresql/sql/replication_queries.h"
#include "util/instant.h"

#include <map>
#include <utility>

namespace clustd::drivers {

/// Finds the replicas that are behind and confirm nothing. PostgreSQL lists such a replica as
/// streaming until `wal_sender_timeout` has passed. Thread: any one.
class StalledReplicas
{
public:
    static constexpr Duration kTimeout = std::chrono::milliseconds(500);

    /// Returns @p status without the replicas that have been behind, at one position, for kTimeout.
    /// Call it after every poll.
    [[nodiscard]] queries::StreamingStatus filter(queries::StreamingStatus status, Instant now)
    {
        const auto before = std::exchange(m_behindSince, {});
        status.streamingReplicas.removeIf([&](const queries::StreamingStatus::Replica &replica) {
            if (replica.flushedPosition >= status.primaryFlushedPosition)
                return false;
            const std::pair key(replica.applicationName, replica.flushedPosition);
            const auto known = before.find(key);
            const Instant since = m_behindSince[key] = known == before.end() ? now : known->second;
            return now - since >= kTimeout;
        });
        return status;
    }

private:
    /// The key is a replica's name and position. After a reconnection, a name can occur twice.
    std::map<std::pair<QString, quint64>, Instant> m_behindSince;
};

} // namespace clustd::drivers
