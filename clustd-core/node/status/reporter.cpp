#include "node/status/reporter.h"

#include "node/node_text.h"
#include "node/status/cluster_view.h"
#include "util/words.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace clustd::node {

using namespace std::chrono_literals;

Reporter::Reporter(const Collaborators &parts)
    : m_parts(parts)
    , m_clock(parts.sources.self.clock)
{
    m_timer.setSingleShot(true);
    m_timer.setTimerType(Qt::PreciseTimer);
    connect(&m_timer, &QTimer::timeout, this, &Reporter::publish);
}

void Reporter::noteFact()
{
    renewDetail();
    noteStatusChange();
}

void Reporter::noteObservation()
{
    if (m_parts.sources.fleet) // EtcdFleet spreads its publications itself.
        return noteFact();
    m_schedule.noteObservation(m_clock.now(), m_parts.sources.lookout.hearsMaster());
    noteStatusChange();
}

void Reporter::noteStatusChange()
{
    m_statusLineValidUntil = {};
    const ViewSources &sources = m_parts.sources;
    m_schedule.setPeerCount(
        std::max(sources.peers.all().size(), sources.self.config.cluster.machines.size()));
    // Commands wait for the events of a machine that starts or stops the service.
    const bool isFollower = sources.election.situation().phase == election::Phase::None;
    m_parts.control.setJournalPace({.spacesSubscriptions = isLargeCluster(),
        .collectsOwnEvents = isLargeCluster() && isFollower,
        .awaitsElection = !sources.lookout.hearsMaster()});
    m_schedule.noteStatusChange(m_clock.now());
    armTimer();
}

void Reporter::noteAlarm(const control::AlarmRow &alarm)
{
    // Overload raises these two on all machines at once.
    if (alarm.code == u"link-slow" || alarm.code == u"slow-disk")
        noteObservation();
    else
        noteFact();
}

void Reporter::noteLinkUp(const NodeId &peer)
{
    m_parts.sender.renewFor(peer);
    noteObservation();
}

void Reporter::relayHearsay()
{
    const std::vector<NodeId> peers = m_parts.sources.lookout.peersRelyingOnHearsay();
    for (const NodeId &peer : peers)
        m_parts.sender.renewFor(peer);
    if (!peers.empty())
        m_parts.election.feed(election::DetailChanged{});
}

void Reporter::refresh()
{
    m_isRefreshDue = true;
    m_schedule.requestRefresh(m_clock.now());
    publish();
}

void Reporter::armTimer()
{
    const Instant dueAt = m_schedule.nextDueAt();
    if (dueAt == kNever || (std::exchange(m_timerDueAt, dueAt) == dueAt && m_timer.isActive()))
        return;
    const Duration left = std::max(dueAt - m_clock.now(), Duration::zero());
    m_timer.start(std::chrono::ceil<std::chrono::milliseconds>(left));
}

void Reporter::publish()
{
    const Instant now = m_clock.now();
    const ReportSchedule::Due due = m_schedule.takeDue(now);
    armTimer();
    // In a large cluster, observations do not end the slow pace of a quiet machine (V7). While the
    // machine still waits for its state (V4), they go out with the regular details.
    if (due.observations && !isLargeCluster())
        renewDetail();
    else if (due.observations && !m_parts.election.view().isRecovering)
        m_parts.sender.renew();

    const bool isForJournal = due.verdict && mayRecordVerdict();
    const bool isForSubscribers = due.status && m_parts.control.hasSubscribedClients();
    const bool isForServiceManager
        = due.status && m_parts.sources.self.hasServiceManager && now >= m_statusLineValidUntil;
    const bool isForPeople = due.status && std::exchange(m_isRefreshDue, false) && !m_isLeaving
        && m_parts.notifications.readiness() != notify::Readiness::None;
    if (due.verdict && !isForJournal)
        m_verdicts.reset();
    if (!isForJournal && !isForSubscribers && !isForServiceManager && !isForPeople)
        return;

    const control::ClusterStatus status = m_parts.control.status();
    if (const auto verdict = isForJournal ? m_verdicts.update(status, now) : std::nullopt)
        m_parts.events.record(EventKind::VerdictChanged, *verdict);
    if (isForSubscribers)
        m_parts.control.publish(status);
    if (isForServiceManager) {
        m_statusLineValidUntil = now + 4500ms;
        const QString line = ClusterView::line(status);
        if (std::exchange(m_statusLine, line) != line)
            Q_EMIT statusLineChanged(line);
    }
    if (isForPeople)
        notifyPeople(status);
}

void Reporter::renewDetail()
{
    m_parts.sender.renew();
    if (m_parts.sources.fleet)
        m_parts.sources.fleet->publishSoon();
    else
        m_parts.election.feed(election::DetailChanged{});
}

/// Returns false if it is clear, without computing the status, that another machine records the
/// verdict: the master, or else the first machine that is reachable and has started.
bool Reporter::mayRecordVerdict() const
{
    const ViewSources &sources = m_parts.sources;
    const std::optional<NodeId> master = sources.election.situation().master;
    if (m_isLeaving || master)
        return !m_isLeaving && master == sources.self.nodeId();
    const Instant heardSince = m_clock.now() - 2 * sources.self.config.timing.heartbeat;
    return std::ranges::none_of(sources.peers.all(), [&](const auto &entry) {
        const auto &[id, peer] = entry;
        return peer.status.state != "starting" && sources.peers.isUp(id)
            && (sources.fleet || peer.statusReceivedAt > heardSince)
            && isBefore(text(id), sources.self.id());
    });
}

void Reporter::notifyPeople(const control::ClusterStatus &status)
{
    const Peers &peers = m_parts.sources.peers;
    std::vector<notify::Notifier> others;
    for (const auto &[id, heard] : peers.all()) {
        if (peers.isUp(id) && peers.counts({id, heard.incarnation}))
            others.push_back({text(id), heard.detail.notify});
    }
    m_parts.notifications.look(status, std::move(others));
}

} // namespace clustd::node
