#pragma once

#include "election/data_position.h"
#include "election/mutation.h"

#include <optional>

namespace clustd::election {

/// Decides with which position a replica votes while its server cannot start (D15). Its own log may
/// be damaged, so it prefers an upper bound of the commits that it has acknowledged.
class VoteBound
{
public:
    /// Records the end of a master's log. The first bound is the lowest, so it stays.
    /// @param position was read after the local server had stopped acknowledging commits
    /// @param followedTenure the last tenure that this replica has followed. An earlier master does
    /// not know the later commits.
    void recordMasterPosition(const DataPosition &position, Term followedTenure)
    {
        if (!m_position && position.token >= followedTenure)
            m_position = position;
    }

    /// Must be called before the server can acknowledge commits again.
    void recordServerStarted()
    {
        if (!mutated(Mutation::OldBoundCounts))
            m_position.reset();
    }

    [[nodiscard]] const std::optional<DataPosition> &position() const { return m_position; }

    /// Whether the end of the log on disk may replace a missing bound. With asynchronous
    /// replication, the floor (D12) limits the loss whatever a voter reports.
    [[nodiscard]] static bool mayVoteWithOwnLog(bool isSynchronous)
    {
        return !isSynchronous || mutated(Mutation::DamagedLogVotes);
    }

private:
    std::optional<DataPosition> m_position;
};

} // namespace clustd::election
