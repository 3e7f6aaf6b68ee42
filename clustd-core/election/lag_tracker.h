#pragma once

#include "election/data_position.h"
#include "util/instant.h"

#include <deque>
#include <map>
#include <optional>
#include <vector>

namespace clustd::election {

/// Compares the replicas' positions with the primary's during one tenure, and decides when the
/// floor must rise so that no replica beyond `max_lag` can be elected (rule D12).
class LagTracker
{
public:
    static constexpr Duration kPollInterval = std::chrono::seconds(1);
    /// How long a replica has to receive a write and to report that.
    static constexpr Duration kGracePeriod = std::chrono::seconds(2);

    /// Returns the age from which `max_lag` bounds the loss of a write. @p failoverWithin allows
    /// for storing the floor, and for the time in which a partitioned master still serves.
    [[nodiscard]] static constexpr Duration lossWindow(Duration failoverWithin)
    {
        return kPollInterval + kGracePeriod + failoverWithin;
    }

    /// Records the position with which the master was elected. Machines that have missed this
    /// tenure then stay electable for as long as it has written little.
    void continueFrom(const DataPosition &position) { m_inherited = position; }

    /// Records that commits do not wait for replicas at @p now. Sampling continues for a grace
    /// period, so that it also covers the last commits before replication became synchronous.
    void keepSampling(Instant now) { m_samplesUntil = now + kGracePeriod; }
    /// Returns true once per poll interval while sampling. The caller then requests all positions.
    [[nodiscard]] bool startPollIfDue(Instant now);
    void recordPrimary(const DataPosition &position, Instant now);
    void recordReplica(const NodeId &id, const DataPosition &position);

    /// Returns a higher floor if @p floor would admit a replica that may be too far behind.
    /// @param replicas all other machines that could be elected
    [[nodiscard]] std::optional<DataPosition> findHigherFloor(const DataPosition &floor,
        const std::vector<NodeId> &replicas, std::uint64_t lagMax, Instant now);

    /// Returns true once the primary has @p token, and each of @p replicas has reported it too or
    /// has had the grace period to do so.
    [[nodiscard]] bool hasTokenSpread(
        Term token, const std::vector<NodeId> &replicas, Instant now) const;

private:
    struct Sample
    {
        DataPosition position;
        Instant readAt;
    };

    void expireSamples(Instant now);
    [[nodiscard]] DataPosition positionAt(std::uint64_t offset) const;

    Instant m_samplesUntil = Instant::min();
    Instant m_nextPollAt = Instant::min();
    std::optional<Instant> m_promotedAt; ///< When the primary first reported the tenure's token.
    std::optional<DataPosition> m_inherited;
    std::deque<Sample> m_recentSamples; ///< The primary's positions within the grace period.
    DataPosition m_expected; ///< The primary's last position before the grace period.
    std::map<NodeId, DataPosition> m_reported; ///< It is kept while a replica is off.
};

} // namespace clustd::election
