#pragma once

#include "util/instant.h"
#include "util/result.h"

#include <QString>

/// Parses and formats durations for users. Thread: any.
namespace clustd {

/// Parses a duration such as "200ms", "2s", "1.5m" or "2h". A bare number means milliseconds. The
/// result has nanosecond resolution, and ranges from 0 to 10000 hours.
/// Errors: ErrorCode::Config. The message quotes @p text and lists the accepted forms. The error's
/// `where` is empty.
[[nodiscard]] Result<Duration> parseDuration(QStringView text);

/// Thresholds for detecting a forgotten unit. clustd reads a bare number as milliseconds, but users
/// often mean seconds, as in most other programs.
struct Unitless
{
    /// A bare number below this threshold is too short to be meant as milliseconds. For example,
    /// "5" would be only 5 ms, so meaningOf() returns Meaning::Impossible.
    Duration forgottenUnitThreshold = std::chrono::milliseconds(100);
    /// A bare number at or above this threshold, such as "5000", is assumed to be meant as
    /// milliseconds. meaningOf() then does not suspect a forgotten unit.
    Duration assumeMillisecondsThreshold = std::chrono::seconds(1);
};
enum class Meaning { Clear, Doubtful, Impossible };
/// Judges whether the user may have forgotten the unit of a duration.
/// @param text the duration as the user wrote it
/// @param span the duration that was parsed from the text
[[nodiscard]] Meaning meaningOf(QStringView text, Duration span, const Unitless &unitless = {});

/// Formats a duration in the shortest exact form that parseDuration() accepts, such as "2s" or
/// "66.667ms". The value is first rounded to microseconds.
[[nodiscard]] QString durationText(Duration span);

/// Formats a duration approximately, for prose and tables: "30 ms", "1.2 s", "12 s", "13 min",
/// "2 h 5 min" or "4 d 3 h". A negative value counts as 0. No other unit overflows the parameter.
[[nodiscard]] QString readableDuration(std::chrono::duration<double> span);

} // namespace clustd
