#include "commands/successor_watch.h"

#include "control/successors.h"
#include "control/verdict.h"
#include "provisioning/daemon_access.h"
#include "provisioning/deferred_signals.h"
#include "provisioning/programs.h"

#include <algorithm>
#include <utility>

namespace clustd::daemon {
namespace {

using namespace std::chrono_literals;
using namespace Qt::Literals::StringLiterals;

/// A successor must serve for this time without a failure, like a service that works (R5).
constexpr auto kSuccessorWatchTime = 5s;
constexpr auto kSuccessorTimeout = 90s;
constexpr auto kReturnTimeout = 60s;

bool isServed(const control::ClusterStatus &status)
{
    return status.master && control::verdictOf(status) <= control::Verdict::Paused;
}

/// Ends the maintenance of @p id, because the service has failed on @p successor, and waits for the
/// service to return. The result is the error of the whole command.
Error takeServiceBack(ControlSession &session, const QString &id, const QString &successor)
{
    const QString failure = u"the service has failed on the successor %1"_s.arg(successor);
    if (!session.request(
            u"maintenance"_s, {{u"on"_s, false}, {u"id"_s, id}, {u"reason"_s, failure}}))
        return {ErrorCode::Timeout, {}, u"%1, and %2 is still in maintenance"_s.arg(failure, id),
            u"run 'clustd maintenance off %1' to move the service back"_s.arg(id)};
    bool hasReturned = false;
    const auto isDecided = [&] {
        const Result<control::ClusterStatus> status = session.status();
        const control::NodeRow *previous = status ? status->find(id) : nullptr;
        hasReturned = status && status->master == id && isServed(*status);
        return hasReturned || previous == nullptr
            || (control::isServiceStranded(*status)
                && control::reportsServiceFault(*previous, *status));
    };
    static_cast<void>(provisioning::waitUnlessInterrupted(isDecided, kReturnTimeout));
    return {ErrorCode::Timeout, {},
        (hasReturned ? u"%1, so %2 has left maintenance and serves again"_s
                     : u"%1, so %2 has left maintenance, but it does not serve yet"_s)
            .arg(failure, id),
        u"do not stop %1; see 'clustd status'"_s.arg(id)};
}

} // namespace

bool isLastCandidate(const QString &id, const control::ClusterStatus &status)
{
    return !status.master && !status.hearsay && control::hasQuorum(status)
        && std::ranges::all_of(status.nodes, [&id](const control::NodeRow &node) {
               return node.id == id || !node.isReachable() || node.maintenance
                   || node.role == u"witness";
           });
}

SuccessorWatch::SuccessorWatch(ControlSession &session, QString id, qint64 since, bool isTimed)
    : m_session(session)
    , m_id(std::move(id))
    , m_since(since)
    , m_isTimed(isTimed)
    , m_timeout(kSuccessorTimeout)
{
}

bool SuccessorWatch::isStranded() const
{
    return m_status->master != m_id && control::isServiceStranded(*m_status);
}

bool SuccessorWatch::poll()
{
    m_status = m_session.status();
    if (!m_status)
        return m_isOver = true;
    if (m_status->master == m_id || !isServed(*m_status))
        m_proof = QDeadlineTimer(QDeadlineTimer::Forever);
    else if (std::exchange(m_watchedTerm, m_status->term) != m_status->term || m_proof.isForever())
        m_proof.setRemainingTime(kSuccessorWatchTime);
    m_isProven = m_proof.hasExpired();
    if (!isLastCandidate(m_id, *m_status))
        m_vacancy = QDeadlineTimer(QDeadlineTimer::Forever);
    else if (m_vacancy.isForever())
        m_vacancy.setRemainingTime(kSuccessorWatchTime);
    const QCborMap events
        = m_session.request(u"events"_s, {{u"since"_s, m_since}}).value_or(QCborMap());
    m_since = events.value(u"next"_s).toInteger(m_since);
    if (!m_isTimed || m_watchedTerm == 0)
        m_endReason = provisioning::maintenanceEndReason(events, m_id);
    m_isOver = m_endReason || isStranded() || m_isProven || m_vacancy.hasExpired()
        || (m_proof.isForever() && m_timeout.hasExpired());
    return m_isOver;
}

Result<QString> SuccessorWatch::conclude()
{
    const QString remedy = u"see 'clustd status' before you stop %1"_s.arg(m_id);
    if (!m_status)
        return fail(ErrorCode::Timeout, {},
            u"%1 is in maintenance, but the result of its switchover is unknown: %2"_s.arg(
                m_id, m_status.error().what),
            remedy);
    if (m_endReason)
        return fail(ErrorCode::Refused, {},
            u"the maintenance of %1 was cancelled: %2"_s.arg(m_id, *m_endReason), remedy);
    if (m_isProven)
        return m_status->master.value_or(QString());
    if (!m_isOver && provisioning::DeferredSignals::isInterrupted())
        return fail(ErrorCode::Timeout, {},
            u"interrupted after the move had begun: %1 is in maintenance, and its successor has "
            u"not proved that it keeps serving"_s.arg(m_id),
            remedy);
    if (isStranded() || (m_status->outage && !m_status->outage->failedOn.isEmpty()))
        return fail(takeServiceBack(m_session, m_id,
            isStranded() ? m_status->master.value_or(QString()) : m_status->outage->failedOn));
    return fail(ErrorCode::Timeout, {},
        u"%1 is in maintenance, but no other machine serves yet"_s.arg(m_id), remedy);
}

} // namespace clustd::daemon
