#include "commands/drain_wait.h"

#include "drivers/contract/drain_message.h"
#include "output.h"
#include "provisioning/programs.h"
#include "util/escaped_text.h"

namespace clustd::daemon {

using namespace Qt::Literals::StringLiterals;
using control::ClusterStatus;
using control::NodeRow;

namespace {

constexpr std::chrono::seconds kDrainStatusTimeout{2};

bool isDraining(const NodeRow &node)
{
    return node.isReachable() && std::ranges::any_of(node.drivers, [](const auto &driver) {
        return driver.drainingConnections.has_value();
    });
}

/// Waits while a machine drains for which @p isAwaited returns true. Returns whether that has
/// ended.
bool awaitDrainsOf(ControlSession &session,
    const std::function<bool(const ClusterStatus &, const NodeRow &)> &isAwaited)
{
    bool isAnnounced = false;
    const auto isOver = [&] {
        const Result<ClusterStatus> status = session.status(kDrainStatusTimeout);
        return !status || std::ranges::none_of(status->nodes, [&](const NodeRow &node) {
            if (!isDraining(node) || !isAwaited(*status, node))
                return false;
            if (!std::exchange(isAnnounced, true))
                printNote(
                    u"waiting until %1 has drained its connections"_s.arg(printable(node.id)));
            return true;
        });
    };
    return provisioning::waitUnlessInterrupted(
        isOver, drivers::kDrainDurationMax + kDrainStatusTimeout);
}

bool hasHealthyMaster(const ClusterStatus &status)
{
    const NodeRow *master = status.master ? status.find(*status.master) : nullptr;
    return master != nullptr && master->healthy;
}

} // namespace

void awaitDrains(ControlSession &session)
{
    awaitDrainsOf(session,
        [](const ClusterStatus &status, const NodeRow &) { return hasHealthyMaster(status); });
}

void awaitDrainsTo(ControlSession &session, const std::optional<QString> &machine)
{
    awaitDrainsOf(session, [&machine](const ClusterStatus &status, const NodeRow &) {
        return hasHealthyMaster(status) && status.master == machine.value_or(status.self);
    });
}

bool awaitDrainsFrom(ControlSession &session, const QString &machine)
{
    return awaitDrainsOf(session,
        [&machine](const ClusterStatus &, const NodeRow &node) { return node.id == machine; });
}

} // namespace clustd::daemon
