#include "node/node.h"

#include "config/config_keys.h"
#include "config/instance.h"
#include "control/cluster_facts.h"
#include "drivers/vip/drain/drain_key.h"
#include "node/components.h"
#include "node/health/check_tolerance.h"
#include "node/health/held_back_drivers.h"
#include "node/health/image_mismatch.h"
#include "node/node_text.h"
#include "node/state/cluster_plan.h"
#include "storage/state_file.h"
#include "util/log_categories.h"

#include <QCoreApplication>

#include <algorithm>
#include <utility>

namespace clustd::node {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;
using election::HandOverReason;
using election::Phase;

namespace {

constexpr auto kShutdownTimeout = 10min;

/// R15: whether the cluster would serve and commit without this machine.
bool isDispensable(const Components &p)
{
    const election::ClusterFacts facts = control::factsOf(p.clusterView.status());
    return survivalWithout(facts, {p.self.nodeId()}, election::kDiskFailure).obstacle().empty();
}

/// For a machine without a state file. A recovery from lost quorum deletes only that file.
bool hasLostOnlyItsVote(storage::StateStore &store)
{
    const QByteArray commitment = store.loadFile(QLatin1StringView(storage::kCommitmentName));
    return !commitment.isEmpty() && !storage::parseCommitment(commitment).hasLeft;
}

/// R17. The message is empty until the machine has had the chance to hear of an existing cluster.
control::AlarmMessage describeRefusedFirstStart(const Components &p)
{
    if (!p.policy.policy().refusesFirstStart()
        || p.self.clock.now() < p.self.startedAt + p.self.config.timing.failoverWithin)
        return {};
    const election::View view = p.election.view();
    if (view.isRecovering || view.heardVoters.empty())
        return {};
    QStringList facts;
    QStringList choices;
    for (const config::DriverRisk &found : p.self.unstatedRisks) {
        facts += found.driverName + u' ' + found.risk.what;
        choices += found.risk.choice;
    }
    choices.removeDuplicates();
    return {u"the new cluster does not start: "_s + facts.join(u"; "_s),
        u"on every machine, %1. Then restart clustd there"_s.arg(choices.join(u"; "_s))};
}

} // namespace

Node::Node(Setup setup, const Clock &clock, QObject *parent)
    : QObject(parent)
    , m_setup(std::move(setup))
    , m_clock(clock)
    , m_tick(this)
{
}

Node::~Node() = default;

serving::ControlBackend &Node::requests() const
{
    return m_parts->requests;
}

Result<void> Node::start()
{
    const auto stored = m_setup.store->load();
    if (!stored)
        return fail(stored.error());
    if (m_setup.resumed) {
        const std::string why
            = election::goOnRefusal(*m_setup.resumed, *stored, m_setup.config.timing);
        if (!why.empty())
            return fail(
                ErrorCode::System, {}, u"cannot resume from the previous daemon: "_s + text(why));
    }
    m_parts = std::make_unique<Components>(m_setup, *stored, m_clock,
        [this](const config::Config &fresh, QStringList &lines) { return takeFile(fresh, lines); });
    Components &p = *m_parts;
    if (const auto instance = config::Instance::ofFile(p.self.config.file);
        instance && !instance->isUsual())
        p.alarms.setInstance(instance->name());
    connectPeople();
    if (!m_setup.configTrouble.isEmpty())
        p.alarms.set(true, u"config-invalid"_s, p.self.id(), m_setup.configTrouble);
    if (p.self.advise && !p.self.config.drivers.empty())
        p.alarms.set(true, u"advise"_s, p.self.id(),
            {u"clustd runs with --advise: as master it would start no drivers, and the "
             u"service would run nowhere"_s,
                u"restart it without --advise, or run 'clustd maintenance on'"_s});
    if (auto listening = p.mesh.listen(); !listening)
        return listening;
    connectMesh();
    connectElection();
    if (p.fleet) {
        if (Result<void> ready = p.fleet->connectTo(p.self.config.cluster.etcd, p.mesh.port(),
                [&p] { return p.clusterView.ownDetail(); });
            !ready)
            return ready;
    }
    connectServices();

    if (!m_setup.resumed)
        p.failures.recall(p.events.journal());
    else if (m_setup.resumed->master)
        p.history.recall(p.events.journal());
    QCborMap detail{{u"version"_s, p.self.version},
        {u"incarnation"_s, qint64(p.self.incarnation.value())},
        {u"pid"_s, QCoreApplication::applicationPid()}};
    if (m_setup.resumed)
        detail[u"reason"_s] = m_setup.lastEnd;
    p.events.record(m_setup.resumed ? EventKind::DaemonReplaced : EventKind::Started, detail);
    p.topology.sendCommitRule(p.election.situation());
    p.services->tell(drivers::Pause{p.pause.isOn()});
    // This must precede the clean-up, whose end starts the drivers with `run_on: others`.
    m_awaitsElection = !m_setup.resumed;
    m_electionAwaitedSince = p.self.startedAt;
    p.services->tell(drivers::AwaitElection{m_awaitsElection});
    if (m_setup.resumed)
        p.services->tell(drivers::ReadConnections{true});
    if (!m_setup.resumed)
        p.portPreflight.expedite();
    updatePreflight();
    p.preflightRound.awaitFirstResults();
    if (m_setup.resumed && m_setup.resumed->master)
        p.preflightRound.cancel();
    p.policy.tell(p.suitability.now());
    if (!*stored && hasLostOnlyItsVote(*p.store))
        p.policy.tell(mastership::EarlierClusterKnown{});
    p.checks.update();
    updateMissedDeadlineAlarm();
    p.policy.tell(mastership::TimePassed{});
    for (const Incarnation &dead : m_setup.deadIncarnations)
        p.election.feed(election::FormerIncarnationDead{dead});
    p.election.feed(election::Timeout{});
    p.failedStarts.forgetChangedDrivers();
    p.mesh.start();
    if (p.fleet)
        p.fleet->begin();
    p.http.serve();
    connect(&m_tick, &QTimer::timeout, this, &Node::tick);
    p.reporter.noteStatusChange();
    // A coarse timer saves wake-ups, but makes all daemons of a host probe its disk at once.
    m_tick.setTimerType(p.reporter.isLargeCluster() ? Qt::PreciseTimer : Qt::VeryCoarseTimer);
    m_tick.start(1s);
    return {};
}

/// The caller passes the result to the policy.
void Node::updatePreflight()
{
    Components &p = *m_parts;
    if (p.preflightRound.repeatAfterMaintenance())
        p.portPreflight.expedite();
    if (p.portPreflight.update(
            p.fleet ? p.fleet->advertisedAddress() : p.self.config.server.remoteAddress))
        p.reporter.noteFact();
    p.suitability.setPortFault(p.portPreflight.fault());
    p.preflightRound.setPortsPending(p.portPreflight.isPending());
}

void Node::tick()
{
    Components &p = *m_parts;
    p.role.look();
    p.pause.look();
    rollOut(p.rollout.look());
    updatePreflight();
    if (p.fleet)
        p.suitability.setEtcdFault(p.fleet->doubt());
    const control::AlarmMessage outdated = p.portPreflight.warning();
    p.alarms.set(!outdated.isEmpty(), u"certificate-outdated"_s, p.self.id(), outdated);
    p.policy.tell(p.suitability.now());
    const control::AlarmMessage refusal = describeRefusedFirstStart(p);
    p.alarms.set(!refusal.isEmpty(), u"first-start-refused"_s, p.self.id(), refusal);
    p.topology.tell();
    p.connections.updateReceivers();
    updateCheckTolerance(p.self, p.peers, p.election, *p.services);
    releaseDriversStartedElsewhere(p.peers, *p.services);
    updateAwaitedElection(p.election.situation());
    p.checks.update();
    p.disk.look();
    if (p.disk.hasProblem())
        p.policy.tell(mastership::OtherVotersJudged{isDispensable(p)});
    p.persistentSettings.storeAddressesOf(p.self.config.cluster.machines);
    p.probe.updateTargets();
    if (p.lookout.updateClientOutage(
            p.alarms, p.probe.addressReport().proven, p.services->drivers()))
        p.reporter.noteFact();
    const QString nearMiss = p.nearMiss.alarmText(m_clock.now());
    p.alarms.set(!nearMiss.isEmpty(), u"near-miss"_s, p.self.id(), nearMiss);
    updateMissedDeadlineAlarm();
    updateFileAlarms();
    p.peers.look();
    const std::optional<NodeId> masterId = p.election.situation().master;
    const HeardPeer *master = masterId ? p.peers.find(*masterId) : nullptr;
    const control::AlarmMessage images
        = master ? describeImageMismatch(p.services->drivers(), master->detail.images) : QString();
    p.alarms.set(!images.isEmpty(), u"image-mismatch"_s, p.self.id(), images);
    updateSlowLinks();
    p.failures.tell(p.peers, p.election.situation().master, p.suitability.priority(), p.alarms);
    p.http.look();
    if (p.fleet)
        p.fleet->look();
    p.file.look();
    p.joining.tell(p.election.view(), p.alarms);
    p.membership.updateAlarms();
    p.turns.poll();
    p.membershipChangeApprovals.updateReservations();
    p.reporter.refresh();
}

/// Only the master raises the alarms, so that one change causes one notification.
void Node::updateFileAlarms()
{
    Components &p = *m_parts;
    const QString code = u"files-differ"_s;
    std::map<QString, control::AlarmMessage> texts
        = p.fileComparison.update(p.peers.fileDigests(), m_clock.now());
    if (p.election.situation().role != election::Role::Master)
        texts.clear();
    p.alarms.clearWhere(
        code, [&texts](const QString &machine) { return !texts.contains(machine); });
    for (const auto &[machine, what] : texts)
        p.alarms.set(true, code, machine, what);
}

void Node::updateMissedDeadlineAlarm()
{
    m_parts->alarms.set(
        !m_setup.missedDeadline.isEmpty() && m_clock.now() < m_setup.missedDeadlineAt + 1h,
        u"fence-late"_s, m_parts->self.id(),
        {m_setup.missedDeadline + u", so two machines may have been active"_s,
            u"check the service's data, then restart clustd on this machine to clear the "
            u"alarm"_s});
}

/// After its own tenure, a machine waits too, so that `run_on: others` learns the successor. A
/// machine with replicated data does not, because its database would stay shut down meanwhile.
void Node::updateAwaitedElection(const election::Situation &situation)
{
    const Components &p = *m_parts;
    const bool hasData = p.self.dataDriver() != nullptr;
    const bool isMaster = situation.phase != Phase::None && !hasData;
    if (isMaster)
        m_electionAwaitedSince = m_clock.now();
    // Without a master in time, this machine is one of the others too.
    const bool isOver = situation.phase == Phase::Active
        || (situation.master && situation.master != p.self.nodeId())
        || m_clock.now() >= m_electionAwaitedSince + 2 * p.self.config.timing.failoverWithin;
    const bool awaits = isMaster || (m_awaitsElection && !isOver);
    if (std::exchange(m_awaitsElection, awaits) != awaits)
        p.services->tell(drivers::AwaitElection{awaits});
}

void Node::onStep()
{
    Components &p = *m_parts;
    const election::Situation situation = p.election.situation();
    const Phase before = std::exchange(m_phase, situation.phase);
    if (situation.phase == Phase::Fencing
        && (before == Phase::Active || before == Phase::Suspended))
        p.failures.noteLoss();
    if (situation.master)
        p.mesh.setMaster(*situation.master);
    p.change.note(situation);
    updateCleanStop(situation.cleanStop);
    const bool isOtherMaster = p.history.note(situation);
    p.topology.sendCommitRule(situation);
    if (p.suitability.setSynchronous(situation.commitRule != nullptr))
        p.policy.tell(p.suitability.now());
    if (std::exchange(m_areCommitsProtected, situation.areCommitsProtected)
        != situation.areCommitsProtected)
        p.reporter.noteFact();
    if (situation.mayRestart) // Not within the election's step, which the reload would lengthen.
        QMetaObject::invokeMethod(
            this, [this] { rollOut(m_parts->rollout.look()); }, Qt::QueuedConnection);
    if (p.topology.note(situation) || isOtherMaster)
        p.topology.tell();
    if (isOtherMaster)
        p.connections.updateReceivers();
    if (isOtherMaster && p.rollout.isDataDue())
        p.policy.tell(mastership::TimePassed{});
    p.role.note(situation);
    updateAwaitedElection(situation);
    if (isOtherMaster || situation.phase != before)
        p.probe.updateMaster();
    const bool isNews = p.lookout.look();
    if (isNews && situation.phase != before) {
        p.reporter.noteFact();
    } else if (isNews) {
        p.reporter.noteObservation();
        p.reporter.relayHearsay();
    } else if (isOtherMaster || situation.phase != before) {
        p.reporter.noteStatusChange();
    }
    p.http.publish();
    continueLeaving();
    Q_EMIT worked();
}

/// Stores the record of a clean stop, and tells the peers which machines this one waits for (D13).
void Node::updateCleanStop(const std::optional<election::CleanStop> &record)
{
    Components &p = *m_parts;
    if (record != p.persistentSettings.current().cleanStop)
        p.persistentSettings.modifyAndSave(
            [&record](storage::Settings &settings) { settings.cleanStop = record; });
    const std::vector<NodeId> awaited
        = record ? p.election.view().awaitedAfterCleanStop : std::vector<NodeId>();
    if (std::exchange(m_awaitedAfterCleanStop, awaited) == awaited)
        return;
    p.reporter.noteFact();
}

void Node::updateSlowLinks()
{
    if (m_parts->lookout.updateSlowLinks(m_parts->alarms))
        m_parts->reporter.noteObservation();
}

// ---- orders from outside

void Node::reload(bool dryRun, Reloaded then)
{
    m_parts->file.reload(dryRun, std::move(then));
}

/// Only what is live is taken over; the rest stays as it was started.
bool Node::takeFile(const config::Config &fresh, QStringList &lines)
{
    Components &p = *m_parts;
    config::Config &c = p.self.config;
    bool needsRestart = false;
    const config::Config before = c;
    config::takeKeys(config::KeyRow::Live, c, fresh);
    if (!p.fleet || !p.fleet->renew(fresh.cluster.etcd))
        c.cluster.etcd = before.cluster.etcd;
    c.statedLastResort = fresh.statedLastResort;
    c.drivers = fresh.drivers;
    p.self.unstatedRisks = config::unstatedRisks(c);
    c.drivers = before.drivers;
    if (before.cluster.role == election::MachineRole::Witness && !p.self.isWitness())
        needsRestart
            = c.cluster.role != election::MachineRole::Voter || !takeDrivers(before.drivers);
    p.rollout.want(fresh.drivers);
    if (const auto due = p.rollout.look(); !due) {
        if (const QString why = p.rollout.waitMessage().text(); !why.isEmpty())
            lines << u"drivers: "_s + why;
    } else if (const Result<void> taken = takeDrivers(*due); !taken) {
        needsRestart = true;
        lines << u"drivers: %1 (the new ones take effect when the daemon is restarted)"_s.arg(
            taken.error().what);
    }
    p.suitability.setDataDue(p.rollout.isDataDue());
    p.suitability.setRestartDue(p.rollout.isRestartDue());
    p.reporter.noteFact();
    p.notifications.reconfigure(c);
    p.mesh.reconfigure(meshConfig(p.self));
    p.election.feed(wantedMachines(p.self, p.mesh.roster()));
    p.policy.tell(p.suitability.now());
    onReport(m_examined); // Of a witness nobody expects a service.
    if (c.http != before.http)
        p.http.serve();
    p.peers.compareAccess();
    p.checks.update();
    return needsRestart;
}

Result<void> Node::takeDrivers(const std::vector<drivers::DriverConfig> &fresh)
{
    Components &p = *m_parts;
    if (p.rollout.hasNewData())
        p.topology.forget();
    Result<void> taken = p.services->reconfigure(fresh);
    if (taken) {
        p.self.config.drivers = fresh;
        p.failedStarts.forgetChangedDrivers();
    }
    return taken;
}

void Node::rollOut(const std::optional<std::vector<drivers::DriverConfig>> &due)
{
    Components &p = *m_parts;
    if (const Result<void> taken = due ? takeDrivers(*due) : Result<void>(); !taken)
        p.alarms.set(true, u"restart-required"_s, p.self.id(),
            taken.error().what + u": restart clustd on this machine to apply the new drivers"_s);
    const bool isRestartNews = p.suitability.setRestartDue(p.rollout.isRestartDue());
    if (p.suitability.setDataDue(p.rollout.isDataDue()) || isRestartNews || due)
        p.policy.tell(p.suitability.now());
    // A dry run fails if the database server would not start again.
    if (p.rollout.beginRestartCheck())
        p.file.reload(true, [this](const Result<QStringList> &result) {
            const bool hasFileChanged
                = !m_parts->file.changedKeys().filter(u"drivers."_s).isEmpty();
            rollOut(m_parts->rollout.finishRestartCheck(result.has_value(), hasFileChanged));
        });
}

void Node::takeRenewedFiles(const config::Config &fresh)
{
    Components &p = *m_parts;
    config::Config &c = p.self.config;
    if (std::exchange(c.http.token, fresh.http.token) != fresh.http.token)
        p.http.serve();
    if (p.fleet && p.fleet->renew(fresh.cluster.etcd))
        c.cluster.etcd = fresh.cluster.etcd;
}

void Node::setInstances(const QMap<QString, QString> &addresses, bool comesLast)
{
    Components &p = *m_parts;
    p.self.instances = addresses;
    if (!p.suitability.setLast(comesLast))
        return;
    qCInfo(lcElection).noquote() << (comesLast
            ? u"this machine is master of %1 -> it ranks last in this cluster "
              u"(cluster.avoid)"_s.arg(p.self.config.cluster.avoid.join(u" or "_s))
            : u"cluster.avoid: this machine no longer ranks last in elections"_s);
    p.policy.tell(p.suitability.now());
}

void Node::setRevision(const QString &fingerprint, Instant changedAt, bool isApplied)
{
    m_parts->self.revision = Revision{fingerprint, 0, isApplied};
    m_parts->self.revisedAt = changedAt;
    m_parts->reporter.noteFact();
}

void Node::setAdmissions(const QStringList &lines, bool hasKey)
{
    Components &p = *m_parts;
    if (p.joining.setAdmissions(lines, hasKey))
        p.reporter.noteFact();
    p.joining.tell(p.election.view(), p.alarms);
}

// ---- the end

void Node::leave(const QString &why)
{
    m_mayExit = true;
    withdraw(why);
    continueLeaving();
}

/// With a drain, the hand-over begins now, so that it overlaps the wait for the host's requests.
void Node::announceShutdown()
{
    Components &p = *m_parts;
    if (std::exchange(p.self.isHostShuttingDown, true))
        return;
    p.http.publish();
    if (drivers::longestDrain(p.self.config.drivers) > Duration::zero())
        withdraw(u"the host is shutting down"_s);
    // The daemon that replaces this one is in service again.
    QTimer::singleShot(kShutdownTimeout, this,
        [this] { Q_EMIT failed(u"the announced shutdown of the host has not happened"_s); });
}

/// A master that still forwards the connections of its predecessor first lets them end.
void Node::withdraw(const QString &why)
{
    DrainRelay &drains = m_parts->drains;
    drains.beginShutdown();
    const bool isMaster = m_parts->election.situation().phase != Phase::None;
    if (isMaster && drains.holdsMoves()) {
        qCInfo(lcCluster).noquote() << why << "-> waiting for the end of the drain";
        drains.awaitEnd(drivers::kDrainDurationMax, [this, why] { handOverAndLeave(why); });
    } else {
        handOverAndLeave(why);
    }
}

void Node::handOverAndLeave(const QString &why)
{
    if (std::exchange(m_isLeaving, true))
        return;
    Components &p = *m_parts;
    p.reporter.noteLeaving();
    if (p.fleet)
        p.fleet->leave();
    p.events.record(EventKind::Stopping, {{u"reason"_s, why}});
    qCInfo(lcCluster).noquote() << why << "-> handing over and leaving";
    if (p.membership.releasesServices())
        p.services->tell(drivers::LetGo{});
    // A primary that restarted as a replica just before the exit would lose its unlogged tables.
    m_awaitsElection = false;
    p.services->tell(drivers::AwaitElection{true});
    p.change.noteOrder({}, why);
    p.policy.tell(mastership::Leaving{});
    p.policy.askHandOver(
        {0, HandOverReason::Shutdown, {}}, [this](const election::Answer &) { continueLeaving(); });
}

void Node::onGuardLost()
{
    qCCritical(lcCluster, "the guard is gone -> stopping everything by force, then exiting");
    m_isLeaving = true;
    m_mayExit = true;
    m_parts->reporter.noteLeaving();
    m_parts->events.record(EventKind::Stopping, {{u"reason"_s, kGuardLostReason}});
    m_parts->policy.tell(mastership::GuardLost{});
    m_parts->drains.abort(u"the old master has lost its guard"_s);
    continueLeaving();
}

/// Leaves as soon as nothing is active here any more.
void Node::continueLeaving()
{
    Components &p = *m_parts;
    if (!m_isLeaving || !m_mayExit || m_hasLeft || p.services->isActive() || p.drains.isActive())
        return;
    const election::Situation situation = p.election.situation();
    if (situation.phase != Phase::None)
        return;
    // What was decided is said only when it is on disk; the last word (Released) spares the others
    // the time of their promises, so more than that it need not wait.
    const Instant now = m_clock.now();
    m_inactiveSince = std::min(m_inactiveSince, now);
    if (situation.isWriting && now < m_inactiveSince + p.self.config.timing.promise)
        return;
    m_hasLeft = true;
    const auto close = [&p] {
        p.control.sendLastEvents();
        p.mesh.shutdown(u"going-away"_s);
    };
    // After the step under way, whose last messages (Released) must be on the links first.
    if (p.fleet)
        p.fleet->end(close);
    else
        QMetaObject::invokeMethod(this, close, Qt::QueuedConnection);
}

} // namespace clustd::node
