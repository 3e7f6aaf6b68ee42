#include "commands/updated_host.h"

#include "control/host_readiness.h"
#include "output.h"
#include "provisioning/deferred_signals.h"
#include "provisioning/programs.h"
#include "util/duration_text.h"
#include "util/enum_names.h"

#include <algorithm>

namespace clustd::daemon {

using namespace std::chrono_literals;
using namespace Qt::Literals::StringLiterals;
using election::MaintenanceKind;
using election::UpdateStage;
using provisioning::DeferredSignals;

namespace {

/// A failover may take this much longer than `failover_within` before this host steps in.
constexpr auto kOutageMargin = 3s;
/// A wait that ends sooner is not mentioned.
constexpr auto kQuietWait = 3s;

} // namespace

bool pauseFor(std::chrono::milliseconds span)
{
    static_cast<void>(provisioning::waitUnlessInterrupted([] { return false; }, span));
    return !DeferredSignals::isInterrupted();
}

control::NodeRow selfOf(const Result<control::ClusterStatus> &status)
{
    const control::NodeRow *self = status ? status->find(status->self) : nullptr;
    return self != nullptr ? *self : control::NodeRow();
}

QCborMap updateMaintenance(MaintenanceKind kind, const QString &reason)
{
    return {{u"on"_s, true}, {u"kind"_s, nameOfValue(kind)}, {u"reason"_s, reason},
        {u"ignore_redundancy"_s, true}}; // The turn has judged the redundancy.
}

UpdatedHost::UpdatedHost(std::vector<HostInstance> instances)
    : m_instances(std::move(instances))
{
}

/// Returns whether the service has been down for longer than a failover explains.
bool UpdatedHost::isNeeded(const control::ClusterStatus &status)
{
    const QString key = status.cluster + u'/' + status.clusterId;
    if (!control::isUpdatedHostNeeded(status)) {
        m_outages.erase(key);
        return false;
    }
    const auto patience = std::chrono::milliseconds(status.failoverWithinMs) + kOutageMargin;
    return m_outages.try_emplace(key, patience).first->second.hasExpired();
}

Result<void> UpdatedHost::await(const HostRule &rule, std::chrono::milliseconds limit)
{
    const QDeadlineTimer deadline(limit);
    const QDeadlineTimer quiet(kQuietWait);
    bool isOutage = false;
    const auto find = [&](const control::ClusterStatus &status) {
        isOutage = isNeeded(status) || isOutage;
        return rule(status);
    };
    QString shown;
    for (m_hasWaited = false;; m_hasWaited = true) {
        const QStringList found = awaitNoObstacle(m_instances, find, 0s);
        if (DeferredSignals::isInterrupted())
            return fail(ErrorCode::Refused, {}, u"the update was cancelled"_s);
        if (found.isEmpty())
            return {};
        if (isOutage)
            return fail(ErrorCode::Refused, {}, u"the service is down: "_s + found.join(u"; "_s));
        if (deadline.hasExpired())
            return fail(ErrorCode::Timeout, {}, found.join(u"; "_s));
        const auto left
            = std::chrono::ceil<std::chrono::seconds>(deadline.remainingTimeAsDuration());
        if (quiet.hasExpired() && std::exchange(shown, found.first()) != found.first())
            printOut(u"Waiting up to %1: %2\n"_s.arg(readableDuration(left), shown));
        pauseFor(kUpdatePollInterval);
    }
}

Result<void> UpdatedHost::setStage(UpdateStage stage) const
{
    Result<void> result;
    for (const HostInstance &instance : m_instances) {
        if (const Result<void> sent = instance.send(u"update_"_s + nameOfValue(stage)); !sent)
            result = sent;
    }
    return result;
}

bool UpdatedHost::hasUnfinishedUpdate() const
{
    return std::ranges::any_of(m_instances, [](const HostInstance &instance) {
        const control::NodeRow self = selfOf(instance.status());
        return blocksUpdates(self.updateStage) || isOfUpdate(self.maintenanceKind);
    });
}

UpdatedHost::Condition UpdatedHost::keepStopped(const QString &reason)
{
    Condition condition;
    for (const HostInstance &instance : m_instances) {
        const Result<control::ClusterStatus> status = instance.status();
        const control::NodeRow self = selfOf(status);
        condition.isBlocking = condition.isBlocking || !status || blocksUpdates(self.updateStage)
            || isOfUpdate(self.maintenanceKind);
        condition.isBack
            = condition.isBack && status && control::obstaclesToBeingBack(*status).isEmpty();
        const bool isReleased = status && isNeeded(*status);
        // The next call repeats what fails here. The stage `running` survives the end of a
        // maintenance.
        if (isReleased && instance.send(u"update_running"_s)
            && instance.send(u"maintenance"_s, {{u"on"_s, false}}))
            printOut(instance.label(u"the service is down, so this host may take over again\n"_s));
        else if (self.maintenanceKind == MaintenanceKind::Update)
            static_cast<void>(instance.send(
                u"maintenance"_s, updateMaintenance(MaintenanceKind::StoppedUpdate, reason)));
        if (isReleased || self.updateStage == UpdateStage::Running)
            static_cast<void>(instance.send(u"update_stopped"_s));
    }
    return condition;
}

} // namespace clustd::daemon
