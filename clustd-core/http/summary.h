#pragma once

#include "control/control_api.h"

#include <QJsonArray>

#include <string>
#include <string_view>

/// The status page for browsers, and the data that it shows. The daemon formats the texts as
/// `clustd status` does, so that the page need not duplicate that logic. Thread: any.
namespace clustd::http {

[[nodiscard]] std::string_view pageText();

/// Returns summaries of the last ten incidents, such as failovers, in the given journal entries.
/// The newest incident comes first.
[[nodiscard]] QJsonArray lastStories(std::vector<control::EventEntry> entries);

/// Returns the JSON body for the HTTP route /summary. The body leaves out the output of drivers.
[[nodiscard]] std::string summaryText(
    const control::ClusterStatus &status, const QJsonArray &incidents);

} // namespace clustd::http
