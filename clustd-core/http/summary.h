#pragma once

#include "control/control_api.h"

#include <QJsonArray>

#include <string>
#include <string_view>

/// The page for browsers, and what it shows: in the words of `clustd status`, which it would
/// otherwise have to know too. Thread: any.
namespace clustd::http {

[[nodiscard]] std::string_view pageText();

/// The last ten stories of @p entries, the newest first.
[[nodiscard]] QJsonArray lastStories(std::vector<control::EventEntry> entries);

/// The JSON of /summary, without what drivers printed.
[[nodiscard]] std::string summaryText(
    const control::ClusterStatus &status, const QJsonArray &stories);

} // namespace clustd::http
