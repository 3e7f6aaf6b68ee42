#pragma once

#include "util/strong_id.h"

#include <cstdint>
#include <limits>

namespace clustd::election {

/// How far a copy of the service's data reaches: under which mastership its newest was written, and
/// how much there is. Compared as Raft compares logs, the term first (Ongaro 2014, §3.6.1).
struct DataPosition
{
    Term token; ///< Of the master that wrote the newest
    std::uint64_t offset = 0; ///< Grows with each write: for PostgreSQL the WAL position

    friend auto operator<=>(const DataPosition &, const DataPosition &) = default;
};

/// D6: a person has said that what a machine lacks may be lost. No vote is refused to that.
inline constexpr DataPosition kLossAccepted{
    Term{std::numeric_limits<std::int64_t>::max()}, std::numeric_limits<std::int64_t>::max()};

/// The rules of a service that replicates its data itself.
struct DataRules
{
    /// The configuration asks that a write be confirmed only once a majority has it (D3). The voter
    /// set decides whether that is in force (J1).
    bool isSynchronous = false;
    std::uint64_t maxLag = 0; ///< Else: how much may be lost (D6)
    std::uint64_t place = 0; ///< D9: differs when they are kept elsewhere than before

    friend bool operator==(const DataRules &, const DataRules &) = default;
};

} // namespace clustd::election
