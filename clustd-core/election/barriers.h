#pragma once

#include "election/data_position.h"
#include "util/instant.h"

#include <deque>
#include <optional>

namespace clustd::election {

/// Recent write positions of the primary, used to decide whether a replica has caught up (J2). A
/// replica that has reached one of them has every write that was committed before that position was
/// read.
///
/// The master reads its position only while a decision depends on it.
class Barriers
{
public:
    /// Asks the master to keep reading its position at least until @p until.
    void requestUntil(Instant until);
    [[nodiscard]] bool areRequested(Instant now) const { return now < m_requestedUntil; }

    /// Records a position of the primary.
    /// @param askedAt the time at which the read was requested
    void add(const DataPosition &position, Instant askedAt);
    void dropBefore(Instant time);

    /// The oldest position whose reading began at @p time or later.
    [[nodiscard]] std::optional<DataPosition> firstSince(Instant time) const;

private:
    struct Reading
    {
        DataPosition position;
        Instant askedAt;
    };
    std::deque<Reading> m_readings;
    Instant m_requestedUntil = Instant::min();
};

} // namespace clustd::election
