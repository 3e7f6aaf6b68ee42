#pragma once

#include <QCommandLineOption>

namespace clustd::daemon {

/// The option that overrides control::redundancyRefusal().
inline constexpr QLatin1StringView kIgnoreRedundancy{"ignore-redundancy"};

[[nodiscard]] inline QCommandLineOption ignoreRedundancyOption()
{
    return {QString(kIgnoreRedundancy),
        QStringLiteral(
            "Continue even if a redundancy check does not pass. Data may become unavailable.")};
}

} // namespace clustd::daemon
