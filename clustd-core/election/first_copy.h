#pragma once

#include "election/data_position.h"

#include <cstdint>

namespace clustd::election {

/// A machine's copy of the database before any master of this cluster has written to it. The
/// election compares these copies to choose the cluster's first master (D8).
struct FirstCopy
{
    DataPosition position;
    /// Identifies the database; 0 if it is empty or unknown. See ServiceRecord::origin.
    std::uint64_t databaseId = 0;

    /// Whether the database holds no data worth keeping.
    [[nodiscard]] bool isEmpty() const { return databaseId == 0 && position.token == Term{}; }
    /// Whether this copy and @p other belong to different databases. False if either ID is 0.
    [[nodiscard]] bool isUnrelatedDatabase(const FirstCopy &other) const
    {
        return databaseId != 0 && other.databaseId != 0 && databaseId != other.databaseId;
    }
    /// Whether @p other may replace this database without loss of data.
    [[nodiscard]] bool yieldsTo(const FirstCopy &other) const
    {
        if (isEmpty() != other.isEmpty())
            return isEmpty();
        return !isUnrelatedDatabase(other) && other.position >= position;
    }
};

} // namespace clustd::election
