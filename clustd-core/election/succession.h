#pragma once

#include "election/data_position.h"
#include "util/strong_id.h"

#include <cstdint>
#include <limits>
#include <optional>

namespace clustd::election {

/// How the service fared the last time that it ran on a machine; the best first.
enum class LastRun {
    Good, ///< The service worked until it was stopped, or it never ran there
    Died, ///< The service came up, and failed later
    DidNotStart,
    /// What it needs is missing there at present, as far as can be seen. That may be wrong, so the
    /// machine tries all the same where no other can.
    CannotStart
};
/// "good", "died", "did-not-start": as it stands on the wire, where "did-not-start" covers
/// CannotStart too, for releases that do not know it.
[[nodiscard]] const char *toText(LastRun run);

/// ServiceRecord::failedIn of what fails now, whoever is master. It is over when it works again,
/// not when the service has worked elsewhere.
inline constexpr Term kAtPresent{std::numeric_limits<std::int64_t>::max()};

/// What a machine says of its service, for the order of succession.
struct ServiceRecord
{
    LastRun lastRun = LastRun::Good;
    Term failedIn; ///< Token of the mandate in which it failed; means nothing after a good run
    /// The highest token under which the service is known to have worked, here or elsewhere. What
    /// failed before that failed for a reason that is over.
    Term workedIn;
    bool wasUnhealthyLately = false;
    /// How far its copy of the data reaches; nothing: it has none, or cannot say it yet (D2).
    std::optional<DataPosition> data = {};
    /// Which database that is, the same in all copies; 0: nothing yet, or nobody can tell.
    std::uint64_t origin = 0;
    /// R13: the service may start there, but a preflight test suggests that it would fail clients.
    bool isDoubted = false;
    /// R13: its preflight checks have had no result since its start, or since its maintenance.
    bool isUnchecked = false;
    /// D18: see DataRead::markedTenure. This field and the next are published with `data`.
    Tenure markedTenure = {};
    bool isInNewDirectory = false; ///< D18: the configuration names a new data directory.

    friend bool operator==(const ServiceRecord &, const ServiceRecord &) = default;
};

/// One machine in the order of succession. A view: what it refers to outlives it.
struct Standing
{
    const NodeId &id;
    std::int64_t priority = 100;
    const ServiceRecord &record;
};

/// How the service fared there since it last worked anywhere. @p workedIn is the highest token
/// known.
[[nodiscard]] LastRun lastRunSince(const ServiceRecord &record, Term workedIn);

/// C1, the order of succession: first where the service has not failed since it last worked
/// anywhere, then where it at least came up; then who has the newest data (D1); then those that
/// are not doubted (R13); then those that were healthy all the time; then by priority (higher
/// first) and id (lower first).
[[nodiscard]] bool comesBefore(const Standing &a, const Standing &b, Term workedIn);

} // namespace clustd::election
