#include "node/status/cluster_view.h"

#include "config/config_text.h"
#include "control/cluster_facts.h"
#include "control/diagnosis.h"
#include "control/event_names.h"
#include "control/remedy.h"
#include "control/service_facts.h"
#include "control/verdict.h"
#include "drivers/contract/driver_type.h"
#include "drivers/contract/failover_slot_report.h"
#include "drivers/contract/image_report.h"
#include "link/oldest_version.h"
#include "mesh/roster.h"
#include "node/health/failover_slot_readiness.h"
#include "node/node_text.h"
#include "util/build_commit.h"
#include "util/escaped_text.h"
#include "util/find_by.h"
#include "util/words.h"

#include <QDateTime>
#include <QJsonObject>

#include <algorithm>

namespace clustd::node {

using namespace Qt::Literals::StringLiterals;
using election::MachineRole;
using election::Phase;
using election::Role;

namespace {

QString linkStateText(mesh::LinkState state)
{
    switch (state) {
    case mesh::LinkState::Up:
        return u"up"_s;
    case mesh::LinkState::Suspect:
        return u"suspect"_s;
    case mesh::LinkState::Down:
        return u"down"_s;
    case mesh::LinkState::Refused:
        return u"refused"_s;
    }
    return {};
}

qint64 toMicroseconds(Duration span)
{
    return std::chrono::duration_cast<std::chrono::microseconds>(span).count();
}

QStringList nodeIdsToStrings(const std::vector<NodeId> &ids)
{
    QStringList list;
    for (const NodeId &id : ids)
        list << text(id);
    return list;
}

control::SetRow toVoterSetRow(const election::VoterSet &set)
{
    control::SetRow row;
    row.term = set.epoch().term.value();
    row.n = set.epoch().n;
    for (const election::Member &member : set.members())
        row.voters[text(member.id)] = member.isWitness ? u"witness"_s : u"voter"_s;
    return row;
}

/// Returns the program output of all unhealthy drivers. The result omits the drivers' names,
/// because the alarm that carries this output already lists them.
QString outputOfFailedDrivers(const std::vector<control::DriverRow> &drivers)
{
    QStringList outputs;
    for (const control::DriverRow &driver : drivers) {
        if (!driver.healthy && !driver.output.value_or(QString()).isEmpty())
            outputs << *driver.output;
    }
    return outputs.join(u"; "_s);
}

QString toIsoUtcText(const QDateTime &time)
{
    return time.isValid() ? time.toUTC().toString(Qt::ISODateWithMs) : QString();
}

void fillMaintenance(control::NodeRow &row, const PeerDetail &detail)
{
    row.maintenance = detail.isInMaintenance;
    row.fencing = detail.fencingMechanisms;
    row.updateStage = detail.updateStage;
    row.supportsUpdates = detail.supportsUpdates;
    const storage::Maintenance &maintenance = detail.maintenance;
    if (!row.maintenance)
        return;
    row.maintenanceOrder = {maintenance.by, maintenance.reason, toIsoUtcText(maintenance.until)};
    // The turn of a machine that cannot report its end still ends on time.
    if (maintenance.holds(QDateTime::currentDateTimeUtc()) || row.link == u"up")
        row.maintenanceKind = maintenance.kind;
}

QStringList driversWithFailedStart(const ViewSources &sources, drivers::OnFailure onFailure)
{
    QStringList names;
    for (const drivers::DriverConfig &driver : sources.self.config.drivers) {
        if (driver.onFailure == onFailure
            && sources.settings.current().failedStarts.contains(driver.name))
            names << driver.name;
    }
    return names;
}

std::optional<QStringList> usableFailoverSlots(const ViewSources &sources, const QString &id)
{
    if (id == sources.self.id())
        return drivers::failoverSlotsOf(sources.services.drivers());
    const HeardPeer *peer = sources.peers.find(NodeId{id.toStdString()});
    return peer != nullptr ? peer->detail.failoverSlots : std::nullopt;
}

/// Returns the mechanisms that stop the services if this process fails to do so.
QStringList activeFencingMechanisms(const OwnMachine &self)
{
    QStringList chain{u"guard"_s, u"fencer"_s};
    if (!self.config.watchdog.isEmpty())
        chain << u"watchdog"_s;
    if (self.hasServiceManager)
        chain << u"service-manager"_s;
    return chain;
}

/// Shows how each driver has failed during the current outage. A machine that has handed over
/// reports its drivers only as stopped.
void addLastFailures(control::ClusterStatus &status, const storage::Journal &journal)
{
    if (!status.outage || status.outage->failedOn.isEmpty())
        return;
    // The first failure precedes the outage by a moment.
    const QString since
        = toIsoUtcText(QDateTime::fromString(status.outage->since, Qt::ISODateWithMs).addSecs(-1));
    const auto &entries = journal.entries();
    const auto end = entries.rbegin() + std::min<std::ptrdiff_t>(std::ssize(entries), 400);
    for (auto event = entries.rbegin(); event != end; ++event) {
        const auto node = std::ranges::find(status.nodes, event->node, &control::NodeRow::id);
        if (event->time < since || node == status.nodes.end()
            || control::kindOf(*event) != EventKind::DriverFailed)
            continue;
        for (control::DriverRow &driver : node->drivers) {
            if (driver.name != event->detail[u"driver"_s].toString() || !driver.healthy
                || driver.state != u"stopped")
                continue;
            driver.healthy = false;
            node->healthy = node->healthy && driver.name != status.outage->driver;
            driver.detail = event->detail[u"why"_s].toString();
            driver.output = control::outputOf(event->detail);
        }
    }
}

/// Makes the commands in clustd's own texts act on the instance that reports them.
void selectInstanceInCommands(control::ClusterStatus &status)
{
    for (control::AlarmRow &alarm : status.alarms)
        alarm = control::AlarmRow::of(alarm.code, alarm.node,
            control::forInstance(alarm.message(), status.instance), alarm.output);
    for (control::NodeRow &node : status.nodes) {
        for (control::DriverRow &driver : node.drivers)
            driver.detail = control::forInstance(driver.detail, status.instance);
    }
    if (!status.active) // Otherwise the text may quote the reason that a user gave.
        status.why = control::forInstance(status.why, status.instance);
}

/// Returns whether @p node is still starting a driver that a master cannot do without.
bool isVitalDriverPending(const control::NodeRow &node, const config::Config &config)
{
    return std::ranges::any_of(node.drivers, [&config](const control::DriverRow &row) {
        const auto *driver = findBy(config.drivers, &drivers::DriverConfig::name, row.name);
        return row.isPending && (!driver || driver->onFailure == drivers::OnFailure::Handover);
    });
}

/// With `naive` and etcd, a machine that is too old is not refused, so it reports its version.
void addVersionAlarms(control::ClusterStatus &status)
{
    for (const control::NodeRow &node : status.nodes) {
        if (link::isTooOld(node.version))
            status.alarms.push_back(control::AlarmRow::of(u"version"_s, node.id,
                {u"%1 runs clustd %2, which is too old"_s.arg(node.id, node.version),
                    link::upgradeRemedy()}));
    }
}

} // namespace

QString ClusterView::localStateText(const election::View &view) const
{
    if (view.phase != Phase::None)
        return QString::fromLatin1(election::stateText(view.phase));
    if (m_sources.settings.isInMaintenance())
        return u"maintenance"_s;
    if (view.role == Role::PreCandidate || view.role == Role::Candidate)
        return u"candidate"_s;
    const bool isStarting
        = view.isRecovering || view.hasJustStarted || !m_sources.policy.policy().isClean();
    return isStarting ? u"starting"_s : u"follower"_s;
}

std::vector<control::AlarmRow> ClusterView::localAlarms(const election::View &view) const
{
    std::vector<control::AlarmRow> rows = m_sources.alarms.raisedAlarms();
    for (control::AlarmRow &alarm : rows) {
        if (alarm.code == u"service-unhealthy" || alarm.code == u"driver-down")
            alarm.output = outputOfFailedDrivers(m_sources.services.drivers());
    }
    for (const election::Notice &alarm : view.alarms) {
        const QString node = alarm.node.value().empty() ? m_sources.self.id() : text(alarm.node);
        rows.push_back(
            {QString::fromLatin1(toText(*alarm.alarm)), node, QString::fromStdString(alarm.text)});
    }
    return rows;
}

PeerDetail ClusterView::ownDetail() const
{
    const OwnMachine &self = m_sources.self;
    const election::View view = m_sources.election.view();
    PeerDetail detail;
    detail.uri = (m_sources.fleet ? m_sources.fleet->advertisedAddress()
                                  : self.config.server.remoteAddress)
                     .toString();
    detail.role = mesh::roleText(m_sources.self.config.cluster.role);
    detail.isHealthy = !m_sources.policy.policy().service().isFailing();
    detail.isInMaintenance = m_sources.settings.isInMaintenance();
    detail.maintenance = m_sources.settings.current().maintenance;
    detail.updateStage = m_sources.settings.current().updateStage;
    detail.supportsUpdates = true;
    detail.fencingMechanisms = activeFencingMechanisms(self);
    detail.version = self.version;
    detail.commit = QString::fromLatin1(buildCommit());
    detail.uptimeSeconds = (self.clock.now() - self.startedAt) / std::chrono::seconds(1);
    detail.drivers = m_sources.services.drivers();
    detail.failoverSlots = drivers::failoverSlotsOf(detail.drivers);
    for (const drivers::ImageReport &report : drivers::imageReportsOf(detail.drivers))
        detail.images += report.images;
    if (m_sources.fleet)
        detail.links.push_back(m_sources.fleet->link());
    for (const mesh::PeerView &peer :
        m_sources.fleet ? std::vector<mesh::PeerView>() : m_sources.peers.machinesWithLinkState()) {
        control::LinkRow row;
        row.from = m_sources.self.id();
        row.to = text(peer.id);
        row.state = linkStateText(peer.state);
        row.rttUs = toMicroseconds(peer.rtt);
        row.lossPpm = peer.lossPpm;
        detail.links.push_back(row);
        detail.usesOldSecret = detail.usesOldSecret || peer.usesPreviousSecret;
    }
    detail.alarms = localAlarms(view);
    detail.isSyncReplicationActive = m_sources.election.situation().areCommitsProtected;
    detail.isServiceSuspendable = m_sources.policy.policy().isSuspendable();
    detail.hasReplicatedData = self.dataDriver() != nullptr;
    detail.isLagging = std::ranges::count(view.lagging, self.nodeId()) > 0;
    detail.waitsFor = nodeIdsToStrings(view.awaitedAfterCleanStop);
    detail.failedStarts = driversWithFailedStart(m_sources, drivers::OnFailure::Handover);
    detail.ignoredFailedStarts = driversWithFailedStart(m_sources, drivers::OnFailure::Ignore);
    detail.virtualIpDowntimeReport = m_sources.virtualIpProbe.result();
    detail.addresses = m_sources.virtualIpProbe.addressReport();
    detail.fileDigests = self.fileDigests;
    detail.ports = m_sources.portPreflight.masterPorts();
    detail.isUpgradePending = self.isUpgradePending;
    detail.accessHash = accessHash(self.config.revoked);
    detail.configRevision = self.currentConfigRevision();
    detail.pause = m_sources.settings.current().pause;
    detail.notify = m_sources.notifications.readiness();
    if (view.role == Role::Master)
        detail.masterSince = m_sources.masterHistory.masterChangedAt();
    m_sources.lookout.fillAvailabilityFields(detail, view);
    m_sources.checks.fillDetail(detail);
    return detail;
}

control::NodeRow ClusterView::localNodeRow(const election::View &view) const
{
    const PeerDetail detail = ownDetail();
    control::NodeRow row;
    row.id = m_sources.self.id();
    row.uri = detail.uri;
    row.role = detail.role;
    row.state = localStateText(view);
    row.priority = m_sources.suitability.priority();
    row.link = u"self"_s;
    row.term = view.term.value();
    fillMaintenance(row, detail);
    row.healthy = detail.isHealthy;
    row.version = detail.version;
    row.commit = detail.commit;
    row.supportsChecks = detail.supportsChecks;
    row.uptimeS = detail.uptimeSeconds;
    row.drivers = detail.drivers;
    row.failedStarts = detail.failedStarts;
    row.isUnchecked = view.phase == Phase::None && m_sources.suitability.isUnchecked();
    row.isUpgradePending = detail.isUpgradePending;
    row.ignoredFailedStarts = detail.ignoredFailedStarts;
    row.delays = detail.heartbeatDelayStatistics;
    row.probe = detail.virtualIpDowntimeReport;
    return row;
}

/// Marks a machine that has stopped answering although its connection is still open. The election
/// misses a voter sooner than the link does, but a master may be late for longer.
void ClusterView::markSilence(control::NodeRow &row, const NodeId &id, const HeardPeer &heard,
    const election::View &view) const
{
    const Duration silence
        = m_sources.self.clock.now() - std::max(heard.statusReceivedAt, heard.heartbeatAt);
    const Duration heartbeat = heard.status.pace ? heard.status.pace->heartbeat : Duration();
    if (silence <= 6 * heartbeat) { // The peer's heartbeat interval may be longer than ours.
        row.link = u"up"_s;
        row.detail.clear();
    }
    const bool isFollowingVoter = m_sources.lookout.isOfQuorum() && view.set
        && view.set->contains(id) && !(view.master && view.master->machine == id);
    if (isFollowingVoter && std::ranges::count(view.heardVoters, id) == 0
        && silence > 2 * heartbeat)
        row.state = u"unreachable"_s;
}

control::NodeRow ClusterView::peerNodeRow(
    const mesh::PeerView &peer, const election::View &view) const
{
    control::NodeRow row;
    row.id = text(peer.id);
    row.uri = peer.uri.toString();
    row.link = linkStateText(peer.state);
    row.detail = peer.detail;
    row.rttUs = toMicroseconds(peer.rtt);
    row.state = u"unreachable"_s;
    for (const config::Machine &machine : m_sources.self.config.cluster.machines) {
        if (machine.uri == peer.uri)
            row.role = mesh::roleText(machine.role);
    }
    const HeardPeer *known = m_sources.peers.find(peer.id);
    if (known == nullptr)
        return row;
    const HeardPeer &peerState = *known;
    const bool isLinked
        = peer.state == mesh::LinkState::Up || peer.state == mesh::LinkState::Suspect;
    if (isLinked && peerState.incarnation == peer.incarnation && !peerState.status.state.empty())
        row.state = peerState.detail.isInMaintenance && peerState.status.state == "follower"
            ? u"maintenance"_s
            : QString::fromStdString(peerState.status.state);
    row.priority = peerState.status.priority;
    row.term = peerState.status.term.value();
    fillMaintenance(row, peerState.detail);
    row.healthy = peerState.detail.isHealthy;
    row.version = peerState.detail.version;
    row.commit = peerState.detail.commit;
    row.supportsChecks = peerState.detail.supportsChecks;
    row.drivers = peerState.detail.drivers;
    row.failedStarts = peerState.detail.failedStarts;
    row.isUpgradePending = peerState.detail.isUpgradePending;
    row.ignoredFailedStarts = peerState.detail.ignoredFailedStarts;
    row.delays = peerState.detail.heartbeatDelayStatistics;
    row.probe = peerState.detail.virtualIpDowntimeReport;
    if (!peerState.detail.role.isEmpty())
        row.role = peerState.detail.role;
    if (isLinked)
        markSilence(row, peer.id, peerState, view);
    // The uptime of an unreachable machine stands still.
    const Instant aliveAt
        = row.isReachable() ? m_sources.self.clock.now() : peerState.statusReceivedAt;
    if (peerState.detailReceivedAt)
        row.uptimeS = peerState.detail.uptimeSeconds
            + (aliveAt - *peerState.detailReceivedAt) / std::chrono::seconds(1);
    row.lagging = row.isReachable() && peerState.detail.isLagging;
    row.isUnchecked = peerState.status.service.isUnchecked
        && (row.state == u"starting" || row.state == u"follower");
    if (row.isReachable())
        row.waitsFor = peerState.detail.waitsFor;
    if (!row.isReachable())
        row.downSince = toIsoUtcText(peerState.lastSeenAt);
    return row;
}

/// Fills in which machine is master, since when, and whether it is active. Also corrects the state
/// of any machine whose row contradicts that information.
void ClusterView::fillMasterFields(control::ClusterStatus &status, const election::View &view) const
{
    const std::optional<NodeId> master = m_sources.peers.displayedMaster(view);
    status.since = m_sources.masterHistory.masterChangedAt().toString(Qt::ISODateWithMs);
    for (control::NodeRow &node : status.nodes) {
        if (master && node.id == text(*master))
            status.active = node.state == u"active";
        // Another row that still says "active" is stale. A master is elected only after the
        // previous one has stopped, and an entry in etcd outlasts the lease.
        else if (node.state == u"active" && (master || m_sources.fleet)
            && status.election != u"naive")
            node.state = u"follower"_s;
    }
    if (!master)
        return;
    status.master = text(*master);
    const HeardPeer *other = m_sources.peers.find(*master);
    status.reloading = m_sources.rollout.isUnfinished(m_sources.services.drivers());
    status.synchronous = other != nullptr ? other->detail.isSyncReplicationActive
                                          : m_sources.election.situation().areCommitsProtected;
    const config::Config &config = m_sources.self.config;
    status.suspends = m_sources.lookout.isOfQuorum()
        && (other != nullptr ? other->detail.isServiceSuspendable
                             : m_sources.policy.policy().isSuspendable());
    if (config.cluster.election != config::ElectionMode::Naive) {
        status.typicalFailoverMs = config.timing.typicalFailover() / std::chrono::milliseconds(1);
        status.toleratedStallMs
            = config.timing.toleratedStall(status.suspends) / std::chrono::milliseconds(1);
    }
    // Prefer the master's own record of when it became master. This machine may have been down
    // during the election.
    if (const HeardPeer *known = m_sources.peers.find(*master);
        known != nullptr && known->detail.masterSince.isValid())
        status.since = known->detail.masterSince.toString(Qt::ISODateWithMs);
}

/// Returns true if the connection to the machine is down. The election may still treat the machine
/// as reachable for a short time.
bool ClusterView::isDisconnected(const NodeId &id) const
{
    return m_sources.lookout.isOfQuorum() && id != m_sources.self.nodeId()
        && !m_sources.peers.isUp(id);
}

/// Fills in the current outage, if this machine knows of one.
void ClusterView::fillOutageFields(control::ClusterStatus &status) const
{
    if (!status.master)
        status.hearsay = m_sources.lookout.hearsay();
    status.outage = m_sources.lookout.currentOutage();
    // Treat the outage as over as soon as the master is active. However, if the service itself
    // failed, keep showing the outage until the master reports that the service works again.
    const bool isOver = status.outage && status.active && status.outage->failedOn.isEmpty();
    if (isOver || control::isCutOff(status))
        status.outage.reset();
    const control::NodeRow *master = status.master ? status.find(*status.master) : nullptr;
    const bool isRunning = status.active && master != nullptr && master->healthy;
    if (!status.outage && (isRunning || status.hearsay))
        status.outage = m_sources.lookout.clientOutage();
}

/// Fills in what H1 needs to know, and how many more machines the cluster can lose.
void ClusterView::fillFailureTolerance(
    control::ClusterStatus &status, const election::View &view) const
{
    using election::LastRun;
    status.successors.emplace();
    for (const election::Successor &one : m_sources.election.succession()) {
        if (const control::NodeRow *node = status.find(text(one.id)))
            status.successors->push_back(
                {node->id, one.lastRun == LastRun::Died || one.lastRun == LastRun::DidNotStart,
                    one.lastRun == LastRun::CannotStart, one.isDoubted, one.isUnlisted,
                    isVitalDriverPending(*node, m_sources.self.config)});
    }
    if (m_sources.lookout.isOfQuorum()) {
        status.brokenLinks = m_sources.lookout.brokenLinks(view);
        for (const election::Member &member : view.set->members()) {
            if (!std::ranges::contains(view.heardVoters, member.id))
                status.unheardVoters << text(member.id);
        }
        for (const control::LinkRow &link : m_sources.lookout.slowLinksOfCluster())
            status.slowLinks.push_back({link.from, link.to, link.state});
    } else if (m_sources.fleet) {
        status.etcdMembers = guessEtcdMembers(m_sources.self.config.cluster.etcd, status);
        status.areEtcdMembersGuessed = true;
    }
    if (!status.redundancyGap.isEmpty())
        return;
    const election::ClusterFacts facts = control::factsOf(status);
    const election::Tolerance tolerance = toleranceOf(facts, {});
    status.canLose = tolerance.failures;
    status.needsCopies = tolerance.needsCopies;
    if (std::ranges::all_of(status.nodes, &QStringList::isEmpty, &control::NodeRow::failedStarts))
        return;
    const election::Tolerance repaired = toleranceOf(facts, {.ignoresFailedStarts = true});
    status.needsCopies = repaired.needsCopies && repaired.failures == status.canLose;
    if (repaired.failures > status.canLose)
        status.canLoseIfRepaired = repaired.failures;
}

control::ClusterStatus ClusterView::status() const
{
    const election::View view = m_sources.election.view();
    const Instant now = m_sources.self.clock.now();
    control::ClusterStatus status;
    status.cluster = m_sources.self.config.cluster.name;
    status.clusterId = m_identity.id(m_sources, view.set.get());
    status.self = m_sources.self.id();
    status.term = view.term.value();
    status.token = view.token.value();
    status.election = config::toText(m_sources.self.config.cluster.election);
    // The cluster keeps data if this machine or any peer has a driver that replicates data. The
    // peers are checked because a witness's configuration need not list the drivers.
    status.keepsData = m_sources.self.dataDriver() != nullptr
        || std::ranges::any_of(m_sources.peers.all(),
            [](const auto &peer) { return peer.second.detail.hasReplicatedData; });
    status.paused = view.isPaused;
    if (view.isPaused)
        status.pause
            = {m_sources.settings.current().pause.by, m_sources.settings.current().pause.reason,
                toIsoUtcText(m_sources.settings.current().pause.until)};
    status.nodes.push_back(localNodeRow(view));
    status.nodes.back().waitsFor = nodeIdsToStrings(view.awaitedAfterCleanStop);
    for (const mesh::PeerView &peer : m_sources.peers.machinesWithLinkState())
        status.nodes.push_back(peerNodeRow(peer, view));
    std::sort(status.nodes.begin(), status.nodes.end(),
        [](const control::NodeRow &a, const control::NodeRow &b) { return isBefore(a.id, b.id); });

    const QStringList learners = nodeIdsToStrings(view.learners);
    const QStringList lagging = nodeIdsToStrings(view.lagging);
    const QStringList withoutData = nodeIdsToStrings(view.withoutData);
    const QStringList withOlderData = nodeIdsToStrings(view.withOlderData);
    const QStringList outdated = nodeIdsToStrings(view.outdated);
    const QStringList blockingVoters = nodeIdsToStrings(view.blockingVoters);
    for (control::NodeRow &node : status.nodes) {
        node.learner = learners.contains(node.id);
        if (node.learner && node.detail.isEmpty())
            node.detail = u"learner: its vote counts once its data have caught up"_s;
        node.lagging = node.lagging || lagging.contains(node.id);
        if (node.lagging && node.detail.isEmpty())
            node.detail = control::hasMissedTenure(node)
                ? u"its replica has missed a change of master"_s
                : u"its replica is too far behind to take over (max_lag)"_s;
        node.mayBlockFailover = blockingVoters.contains(node.id);
        node.hasNoData = withoutData.contains(node.id);
        node.hasOlderData = withOlderData.contains(node.id);
        node.isDatabaseOutdated = outdated.contains(node.id);
    }
    status = control::normalized(std::move(status));
    fillMasterFields(status, view);
    for (const drivers::DriverConfig &driver : m_sources.self.config.drivers)
        status.virtualIps += driver.type->virtualIps(driver.own);
    if (status.keepsData) {
        const bool isSynchronous = status.synchronous || m_sources.election.situation().commitRule
            || (view.set && view.set->isSynchronous());
        status.replication = isSynchronous ? u"synchronous"_s : u"asynchronous"_s;
    }
    if (view.set) {
        status.quorum.voters = int(view.set->size());
        status.quorum.needed = int(view.set->majority());
        // During a membership change, show the old voter set as current and the new one as the
        // target. The old set is still in force, because decisions need a majority of both sets
        // (joint consensus, rule S3).
        status.set = toVoterSetRow(view.oldSet ? *view.oldSet : *view.set);
        if (view.oldSet)
            status.newSet = toVoterSetRow(*view.set);
        // Add a note to each machine that the master has temporarily demoted to a witness. The
        // master demotes a machine when its replica becomes unavailable (rule D4).
        for (control::NodeRow &node : status.nodes) {
            const election::Member *member = view.set->find(NodeId{node.id.toStdString()});
            if (node.detail.isEmpty() && node.role == u"voter" && member && member->isWitness)
                node.detail = u"its data lack confirmed writes"_s;
        }
    } else {
        // No voter set exists until the cluster has formed, so compute the quorum from the
        // configuration.
        int voters = m_sources.self.config.cluster.role == MachineRole::Standby ? 0 : 1;
        for (const config::Machine &machine : m_sources.self.config.cluster.machines)
            voters += machine.role == MachineRole::Standby ? 0 : 1;
        status.quorum.voters = voters;
        status.quorum.needed = voters / 2 + 1;
    }
    status.quorum.reachable = int(std::count_if(view.heardVoters.begin(), view.heardVoters.end(),
        [this](const NodeId &id) { return !isDisconnected(id); }));
    fillOutageFields(status);
    addLastFailures(status, m_sources.journal);
    const election::Timing &timing = m_sources.self.config.timing;
    status.leaseMs = timing.lease / std::chrono::milliseconds(1);
    status.fenceMs = timing.fence / std::chrono::milliseconds(1);
    status.failoverWithinMs = timing.failoverWithin / std::chrono::milliseconds(1);
    status.lastResort
        = m_sources.self.config.lastResort == config::LastResort::Reset ? u"reset"_s : u"alarm"_s;
    status.watchdog = m_sources.self.config.watchdog;
    status.instances = m_sources.self.instances.toStdMap();
    status.waitingFor = nodeIdsToStrings(view.waitingFor);
    if (view.isRecovering) {
        for (const mesh::MachineAddress &machine : m_sources.mesh.roster().machines) {
            if (!machine.id)
                status.waitingFor.append(machine.uri.toString());
        }
    }
    if (view.leaseUntil)
        status.leaseMsLeft
            = std::max<qint64>(0, (*view.leaseUntil - now) / std::chrono::milliseconds(1));

    status.alarms = localAlarms(view);
    for (const auto &[id, peerState] : m_sources.peers.all()) {
        if (!m_sources.peers.isUp(id))
            continue;
        for (const control::AlarmRow &alarm : peerState.detail.alarms) {
            const bool isKnown = std::any_of(
                status.alarms.begin(), status.alarms.end(), [&](const control::AlarmRow &existing) {
                    return existing.code == alarm.code && existing.node == alarm.node;
                });
            if (isKnown)
                continue;
            status.alarms.push_back(alarm);
            // Prefix the alarm with the name of the peer that raised it, because "our" and "this
            // machine" in the alarm text refer to that peer.
            if (alarm.node != text(id))
                status.alarms.back().text = u"%1 says: %2"_s.arg(text(id), alarm.text);
        }
    }
    addVersionAlarms(status);
    addSlotNotReadyAlarms(
        status, [this](const QString &id) { return usableFailoverSlots(m_sources, id); });
    status.redundancyGap = m_sources.checks.redundancyGap();
    status.redundancyGapMachine = m_sources.checks.redundancyGapMachine();
    if (view.set)
        fillFailureTolerance(status, view);
    if (status.master && status.active)
        status.masterChangeCause = m_explanations.causeOfChange(*status.master);
    status.why = m_explanations.why(view, status);
    status.instance = m_sources.alarms.instance();
    selectInstanceInCommands(status);
    return status;
}

QString ClusterView::line(const control::ClusterStatus &now)
{
    QString line = now.master ? u"master %1%2, term %3"_s
                                    .arg(*now.master,
                                        now.active                      ? QString()
                                            : control::isSuspended(now) ? u" (suspended)"_s
                                                                        : u" (not active yet)"_s)
                                    .arg(now.term)
        : now.hearsay ? now.why
                      : u"no master: %1"_s.arg(now.why);
    line += u"; %1 of %2 voters reachable, can lose %3"_s.arg(now.quorum.reachable)
                .arg(now.quorum.voters)
                .arg(now.canLose);
    if (!now.alarms.empty())
        line += u"; %1 alarms"_s.arg(now.alarms.size());
    const control::Diagnosis diagnosis = control::diagnose(now);
    if (const control::Problem *worst = diagnosis.worst())
        line.prepend(u"%1: %2; "_s.arg(diagnosis.word, printable(worst->cause)));
    return line;
}

std::vector<control::LinkRow> ClusterView::links() const
{
    std::vector<control::LinkRow> rows = ownDetail().links;
    for (const auto &[id, peerState] : m_sources.peers.all()) {
        if (m_sources.fleet) {
            rows.push_back(m_sources.fleet->link());
            rows.back().from = text(id);
            rows.back().state = m_sources.peers.isUp(id) ? u"up"_s : u"down"_s;
        } else if (m_sources.peers.isUp(id)) {
            rows.insert(rows.end(), peerState.detail.links.begin(), peerState.detail.links.end());
        }
    }
    return rows;
}

} // namespace clustd::node
