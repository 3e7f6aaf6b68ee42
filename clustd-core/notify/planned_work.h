#pragma once

#include "control/diagnosis.h"
#include "util/instant.h"

#include <QDateTime>

#include <map>
#include <vector>

namespace clustd::notify {

/// Knows which maintenances go as planned. Nobody has to act on what those cause.
/// It reads no clock. Thread: any one.
class PlannedWork
{
public:
    /// The alarm code of a notification about an update that has not come to its end.
    static constexpr QStringView kUnfinishedCode = u"update-unfinished";

    /// Call it regularly. @p utc is compared with the end that `--for` has set.
    void observe(const control::ClusterStatus &status, Instant now, const QDateTime &utc);

    /// Returns the machines whose maintenance goes as planned, or has just ended.
    [[nodiscard]] const QStringList &machines() const { return m_planned; }
    /// Returns an alarm for each machine whose update has stopped, or is overdue.
    [[nodiscard]] const std::vector<control::AlarmRow> &unfinished() const { return m_unfinished; }

private:
    struct Maintenance
    {
        QString reason;
        election::UpdateStage stage = {};
        Instant begunAt{};
        Instant reachableAt{};
        Instant plannedAt{}; ///< When it was last seen to go as planned.
    };

    std::map<QString, Maintenance> m_maintenances;
    QStringList m_planned;
    std::vector<control::AlarmRow> m_unfinished;
};

/// Returns whether work on the machines @p planned explains @p alarm.
[[nodiscard]] bool isExpected(const control::AlarmRow &alarm, const QStringList &planned);
/// Returns whether there is planned work, and every other machine is well.
[[nodiscard]] bool isOnlyPlannedWork(
    const control::ClusterStatus &status, const QStringList &planned);
/// Returns the problems on which somebody has to act, the worst first. A failover slot that is
/// still being copied is not among them, and gets its own notification if it takes too long.
[[nodiscard]] std::vector<control::Problem> problemsToActOn(
    const control::ClusterStatus &status, const QStringList &planned);

} // namespace clustd::notify
