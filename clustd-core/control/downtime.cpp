#include "control/downtime.h"

#include <algorithm>
#include <utility>

namespace clustd::control {

using namespace Qt::Literals::StringLiterals;
using K = EventKind;

namespace {

bool isLoss(EventKind kind)
{
    return kind == K::MasterLost || kind == K::MasterReleased || kind == K::MasterDied;
}

} // namespace

void Downtime::lose(const QString &node, std::int64_t timeMs)
{
    if (m_serving.isEmpty() || node != m_serving)
        return;
    m_missedIn = 0;
    if (std::exchange(m_isLost, true))
        return;
    m_lostMs = m_failedMs != 0 ? m_failedMs : timeMs;
}

/// Others miss it.
void Downtime::lose(const TimelineEvent &event, std::int64_t timeMs)
{
    const bool isNews = !m_isLost;
    const std::int64_t silentMs
        = event.detail ? event.detail().value("silent_ms"_L1).toInteger() : 0;
    lose(event.word("node"_L1), std::min(timeMs, event.timeMs - silentMs));
    if (isNews && m_isLost)
        m_missedIn = event.term;
}

std::optional<QString> Downtime::meet(const TimelineEvent &event)
{
    const QString elected = event.kind == K::MasterElected ? event.word("node"_L1) : QString();
    // Terms begin anew where a cluster does, which its master knows best.
    if (!elected.isEmpty() && (event.term > m_electedIn || elected == event.node)) {
        m_elected = elected;
        m_electedIn = event.term;
        m_hasSaidSo = false;
    }
    m_hasSaidSo = m_hasSaidSo || (event.node == m_elected && event.term >= m_electedIn);
    if (!m_serving.isEmpty()) {
        if (m_hasSaidSo || m_elected == m_serving || !isLoss(event.kind)
            || event.word("node"_L1) != m_elected)
            return std::nullopt;
        m_serving = m_elected;
        m_isLost = false;
        m_failedMs = 0;
        return m_serving;
    }
    if (isLoss(event.kind))
        m_serving = event.word("node"_L1);
    else if (event.kind == K::Demoting || event.kind == K::Fencing
        || event.kind == K::ServiceSuspended || event.kind == K::SwitchoverRequested)
        m_serving = event.node;
    return std::nullopt;
}

std::optional<Gap> Downtime::take(const TimelineEvent &event)
{
    meet(event);
    const std::int64_t missedMs = m_unheard.value(m_serving, event.timeMs);
    if (event.kind == K::Active) {
        std::optional<Gap> gap;
        const std::int64_t since = m_isLost ? m_lostMs : missedMs;
        const QCborMap detail = event.detail ? event.detail() : QCborMap();
        if (const QCborValue said = detail["gap_us"_L1]; said.isInteger())
            gap = Gap{
                event.timeMs, detail["from"_L1].toString(), event.node, said.toInteger() / 1000};
        else if (m_isLost || (!m_serving.isEmpty() && m_serving != event.node))
            gap = Gap{event.timeMs, m_serving, event.node,
                std::max<std::int64_t>(0, event.timeMs - since)};
        m_serving = event.node;
        m_isLost = false;
        m_failedMs = 0;
        m_unheard.remove(event.node);
        return gap;
    }
    const auto isOneOf = [&event](std::initializer_list<K> kinds) {
        return std::find(kinds.begin(), kinds.end(), event.kind) != kinds.end();
    };
    if (isOneOf({K::Demoting, K::Fencing, K::Inactive, K::Stopping, K::ServiceSuspended})) {
        lose(event.node, event.timeMs);
    } else if (event.kind == K::Started) {
        // A master that dies says nothing itself; the first of the others that misses it does.
        lose(event.node, missedMs);
    } else if (isLoss(event.kind)) {
        lose(event, missedMs);
    } else if (event.kind == K::ServiceResumed && event.node == m_serving) {
        // The others miss the master before it suspends the service, so its own figure is better.
        const QCborValue said = event.detail ? event.detail().value("ms"_L1) : QCborValue();
        const std::int64_t seenMs = std::exchange(m_isLost, false) ? event.timeMs - m_lostMs : 0;
        return Gap{event.timeMs, m_serving, m_serving,
            std::max<std::int64_t>(0, said.toInteger(seenMs)), true};
    } else if (event.kind == K::MasterElected && m_isLost && m_missedIn == event.term
        && event.word("node"_L1) == m_serving) {
        m_isLost = false; // Only one of the others had not heard it for a while.
    } else if (event.kind == K::LinkDown) {
        if (const QString peer = event.word("peer"_L1); !m_unheard.contains(peer))
            m_unheard.insert(peer, event.timeMs);
    } else if (event.kind == K::LinkUp) {
        m_unheard.remove(event.word("peer"_L1));
    } else if (event.node == m_serving && !m_isLost) {
        // What was stopped counts as healthy: after the end that says nothing.
        if (event.kind == K::ServiceUnhealthy && m_failedMs == 0)
            m_failedMs = event.timeMs;
        else if (event.kind == K::ServiceHealthy)
            m_failedMs = 0;
    }
    return std::nullopt;
}

} // namespace clustd::control
