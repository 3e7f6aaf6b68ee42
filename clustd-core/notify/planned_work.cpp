#include "notify/planned_work.h"

#include "control/alarm_table.h"
#include "control/cluster_facts.h"
#include "control/failover_slot_alarm.h"
#include "control/successors.h"

#include <algorithm>
#include <array>

namespace clustd::notify {

using namespace std::chrono_literals;
using namespace Qt::Literals::StringLiterals;
using control::ClusterStatus;
using control::NodeRow;
using control::Problem;

namespace {

// These two limits apply to a maintenance without `--for`.
constexpr auto kMaintenanceMax = 30min;
constexpr auto kDowntimeMax = 10min;
/// After its maintenance, a machine gets this long to catch up.
constexpr auto kCatchUpMax = 1min;

/// Other machines raise these alarms while one is down, or was updated before them.
constexpr std::array<QStringView, 6> kSideEffects{u"redundancy-lost", u"slot-not-ready",
    u"files-differ", u"image-mismatch", u"differs-from-primary", u"collation-differs"};
/// These problems say that a successor is missing, and may name all other machines.
constexpr std::array<QStringView, 3> kMissingSuccessor{
    u"no-successor", u"replica-missing", u"redundancy-unconfirmed"};

bool contains(const auto &codes, const QString &code)
{
    return std::ranges::find(codes, QStringView(code)) != codes.end();
}

control::AlarmRow unfinishedUpdateOf(const NodeRow &node)
{
    const QString fact = node.updateStage == election::UpdateStage::Withdrawn
        ? u"the update of %1 was withdrawn, because the service could not move to another machine and work there"_s
        : control::isInRollingUpdate(node)
        ? u"a rolling update has left %1 in maintenance"_s
        : u"the update of %1 has not proved that the service works, and blocks other updates"_s;
    const QString log = node.updateStage == election::UpdateStage::None
        ? QString()
        : u"see 'clustd host update --follow' there, "_s;
    return {PlannedWork::kUnfinishedCode.toString(), node.id,
        u"%1; unless it is still running, %2correct the cause and run it again"_s.arg(
            fact.arg(node.id), log)};
}

} // namespace

void PlannedWork::observe(const ClusterStatus &status, Instant now, const QDateTime &utc)
{
    m_planned.clear();
    m_unfinished.clear();
    std::map<QString, Maintenance> current;
    for (const NodeRow &node : status.nodes) {
        const auto known = m_maintenances.find(node.id);
        const bool isKnown = known != m_maintenances.end();
        const bool hasUpdate = node.updateStage != election::UpdateStage::None;
        if (!hasUpdate && !control::mayAdviseMaintenanceOff(node, status)) {
            if (isKnown && node.isReachable() && now - known->second.plannedAt < kCatchUpMax) {
                current[node.id] = {.reason = {},
                    .begunAt = now,
                    .reachableAt = now,
                    .plannedAt = known->second.plannedAt};
                m_planned += node.id;
            }
            continue;
        }
        const control::OrderRow order = node.maintenanceOrder.value_or(control::OrderRow());
        Maintenance &maintenance = current[node.id];
        maintenance = isKnown && known->second.reason == order.reason
                && known->second.stage == node.updateStage
            ? known->second
            : Maintenance{.reason = order.reason,
                .stage = node.updateStage,
                .begunAt = now,
                .reachableAt = now};
        if (node.isReachable())
            maintenance.reachableAt = now;
        const bool isOverdue = order.until.isEmpty()
            ? now - maintenance.begunAt > kMaintenanceMax
                || now - maintenance.reachableAt > kDowntimeMax
            : QDateTime::fromString(order.until, Qt::ISODateWithMs) < utc;
        const bool hasStopped = hasUpdate
            ? hasFailed(node.updateStage)
            : node.maintenanceKind == election::MaintenanceKind::StoppedUpdate;
        if (!isOverdue && !hasStopped) {
            maintenance.plannedAt = now;
            m_planned += node.id;
        } else if (hasUpdate || control::isInRollingUpdate(node)) {
            m_unfinished.push_back(unfinishedUpdateOf(node));
        }
    }
    m_maintenances = std::move(current);
    // What fails on the master is never planned.
    m_planned.removeAll(status.master.value_or(QString()));
}

bool isExpected(const control::AlarmRow &alarm, const QStringList &planned)
{
    return !planned.isEmpty()
        && control::alarmTraitsOf(alarm.code).rank != control::AlarmRank::Critical
        && (planned.contains(alarm.node) || contains(kSideEffects, alarm.code));
}

bool isOnlyPlannedWork(const ClusterStatus &status, const QStringList &planned)
{
    const auto isExplained = [&](const NodeRow &node) {
        return planned.contains(node.id)
            || control::canTakeOver(node, status,
                {.ignoresMaintenance = control::isReportingReplica(node, status),
                    .ignoresRole = true,
                    .ignoresTransients = true});
    };
    const auto isOfPlanned = [&planned](const control::LinkRow &link) {
        return planned.contains(link.from) || planned.contains(link.to);
    };
    return !planned.isEmpty() && std::ranges::all_of(status.nodes, isExplained)
        && std::ranges::all_of(status.brokenLinks, isOfPlanned);
}

std::vector<Problem> problemsToActOn(const ClusterStatus &status, const QStringList &planned)
{
    std::vector<Problem> problems
        = control::diagnose(control::withoutSlotNotReadyAlarms(status)).problems;
    const bool areOthersWell = isOnlyPlannedWork(status, planned);
    const auto isPlanned = [&planned](const QString &id) { return planned.contains(id); };
    std::erase_if(problems, [&](const Problem &problem) {
        if (problem.level != Problem::Level::Warning)
            return problem.level == Problem::Level::Advice;
        if (contains(kMissingSuccessor, problem.code))
            return areOthersWell;
        return problem.isAlarm ? isExpected({problem.code, problem.machines.value(0), {}}, planned)
                               : std::ranges::any_of(problem.machines, isPlanned);
    });
    return problems;
}

} // namespace clustd::notify
