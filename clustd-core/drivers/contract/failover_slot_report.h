#pragma once

#include "control/control_api.h"

#include <QStringList>

#include <optional>
#include <vector>

namespace clustd::drivers {

/// Returns the database's usable failover slots. There is no report if the database is failing or
/// does not support failover slots.
inline std::optional<QStringList> failoverSlotsOf(const std::vector<control::DriverRow> &rows)
{
    for (const control::DriverRow &row : rows) {
        if (row.healthy && row.reports.failoverSlots)
            return row.reports.failoverSlots;
    }
    return std::nullopt;
}

} // namespace clustd::drivers
