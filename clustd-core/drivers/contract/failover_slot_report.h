#pragma once

#include "control/control_api.h"

#include <QStringList>

#include <optional>
#include <vector>

/// Carries the names of a database's usable failover slots from its driver to the daemon.
///
/// The names travel in DriverRow::output, which is otherwise empty for a healthy driver. A member
/// of their own would change the runner's protocol, and so prevent a live upgrade.
namespace clustd::drivers {

inline constexpr QStringView kFailoverSlotReportTag = u"failover slots: ";

inline void attachFailoverSlots(control::DriverRow &row, const QStringList &names)
{
    if (row.healthy)
        row.output = kFailoverSlotReportTag.toString() + names.join(u' ');
}

/// Removes the report from @p rows and returns it. There is no report if the database is failing or
/// does not support failover slots, or if the runner is of an earlier release.
inline std::optional<QStringList> takeFailoverSlots(std::vector<control::DriverRow> &rows)
{
    for (control::DriverRow &row : rows) {
        const QString report = row.output.value_or(QString());
        if (row.healthy && report.startsWith(kFailoverSlotReportTag)) {
            row.output = QString();
            return report.mid(kFailoverSlotReportTag.size()).split(u' ', Qt::SkipEmptyParts);
        }
    }
    return std::nullopt;
}

} // namespace clustd::drivers
