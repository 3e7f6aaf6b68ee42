#include "node/role_change.h"

#include <utility>

namespace clustd::node {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;
using election::Phase;

namespace {

/// How long this machine keeps telling its peers why it stopped being master. After that time, a
/// peer could wrongly attribute the reason to a later change of master.
constexpr Duration kTenureEndReportPeriod = 10s;

const char *causeOf(EventKind loss)
{
    return loss == EventKind::MasterDied ? "died"
        : loss == EventKind::MasterLost  ? "silent"
                                         : "released";
}

} // namespace

void RoleChange::note(const election::Situation &situation)
{
    const Phase before = std::exchange(m_phase, situation.phase);
    if (before == m_phase)
        return;
    const Instant now = m_clock.now();
    // A new period of downtime starts only if this machine was the active master. If it never
    // became active, the earlier period of downtime continues.
    if (before == Phase::Active)
        m_downtime = Gap{m_self, m_failingSince.value_or(now), {}};
    if (before == Phase::None) {
        m_steppedDownAt.reset();
        m_stepDownReason = {};
    }
    if (m_phase == Phase::None) {
        m_steppedDownAt = now;
        if (m_downtime && m_downtime->from == m_self)
            m_downtime->end = m_stepDownReason;
    }
    if (m_phase == Phase::Active)
        m_downtime.reset();
    m_failingSince.reset();
}

void RoleChange::noteOrder(const QString &by, const QString &reason)
{
    m_stepDownReason.by = by.toStdString();
    m_stepDownReason.reason = reason.toStdString();
}

void RoleChange::noteStop(const election::ServiceCommand &command)
{
    using Kind = election::ServiceCommand::Kind;
    if (command.kind == Kind::Stop)
        m_stepDownReason.cause = command.reason;
    else if (command.kind == Kind::Fence && m_stepDownReason.cause.empty())
        m_stepDownReason.cause = "fenced";
}

void RoleChange::noteService(bool isFailing)
{
    if (!isFailing)
        m_failingSince.reset();
    else if (!m_failingSince)
        m_failingSince = m_clock.now();
}

std::optional<election::MandateEnd> RoleChange::lastEnd() const
{
    const Instant now = m_clock.now();
    if (!m_steppedDownAt || now - *m_steppedDownAt > kTenureEndReportPeriod)
        return std::nullopt;
    election::MandateEnd end = m_stepDownReason;
    if (m_downtime)
        end.unserved = now - m_downtime->since;
    return end;
}

void RoleChange::noteEnd(const NodeId &master, const election::MandateEnd &end)
{
    if (!m_downtime)
        m_downtime = Gap{master, m_clock.now() - end.unserved, end};
}

void RoleChange::noteLoss(const NodeId &master, EventKind kind, Instant since)
{
    if (!m_downtime)
        m_downtime = Gap{master, since, {causeOf(kind), {}, {}, {}}};
}

void RoleChange::recordMasterActiveUntil(const NodeId &master, Instant at)
{
    if (!m_downtime || m_downtime->since < at)
        m_downtime = Gap{master, at, {causeOf(EventKind::MasterLost), {}, {}, {}}};
}

QCborMap RoleChange::detail() const
{
    QCborMap detail;
    if (!m_downtime)
        return detail;
    const auto add = [&detail](const QString &key, const std::string &value) {
        if (!value.empty())
            detail[key] = QString::fromStdString(value);
    };
    add(u"from"_s, m_downtime->from.value());
    add(u"cause"_s, m_downtime->end.cause);
    add(u"by"_s, m_downtime->end.by);
    add(u"reason"_s, m_downtime->end.reason);
    detail[u"gap_us"_s] = qint64((m_clock.now() - m_downtime->since) / 1us);
    return detail;
}

} // namespace clustd::node
