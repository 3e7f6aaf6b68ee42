#pragma once

#include "election/data_position.h"
#include "util/instant.h"

#include <deque>
#include <optional>

namespace clustd::election {

/// J2: recent positions of the primary. A replica that has reached one of them has every write that
/// was committed before that position was read.
///
/// The master reads its position only while a decision depends on it.
class Barriers
{
public:
    /// Keeps the readings going at least until @p until.
    void requestUntil(Instant until);
    [[nodiscard]] bool areRequested(Instant now) const { return now < m_requestedUntil; }

    /// @param askedAt the reading began no earlier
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
