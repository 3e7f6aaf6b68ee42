#pragma once

#include "election/promise.h"
#include "election/timing.h"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace clustd::election {

/// What one incarnation of a daemon must not forget, so that another process can go on as that
/// incarnation after a crash, a hang or an upgrade (G8). For the other machines it is then one that
/// paused: the same incarnation, and links that were lost.
///
/// Effects::remember hands it out. Whoever keeps it does so in memory that outlives the process,
/// never on disk: its times mean nothing after a reboot. Three things are the keeper's to see to:
/// - a process goes on as an incarnation when the one before is gone, and it is the only one;
/// - the memory is erased before the incarnation is said to be dead (FormerIncarnationDead);
/// - a new incarnation starts with nothing: the memory is erased before its first step.
struct IncarnationMemory
{
    /// What cannot be gone on with: the incarnation ends as if there were no memory of it. While
    /// something of it may be active, the guard then stops that at once.
    enum class Unfinished : std::uint8_t {
        Nothing,
        Campaign, ///< The incarnation asked for votes
        Mandate ///< The service was starting or stopping, the mandate was being renewed, the voter
                ///< set was changing, or a write was under way
    };

    /// What an active master must remember.
    struct Mastership
    {
        Term token;
        Term term; ///< Of its heartbeats; above the token after a renewal (M4)
        /// No number above it was used: an answer to one of the former process counts for nothing.
        std::uint64_t lastHeartbeat = 0;
        Instant q; ///< M1: the lease ends at q + L
        Duration lease{}; ///< L

        friend bool operator==(const Mastership &, const Mastership &) = default;
    };

    NodeIncarnation self;
    Unfinished unfinished = Unfinished::Nothing;
    /// The highest that it decided on, stored or not. It may have said that it gave that term up,
    /// so it never stands for it again (V6).
    Term decided;
    Term term; ///< On disk, as far as the incarnation knew
    Epoch set; ///< The version of the stored voter set
    Promise promise{Instant::min()}; ///< V1, and V3 while that incarnation was starting
    std::vector<ReleasedIncarnation> released; ///< V6: the newest last, at most kReleasedMax
    std::optional<Mastership> master;

    friend bool operator==(const IncarnationMemory &, const IncarnationMemory &) = default;

    static constexpr std::size_t kReleasedMax = 16;
    /// More than encode() ever returns.
    static constexpr std::size_t kBytesMax = 2048;

    /// With a checksum and the number of this format. What follows the bytes does not matter, so
    /// they can be written over longer ones.
    [[nodiscard]] std::vector<std::byte> encode() const;
    /// Nothing if they are damaged, half written, or of another format.
    [[nodiscard]] static std::optional<IncarnationMemory> decode(std::span<const std::byte> bytes);
};

/// Why no process can go on as the incarnation that @p memory is of; empty if one can. Then it is
/// started with Options::self = memory.self and Options::resumed = memory. Else the incarnation has
/// ended, and a new one begins after the guard has stopped what was left (G3).
/// @param stored what the state file holds now
[[nodiscard]] std::string goOnRefusal(const IncarnationMemory &memory,
    const std::optional<DurableState> &stored, const Timing &timing);

} // namespace clustd::election
