#pragma once

#include "util/instant.h"
#include "util/result.h"

#include <QString>

/// Times as people write and read them. Thread: any.
namespace clustd {

/// "200ms", "2s", "1.5m", "2h"; a bare number is milliseconds. Whole nanoseconds, 0 to 10000 hours.
/// Errors: Config, with the text and the forms that are taken; `where` is left empty.
[[nodiscard]] Result<Duration> parseDuration(QStringView text);

/// What a time without a unit, which is taken for milliseconds, may be. People write seconds so, as
/// most other programs want them.
struct Unitless
{
    Duration least = std::chrono::milliseconds(100); ///< Nobody means less
    Duration clear = std::chrono::seconds(1); ///< From here on nobody means seconds
};
enum class Meaning { Clear, Doubtful, Impossible };
/// Whether @p text, which parseDuration() reads as @p span, says what was meant.
[[nodiscard]] Meaning meaningOf(QStringView text, Duration span, const Unitless &unitless = {});

/// The shortest exact form that parseDuration() reads: "2s", "66.667ms". Rounded to microseconds.
[[nodiscard]] QString durationText(Duration span);

} // namespace clustd
