#pragma once

#include "election/data_position.h"
#include "util/instant.h"

#include <deque>
#include <optional>

namespace clustd::election {

/// A list of recent write positions of the primary, called barriers. The master uses them to decide
/// whether a replica has caught up (J2). A replica that has reached a barrier has every write that
/// was committed before the barrier was read.
///
/// The master reads the primary's position only while a decision depends on it.
class Barriers
{
public:
    /// Requests that the master keep polling the primary's write position, at least until the given
    /// time.
    void keepPollingPrimaryUntil(Instant until);
    [[nodiscard]] bool areRequested(Instant now) const { return now < m_pollPrimaryPositionUntil; }

    /// Records a position of the primary.
    /// @param requestedAt the time at which the read was requested
    void recordPrimaryPosition(const DataPosition &position, Instant requestedAt);
    void dropPositionsRequestedBefore(Instant time);

    /// Returns the oldest barrier whose read was requested at or after @p time, if there is one.
    [[nodiscard]] std::optional<DataPosition> firstPositionRequestedSince(Instant time) const;

private:
    struct WritePositionSample
    {
        DataPosition position;
        Instant requestedAt;
    };
    std::deque<WritePositionSample> m_primaryPositionSamples;
    Instant m_pollPrimaryPositionUntil = Instant::min();
};

} // namespace clustd::election
