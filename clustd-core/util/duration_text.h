#pragma once

#include "util/instant.h"
#include "util/result.h"

#include <QString>

/// Parses and formats durations for users. Thread: any.
namespace clustd {

/// Parses a duration such as "200ms", "2s", "1.5m" or "2h". A bare number means milliseconds. The
/// result is in whole nanoseconds, from 0 to 10000 hours.
/// Errors: Config, quoting the text and the accepted forms; `where` is left empty.
[[nodiscard]] Result<Duration> parseDuration(QStringView text);

/// Plausibility limits for a duration without a unit. clustd reads it as milliseconds, but users
/// often mean seconds, as in most other programs.
struct Unitless
{
    Duration least = std::chrono::milliseconds(100); ///< Smaller values are certainly mistakes.
    /// Values from this one up certainly mean milliseconds.
    Duration clear = std::chrono::seconds(1);
};
enum class Meaning { Clear, Doubtful, Impossible };
/// Judges whether the user really meant @p span by @p text, or may have forgotten the unit.
[[nodiscard]] Meaning meaningOf(QStringView text, Duration span, const Unitless &unitless = {});

/// The shortest exact form that parseDuration() reads: "2s", "66.667ms". Rounded to microseconds.
[[nodiscard]] QString durationText(Duration span);

} // namespace clustd
