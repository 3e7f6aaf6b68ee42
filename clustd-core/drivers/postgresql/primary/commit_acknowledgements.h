#pragma once

#include "drivers/postgresql/files/write_history.h"
#include "drivers/postgresql/sql/query.h"

#include <vector>

namespace clustd::drivers {

/// What a primary knows about the WAL that its synchronous standbys have acknowledged.
struct CommitAcknowledgements
{
    struct Standby
    {
        quint64 flushedLsn = 0;
        quint64 replayedLsn = 0;
    };

    std::vector<Standby> standbys; ///< The streaming members of `synchronous_standby_names`.
    quint64 primaryFlushedLsn = 0;
    quint64 walPageBytes = 0;
    std::size_t requiredAckCount = 0; ///< 0 if commits do not wait for standbys.
    WriteHistory::Entry tenure = {}; ///< The primary's current tenure.
    QString snapshotHash = {}; ///< Changes whenever a writing transaction ends.

    /// The query fails on a server that is not a primary.
    [[nodiscard]] static Query<CommitAcknowledgements> query();

    /// Returns the highest known end of a WAL record of this tenure up to which commits are
    /// acknowledged, or 0. Every later master must have that record.
    /// @param isCommittingAlone whether a majority has allowed commits without a standby (D4)
    [[nodiscard]] quint64 findAcknowledgedRecordEnd(bool isCommittingAlone) const;
};

} // namespace clustd::drivers
