#pragma once

#include "util/strong_id.h"

#include <cstdint>
#include <limits>

namespace clustd::election {

/// How up to date a replica's data are: the term of the most recent write, and its offset.
/// Positions are compared as Raft compares logs, term first (Ongaro 2014, §3.6.1).
struct DataPosition
{
    Term token; ///< The term of the master that wrote the most recent record.
    std::uint64_t offset = 0; ///< Grows with each write. For PostgreSQL, this is the WAL position.

    friend auto operator<=>(const DataPosition &, const DataPosition &) = default;
};

/// The position that a candidate claims after an operator has accepted data loss (`--accept-loss`,
/// D5). It is ahead of every real position, so no voter refuses the candidate for its data.
inline constexpr DataPosition kLossAccepted{
    Term{std::numeric_limits<std::int64_t>::max()}, std::numeric_limits<std::int64_t>::max()};

/// The replication settings of a service that replicates its own data.
struct DataRules
{
    /// True if the configuration asks that a write commit only once a majority has it (D3). The
    /// voter set decides whether that is in effect (J1).
    bool isSynchronous = false;
    /// With asynchronous replication, the largest offset by which a new master may lag (D6).
    std::uint64_t maxLag = 0;
    /// A hash of the driver type and data directory. It changes when a reload points to other data,
    /// which requires a new election (D9).
    std::uint64_t place = 0;

    friend bool operator==(const DataRules &, const DataRules &) = default;
};

} // namespace clustd::election
