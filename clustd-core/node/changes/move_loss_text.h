#pragma once

#include "drivers/contract/news.h"
#include "election/move_losses.h"

#include <QString>

#include <optional>

namespace clustd::node {

/// Explains why rule M10 refuses a move to @p successor, and how to consent. Returns an empty
/// string if @p verdict allows the move.
[[nodiscard]] QString describeLosses(const election::LossVerdict &verdict,
    const drivers::LossesFound &report, const std::optional<NodeId> &successor);

} // namespace clustd::node
