#pragma once

#include "util/strong_id.h"

#include <cstdint>
#include <limits>
#include <tuple>

namespace clustd::election {

/// How up to date a replica's data are: the term of the most recent write, and its offset.
/// Positions are compared as Raft compares logs, term first (Ongaro 2014, §3.6.1).
struct DataPosition
{
    Term token; ///< The term of the master that wrote the most recent record.
    std::uint64_t offset = 0; ///< Grows with each write. For PostgreSQL, this is the WAL position.

    friend auto operator<=>(const DataPosition &, const DataPosition &) = default;
};

/// One tenure in a database's write history (D11).
struct Tenure
{
    Term term; ///< The master's fencing token; 0 if there is no such tenure.
    /// Tells apart the tenures that two clusters began in the same term; 0 if it is unknown.
    std::uint64_t id = 0;

    [[nodiscard]] bool isSameAs(const Tenure &other) const
    {
        return term == other.term && (id == other.id || id == 0 || other.id == 0);
    }
    [[nodiscard]] auto fields() { return std::tie(term, id); }
    friend auto operator<=>(const Tenure &, const Tenure &) = default;
};

/// The data position that a candidate reports after an operator has accepted data loss
/// (`--accept-loss`, D5). It is ahead of every real position, so no voter rejects the candidate for
/// having outdated data.
inline constexpr DataPosition kLossAccepted{
    Term{std::numeric_limits<std::int64_t>::max()}, std::numeric_limits<std::int64_t>::max()};

/// The value of DataRules::candidateLagMax for a service that tolerates any lag.
inline constexpr std::uint64_t kUnlimitedLag = std::numeric_limits<std::uint64_t>::max();

/// The replication settings of a service with replicated data, such as PostgreSQL.
struct DataRules
{
    /// True if the configuration asks for synchronous replication, in which a write commits only
    /// once enough replicas have it (D3). A change of this setting takes effect only after the
    /// master has committed it together with the voter set (J1).
    bool isSynchronous = false;
    /// With asynchronous replication, the maximum replication lag at which a candidate can still be
    /// elected (D6). The unit is that of DataPosition::offset.
    std::uint64_t candidateLagMax = 0;
    /// Identifies which data the service uses, as a hash of the driver type and the data directory.
    /// If a reload changes the hash, a new election is required (D9).
    std::uint64_t dataDirectoryHash = 0;
    /// True if the configuration does not name the mode. An earlier release reads the same file as
    /// asynchronous, so the machine must not rely on the mode before the set records it (J1).
    bool isModeImplied = false;

    friend bool operator==(const DataRules &, const DataRules &) = default;
};

} // namespace clustd::election
