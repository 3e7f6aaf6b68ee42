#include "node/status/availability_tracker.h"

#include "node/health/link_measurements.h"
#include "node/node_text.h"

#include <algorithm>
#include <utility>

namespace clustd::node {

using namespace std::chrono_literals;
using namespace Qt::Literals::StringLiterals;
using election::Phase;

namespace {

/// A machine that misses this many heartbeats is treated as unreachable, as in the election.
constexpr int kMissedHeartbeatsMax = 3;

/// Converts an age in a peer's last status report to a time on this machine's clock.
/// @param ms the age in milliseconds at the time of the report
Instant localTimeFromReportedAge(const HeardPeer &peer, std::int64_t ms)
{
    // Cap the age at 400 days, so that a huge value from a peer cannot overflow the clock type.
    constexpr std::int64_t kAgoMsMax = 400LL * 24 * 3600 * 1000;
    return peer.detailReceivedAt.value_or(peer.statusReceivedAt)
        - std::chrono::milliseconds(std::clamp<std::int64_t>(ms, 0, kAgoMsMax));
}

} // namespace

AvailabilityTracker::AvailabilityTracker(const OwnMachine &self, const Peers &peers,
    const mastership::ElectionLoop &election, const mastership::PolicyLoop &policy,
    MasterChangeTracker &change)
    : m_self(self)
    , m_peers(peers)
    , m_election(election)
    , m_policy(policy)
    , m_masterChangeTracker(change)
{
}

bool AvailabilityTracker::isOfQuorum() const
{
    return m_self.config.cluster.election == config::ElectionMode::Quorum;
}

election::Pace AvailabilityTracker::heartbeatTimingOf(const HeardPeer &peer) const
{
    return peer.status.pace.value_or(
        election::Pace{m_self.config.timing.heartbeat, m_self.config.timing.promise});
}

void AvailabilityTracker::noteBeat(const NodeId &from, Term term, std::uint64_t seq)
{
    const HeardPeer *peer = m_peers.find(from);
    if (peer == nullptr)
        return;
    const election::Timing &local = m_self.config.timing;
    m_delayStatistics.recordHeartbeat(from, {term, seq, m_self.clock.now()},
        m_tenurePhase == Phase::None ? heartbeatTimingOf(*peer)
                                     : election::Pace{local.heartbeat, local.promise});
}

// ---- outage tracking

bool AvailabilityTracker::look()
{
    const election::Situation situation = m_election.situation();
    const bool hasPhaseChanged = std::exchange(m_tenurePhase, situation.phase) != situation.phase;
    m_hasPassedHealthChecks = m_hasPassedHealthChecks && m_tenurePhase != Phase::None;
    if (m_tenurePhase == Phase::None) {
        m_commitsBlockedSince.reset();
        m_ownClientOutage.reset();
    }
    const HeardPeer *master = situation.master ? m_peers.find(*situation.master) : nullptr;
    const bool isOtherActive = master != nullptr && master->status.state == "active";
    // Downtime is a period without an active master. If another machine is the active master,
    // discard any downtime that this machine has recorded.
    if (isOtherActive)
        m_masterChangeTracker.recordPeerIsActiveMaster();
    recordMasterChangeAsOutage();
    if (m_tenurePhase != Phase::None) {
        updateOutageFromOwnTenure(m_tenurePhase);
    } else if (master != nullptr) {
        // Copy the current outage from the master's last report. Skip a report that it sent before
        // it became master; such a report has no `masterSince`.
        if (master->detail.masterSince.isValid())
            updateOutageFromPeerReport(*master, isOtherActive);
    } else if (const std::optional<NodeId> other = peerThatHearsMaster()) {
        const HeardPeer &peer = *m_peers.find(*other);
        if (!peer.detail.currentServiceOutage)
            m_masterChangeTracker.recordMasterSeenActive(
                NodeId{peer.detail.connectivity->reachableMaster.toStdString()},
                localTimeFromReportedAge(peer, peer.detail.connectivity->masterHeartbeatAgeMs));
        updateOutageFromPeerReport(peer, true);
    }
    const bool hasOutageChanged = std::exchange(m_reportedOutage, m_outage) != m_outage;
    // Decide whether to tell the peers when the outage or this machine's tenure phase changes. In
    // quorum mode, every machine tells them. In the other modes only the master does, because
    // followers use only the master's reports.
    const bool isWorthReporting = isOfQuorum() || m_tenurePhase != Phase::None;
    return updateConnectivityReport()
        || (isWorthReporting && (hasOutageChanged || hasPhaseChanged));
}

void AvailabilityTracker::beginOutage(Instant since)
{
    if (!m_outage)
        m_outage
            = {since, QDateTime::currentDateTimeUtc().addMSecs((since - m_self.clock.now()) / 1ms)};
}

void AvailabilityTracker::recordMasterChangeAsOutage()
{
    const std::optional<MasterChangeTracker::Downtime> &gap
        = m_masterChangeTracker.currentDowntime();
    if (!gap)
        return;
    beginOutage(gap->startedAt);
    const bool hasFailed
        = gap->tenureEndReason.cause == election::toText(election::HandOverReason::Unhealthy);
    if (hasFailed
        && std::exchange(m_lastMasterFailureDowntimeStart, gap->startedAt) != gap->startedAt
        && m_outage->failedMachine != text(gap->previousMaster)) {
        m_outage->failedMachine = text(gap->previousMaster);
        m_outage->failedDriver.clear();
    }
}

void AvailabilityTracker::noteReport(const mastership::ServiceReport &report)
{
    if (std::holds_alternative<mastership::ServiceChecked>(report))
        m_hasPassedHealthChecks = true;
    const auto *failure = std::get_if<mastership::DriverFailed>(&report);
    if (failure == nullptr || !failure->movesRole
        || (m_tenurePhase != Phase::Starting && m_tenurePhase != Phase::Active))
        return;
    beginOutage(m_self.clock.now());
    m_outage->failedMachine = m_self.id();
    m_outage->failedDriver = text(failure->driver);
}

void AvailabilityTracker::updateOutageFromOwnTenure(Phase phase)
{
    if (!m_outage)
        return;
    // If the service has just failed on another machine, the outage does not end until the service
    // has passed its health checks on this machine.
    const bool isTrusted = m_hasPassedHealthChecks || m_outage->failedMachine.isEmpty();
    if (phase == Phase::Active && isTrusted && !m_policy.policy().service().isFailing()) {
        m_outage.reset();
        return;
    }
    // Record the service as failing until it passes its health checks. Otherwise a service that
    // starts but never works would be counted as uptime.
    if (phase == Phase::Active && !isTrusted)
        m_masterChangeTracker.noteService(true);
    // If the failed driver is not known yet, take its name from the previous master's report. That
    // report may arrive after this machine has become master.
    const HeardPeer *previousMaster = m_outage->failedDriver.isEmpty()
        ? m_peers.find(NodeId{m_outage->failedMachine.toStdString()})
        : nullptr;
    if (previousMaster != nullptr && previousMaster->detail.currentServiceOutage)
        m_outage->failedDriver = previousMaster->detail.currentServiceOutage->driver;
}

void AvailabilityTracker::updateOutageFromPeerReport(const HeardPeer &peer, bool isActive)
{
    // Two outages are treated as the same if their start times differ by at most this much. The
    // tolerance allows for the network delay of a peer's report.
    constexpr Duration kSameOutageTolerance = 500ms;
    const std::optional<control::OutageRow> &reported = peer.detail.currentServiceOutage;
    if (!reported) {
        if (isActive)
            m_outage.reset();
        return;
    }
    const Instant since = localTimeFromReportedAge(peer, reported->forMs);
    const std::optional<Outage> local = m_outage;
    if (local && std::chrono::abs(local->startedAt - since) > kSameOutageTolerance)
        m_outage.reset();
    beginOutage(since);
    const bool knowsMore = local
        && (reported->failedOn.isEmpty()
                ? !isActive
                : reported->failedOn == local->failedMachine && reported->driver.isEmpty());
    m_outage->failedMachine = knowsMore ? local->failedMachine : reported->failedOn;
    m_outage->failedDriver = knowsMore ? local->failedDriver : reported->driver;
}

std::optional<control::OutageRow> AvailabilityTracker::currentOutage() const
{
    if (!m_outage)
        return std::nullopt;
    return control::OutageRow{m_outage->startedAtWallClock.toString(Qt::ISODateWithMs),
        (m_self.clock.now() - m_outage->startedAt) / 1ms, m_outage->failedMachine,
        m_outage->failedDriver};
}

std::optional<control::OutageRow> AvailabilityTracker::clientOutage() const
{
    const election::Situation situation = m_election.situation();
    std::optional<control::OutageRow> outage;
    Instant start = m_ownClientOutageStart;
    if (situation.phase == Phase::Active) {
        outage = m_ownClientOutage;
    } else if (const auto source = situation.master ? situation.master : peerThatHearsMaster()) {
        const HeardPeer *peer = m_peers.find(*source);
        // Until a new master sends its first report, its last one describes its predecessor.
        if (peer == nullptr || !peer->detail.clientOutage
            || (situation.master && !peer->detail.masterSince.isValid()))
            return std::nullopt;
        outage = peer->detail.clientOutage;
        start = localTimeFromReportedAge(*peer, peer->detail.clientOutage->forMs);
    }
    if (outage)
        outage->forMs = (m_self.clock.now() - start) / 1ms;
    return outage;
}

// ---- connectivity between the machines

ConnectivityReport AvailabilityTracker::buildConnectivityReport(const election::View &view) const
{
    ConnectivityReport connectivity;
    if (view.set) {
        for (const election::Member &member : view.set->members()) {
            const bool isHeard
                = std::find(view.heardVoters.begin(), view.heardVoters.end(), member.id)
                != view.heardVoters.end();
            if (member.id != m_self.nodeId() && !(isHeard && m_peers.isUp(member.id)))
                connectivity.unreachableVoters.append(text(member.id));
        }
    }
    const HeardPeer *master = view.master ? m_peers.find(view.master->machine) : nullptr;
    if (master == nullptr || !m_peers.isUp(view.master->machine))
        return connectivity;
    const Duration ago = m_self.clock.now() - master->heartbeatAt;
    if (ago <= kMissedHeartbeatsMax * heartbeatTimingOf(*master).heartbeat) {
        connectivity.reachableMaster = text(view.master->machine);
        connectivity.masterHeartbeatAgeMs = ago / 1ms;
    }
    return connectivity;
}

bool AvailabilityTracker::updateConnectivityReport()
{
    const Instant now = m_self.clock.now();
    if (!isOfQuorum() || now - m_connectivityUpdatedAt < m_self.config.timing.heartbeat / 2)
        return false;
    m_connectivityUpdatedAt = now;
    const ConnectivityReport before
        = std::exchange(m_reportedConnectivity, buildConnectivityReport(m_election.view()));
    if (before.reachableMaster != m_reportedConnectivity.reachableMaster)
        m_masterHeardSince = now;
    if (before.unreachableVoters != m_reportedConnectivity.unreachableVoters
        || before.reachableMaster != m_reportedConnectivity.reachableMaster)
        return true;
    // Keep sending status reports while a peer cannot hear the master but this machine can. The
    // reports tell that peer that the master is still alive.
    return std::ranges::any_of(m_peers.all(),
        [this](const auto &entry) { return missesOurMaster(entry.first, entry.second); });
}

bool AvailabilityTracker::missesOurMaster(const NodeId &id, const HeardPeer &peer) const
{
    const std::optional<ConnectivityReport> &connectivity = peer.detail.connectivity;
    return connectivity && !m_reportedConnectivity.reachableMaster.isEmpty()
        && connectivity->unreachableVoters.contains(m_reportedConnectivity.reachableMaster)
        && m_peers.isUp(id) && !m_reportedConnectivity.unreachableVoters.contains(text(id));
}

std::vector<NodeId> AvailabilityTracker::peersRelyingOnHearsay() const
{
    std::vector<NodeId> ids;
    // Right after an election or an outage, the peers are about to hear the master themselves.
    if (m_self.clock.now() < m_masterHeardSince + 3s)
        return ids;
    for (const auto &[id, peer] : m_peers.all()) {
        if (!peer.status.master && missesOurMaster(id, peer))
            ids.push_back(id);
    }
    return ids;
}

std::optional<NodeId> AvailabilityTracker::peerThatHearsMaster() const
{
    const election::Situation situation = m_election.situation();
    if (!isOfQuorum() || situation.master || situation.phase != Phase::None)
        return std::nullopt;
    const Instant now = m_self.clock.now();
    for (const auto &[id, peer] : m_peers.all()) {
        const std::optional<ConnectivityReport> &connectivity = peer.detail.connectivity;
        // Ignore a peer whose last report is old, because it has probably lost the master too. If
        // it still heard the master, it would keep sending reports to this machine.
        const bool isRecent = peer.detailReceivedAt
            && now - *peer.detailReceivedAt
                <= kMissedHeartbeatsMax * heartbeatTimingOf(peer).heartbeat;
        if (!connectivity || !isRecent || !peer.status.master
            || text(*peer.status.master) != connectivity->reachableMaster
            || peer.status.term < situation.term || connectivity->reachableMaster == m_self.id())
            continue;
        // Use the peer's report about the master only if this machine has not recently heard that
        // master itself.
        const HeardPeer *master = m_peers.find(*peer.status.master);
        if (master == nullptr
            || now - master->statusReceivedAt
                > kMissedHeartbeatsMax * heartbeatTimingOf(*master).heartbeat)
            return id;
    }
    return std::nullopt;
}

std::optional<control::HearsayRow> AvailabilityTracker::hearsay() const
{
    const std::optional<NodeId> other = peerThatHearsMaster();
    if (!other)
        return std::nullopt;
    return control::HearsayRow{
        m_peers.find(*other)->detail.connectivity->reachableMaster, text(*other)};
}

bool AvailabilityTracker::updateSlowLinks(Alarms &alarms)
{
    if (!isOfQuorum())
        return false;
    const bool hasChanged
        = m_slowLinks.update(collectLinkMeasurements(m_self, m_peers, m_election.view()));
    Duration slowest{};
    for (const control::LinkRow &link : slowLinksOfCluster())
        slowest = std::max(slowest, reportedRoundTrip(link.rttUs));
    const control::AlarmMessage alarm = m_slowLinks.alarm(m_self.config.timing, slowest);
    alarms.set(!alarm.isEmpty(), u"link-slow"_s, m_self.id(), alarm);
    return hasChanged;
}

std::vector<control::LinkRow> AvailabilityTracker::slowLinksOfCluster() const
{
    std::vector<control::LinkRow> links = m_slowLinks.rows();
    for (const auto &[id, peer] : m_peers.all()) {
        if (m_peers.isUp(id))
            links.insert(links.end(), peer.detail.slowLinks.begin(), peer.detail.slowLinks.end());
    }
    return links;
}

std::vector<control::LinkRow> AvailabilityTracker::brokenLinks(const election::View &view) const
{
    // Collect the voters that this machine does not hear, and those that each reachable peer does
    // not hear.
    const QStringList unreachableLocally = buildConnectivityReport(view).unreachableVoters;
    std::map<QString, QStringList> unheard{{m_self.id(), unreachableLocally}};
    QStringList heardIndirectly; // Machines that only the peers hear.
    for (const auto &[id, peer] : m_peers.all()) {
        if (!m_peers.isUp(id) || unreachableLocally.contains(text(id)))
            continue;
        QStringList &missed = unheard[text(id)];
        if (peer.detail.connectivity) {
            missed = peer.detail.connectivity->unreachableVoters;
            for (const QString &one : unreachableLocally) {
                if (!missed.contains(one) && !heardIndirectly.contains(one) && peer.status.set)
                    heardIndirectly.append(one);
            }
            continue;
        }
        for (const control::LinkRow &link : peer.detail.links) {
            if (link.state == u"down" || link.state == u"refused")
                missed.append(link.to);
        }
    }
    std::set<std::pair<QString, QString>> pairs;
    for (const auto &[machine, missed] : unheard) {
        for (const QString &other : missed) {
            if (other != machine && (unheard.contains(other) || heardIndirectly.contains(other)))
                pairs.insert(std::minmax(machine, other));
        }
    }
    std::vector<control::LinkRow> rows;
    rows.reserve(pairs.size());
    for (const auto &[one, other] : pairs)
        rows.push_back({one, other, u"down"_s});
    return rows;
}

void AvailabilityTracker::fillAvailabilityFields(
    PeerDetail &detail, const election::View &view) const
{
    detail.currentServiceOutage = currentOutage();
    detail.clientOutage = clientOutage();
    if (!isOfQuorum())
        return;
    detail.connectivity = buildConnectivityReport(view);
    detail.roundTripMaxUs = m_self.config.timing.roundTripMax() / 1us;
    detail.slowLinks = m_slowLinks.rows();
    std::int64_t rttUs = 0;
    for (const control::LinkRow &link : detail.links)
        rttUs = std::max(rttUs, link.rttUs);
    detail.heartbeatDelayStatistics
        = m_delayStatistics.toStatusRow(std::chrono::microseconds(rttUs));
}

} // namespace clustd::node
