#include "node/status/master_change_tracker.h"

#include <utility>

namespace clustd::node {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;
using election::Phase;

namespace {

/// How long this machine keeps telling its peers why it stopped being master. After that time, a
/// peer could wrongly attribute the reason to a later change of master.
constexpr Duration kStepDownReasonLifetime = 10s;

const char *masterLossCauseText(EventKind loss)
{
    return loss == EventKind::MasterDied ? "died"
        : loss == EventKind::MasterLost  ? "silent"
                                         : "released";
}

} // namespace

void MasterChangeTracker::note(const election::Situation &situation)
{
    const Phase before = std::exchange(m_phase, situation.phase);
    if (before == m_phase)
        return;
    const Instant now = m_clock.now();
    // A new period of downtime starts only if this machine was the active master. If it never
    // became active, the earlier period of downtime continues.
    if (before == Phase::Active)
        m_downtime = Downtime{m_self, m_serviceFailingSince.value_or(now), {}};
    if (before == Phase::None) {
        m_steppedDownAt.reset();
        m_stepDownReason = {};
    }
    if (m_phase == Phase::None) {
        m_steppedDownAt = now;
        if (m_downtime && m_downtime->previousMaster == m_self)
            m_downtime->tenureEndReason = m_stepDownReason;
    }
    if (m_phase == Phase::Active)
        m_downtime.reset();
    m_serviceFailingSince.reset();
}

void MasterChangeTracker::noteOrder(const QString &by, const QString &reason)
{
    m_stepDownReason.by = by.toStdString();
    m_stepDownReason.reason = reason.toStdString();
}

void MasterChangeTracker::noteStop(const election::ServiceCommand &command)
{
    using Kind = election::ServiceCommand::Kind;
    if (command.kind == Kind::Stop)
        m_stepDownReason.cause = command.reason;
    else if (command.kind == Kind::Fence && m_stepDownReason.cause.empty())
        m_stepDownReason.cause = "fenced";
}

void MasterChangeTracker::noteService(bool isFailing)
{
    if (!isFailing)
        m_serviceFailingSince.reset();
    else if (!m_serviceFailingSince)
        m_serviceFailingSince = m_clock.now();
}

std::optional<election::MandateEnd> MasterChangeTracker::lastEnd() const
{
    const Instant now = m_clock.now();
    if (!m_steppedDownAt || now - *m_steppedDownAt > kStepDownReasonLifetime)
        return std::nullopt;
    election::MandateEnd end = m_stepDownReason;
    if (m_downtime)
        end.unserved = now - m_downtime->startedAt;
    return end;
}

void MasterChangeTracker::noteEnd(const NodeId &master, const election::MandateEnd &end)
{
    // A peer's relay of the release can arrive first, and it has neither the cause nor the time.
    const bool isOnlyRelayed = m_downtime && m_downtime->previousMaster == master
        && m_downtime->tenureEndReason.cause == masterLossCauseText(EventKind::MasterReleased);
    if (!m_downtime || isOnlyRelayed)
        m_downtime = Downtime{master, m_clock.now() - end.unserved, end};
}

void MasterChangeTracker::noteLoss(const NodeId &master, EventKind kind, Instant since)
{
    if (!m_downtime)
        m_downtime = Downtime{master, since, {masterLossCauseText(kind), {}, {}, {}}};
}

void MasterChangeTracker::recordMasterSeenActive(const NodeId &master, Instant at)
{
    if (!m_downtime || m_downtime->startedAt < at)
        m_downtime = Downtime{master, at, {masterLossCauseText(EventKind::MasterLost), {}, {}, {}}};
}

QCborMap MasterChangeTracker::detail() const
{
    QCborMap detail;
    if (!m_downtime)
        return detail;
    const auto add = [&detail](const QString &key, const std::string &value) {
        if (!value.empty())
            detail[key] = QString::fromStdString(value);
    };
    add(u"from"_s, m_downtime->previousMaster.value());
    add(u"cause"_s, m_downtime->tenureEndReason.cause);
    add(u"by"_s, m_downtime->tenureEndReason.by);
    add(u"reason"_s, m_downtime->tenureEndReason.reason);
    detail[u"gap_us"_s] = qint64((m_clock.now() - m_downtime->startedAt) / 1us);
    return detail;
}

} // namespace clustd::node
