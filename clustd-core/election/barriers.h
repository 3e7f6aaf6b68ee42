#pragma once

#include "election/data_position.h"
#include "util/instant.h"

#include <deque>
#include <optional>

namespace clustd::election {

/// A list of barriers. A barrier is a sample of the write position of the master's database (the
/// primary). A replica that has reached a barrier has every write that was committed before the
/// sample was taken. The master uses barriers to decide whether a replica has caught up (rule J2).
///
/// The master takes samples only while a decision depends on them.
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

    /// Returns the first recorded position that was requested at or after @p time, if any.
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
