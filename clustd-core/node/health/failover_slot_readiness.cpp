#include "node/health/failover_slot_readiness.h"

#include "control/failover_slot_alarm.h"

#include <algorithm>

namespace clustd::node {

using namespace Qt::Literals::StringLiterals;

namespace {

/// Whether the status already shows a fault that keeps @p node from copying any slot.
bool hasReplicationFault(const control::NodeRow &node, const control::ClusterStatus &status)
{
    return !node.isReachable() || !node.healthy
        || std::ranges::any_of(status.alarms, [&node](const control::AlarmRow &alarm) {
               return alarm.node == node.id
                   && (alarm.code == u"replica-not-whole"
                       || alarm.code == u"replica-not-streaming");
           });
}

} // namespace

void addSlotNotReadyAlarms(control::ClusterStatus &status,
    const std::function<std::optional<QStringList>(const QString &id)> &slotsOf)
{
    if (!status.keepsData || !status.master || !status.active)
        return;
    const QStringList required = slotsOf(*status.master).value_or(QStringList());
    if (required.isEmpty())
        return;
    for (const control::NodeRow &node : status.nodes) {
        if (node.role == u"witness" || node.maintenance || hasReplicationFault(node, status))
            continue;
        const std::optional<QStringList> usable = slotsOf(node.id);
        QStringList missing = required;
        missing.removeIf([&](const QString &name) { return usable && usable->contains(name); });
        if (!missing.isEmpty())
            status.alarms.push_back(control::AlarmRow::of(control::kSlotNotReadyCode, node.id,
                {u"%1 has no usable copy of the failover slot %2 yet"_s.arg(
                     node.id, missing.join(u", "_s)),
                    u"wait while a client reads the slot. If none does, start the client, or drop "
                    u"the slot on %1 with pg_drop_replication_slot()"_s.arg(*status.master)}));
    }
}

} // namespace clustd::node
