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
    /// A number without a unit is certainly a mistake if it gives a shorter duration than this.
    Duration least = std::chrono::milliseconds(100);
    /// A number without a unit certainly means milliseconds if it gives at least this duration.
    Duration clear = std::chrono::seconds(1);
};
enum class Meaning { Clear, Doubtful, Impossible };
/// Judges whether the user may have forgotten the unit of a duration.
/// @param text the duration as the user wrote it
/// @param span the duration that was parsed from the text
[[nodiscard]] Meaning meaningOf(QStringView text, Duration span, const Unitless &unitless = {});

/// Formats a duration in the shortest exact form that parseDuration() accepts, such as "2s" or
/// "66.667ms". The value is first rounded to microseconds.
[[nodiscard]] QString durationText(Duration span);

} // namespace clustd
