#include "node/health/service_failure_tracker.h"

#include "control/event_names.h"
#include "node/node_text.h"

namespace clustd::node {

using namespace Qt::Literals::StringLiterals;

void ServiceFailureTracker::noteUnhealthy()
{
    m_settings.modifyAndSave([this](storage::Settings &settings) {
        settings.failures.noteFailure(
            QDateTime::currentDateTimeUtc(), m_masterHistory.timeAsMaster());
    });
}

void ServiceFailureTracker::noteLoss(std::chrono::seconds served)
{
    m_settings.modifyAndSave([served](storage::Settings &settings) {
        settings.failures.noteLoss(QDateTime::currentDateTimeUtc(), served);
    });
}

void ServiceFailureTracker::recall(const storage::Journal &journal)
{
    const QDateTime recordedUntil = m_settings.current().failures.until();
    bool hasStopped = false;
    const auto &entries = journal.entries();
    for (auto it = entries.rbegin(); it != entries.rend(); ++it) {
        if (it->node != m_self.id())
            continue;
        const EventKind kind = control::kindOf(*it);
        const QDateTime time = QDateTime::fromString(it->time, Qt::ISODateWithMs);
        // A fence normally stores its own failure, but the daemon may be killed before the write
        // completes. It is killed at any point after the guard has died, so a stop that began
        // for that reason proves nothing.
        const bool isGuardLost
            = kind == EventKind::Stopping && it->detail[u"reason"_s] == kGuardLostReason;
        const bool isStored = recordedUntil.isValid() && recordedUntil >= time;
        if ((isGuardLost || kind == EventKind::Fencing) && isStored)
            return;
        if (kind == EventKind::Stopping || kind == EventKind::Inactive)
            hasStopped = !isGuardLost;
        if (kind == EventKind::Active && !hasStopped)
            noteLoss(std::chrono::seconds(time.secsTo(QDateTime::currentDateTimeUtc())));
        if (kind == EventKind::Active || kind == EventKind::Started)
            return;
    }
}

void ServiceFailureTracker::clearFailures()
{
    m_settings.modifyAndSave([](storage::Settings &settings) { settings.failures = {}; });
}

void ServiceFailureTracker::tell(const Peers &peers, const std::optional<NodeId> &master,
    std::int64_t priority, Alarms &alarms) const
{
    const HeardPeer *known = master ? peers.find(*master) : nullptr;
    const storage::FailureRecord &failures = m_settings.current().failures;
    const bool isFailbackDelayed = m_self.config.cluster.failback && !m_settings.isInMaintenance()
        && known != nullptr && known->status.priority < priority
        && failures.isLate(QDateTime::currentDateTimeUtc());
    control::AlarmMessage what;
    if (isFailbackDelayed)
        what = {u"the service has failed here %1, so it stays on %2 until %3 at least"_s.arg(
                    failures.count() == 1 ? u"lately"_s : u"%1 times"_s.arg(failures.count()),
                    text(*master), failures.until().toUTC().toString(u"yyyy-MM-dd HH:mm:ss'Z'"_s)),
            u"once this machine is repaired, 'clustd maintenance off %1' allows the "
            u"failback"_s.arg(m_self.id())};
    alarms.set(isFailbackDelayed, u"failback-waits"_s, m_self.id(), what);
}

} // namespace clustd::node
