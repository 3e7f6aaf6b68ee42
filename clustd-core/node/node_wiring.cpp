// What each part of a node reports, and to whom it goes.

#include "control/row_codec.h"
#include "drivers/contract/crash_recovery_alarm.h"
#include "drivers/contract/driver.h"
#include "drivers/contract/driver_type.h"
#include "node/components.h"
#include "node/node.h"
#include "node/node_text.h"
#include "node/state/cluster_plan.h"
#include "util/log_categories.h"

#include <algorithm>

namespace clustd::node {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;
using election::Phase;
using mastership::ElectionLoop;
using mastership::PolicyLoop;
using mastership::Services;

namespace {

/// Whether a client can use a new master as soon as that announces its virtual IPs. It cannot if a
/// provider moves them, or if a part of the service starts after them.
bool isServedOnceAnnounced(const std::vector<drivers::DriverConfig> &configs)
{
    bool isAfterAddress = false;
    for (const drivers::DriverConfig &driver : configs) {
        const bool isAddress = !driver.type->virtualIps(driver.own).isEmpty();
        const bool isPartOfService
            = !isAddress && driver.needsLease() && driver.onFailure != drivers::OnFailure::Ignore;
        if (driver.type->directsClients(driver.own) || (isAfterAddress && isPartOfService))
            return false;
        isAfterAddress = isAfterAddress || isAddress;
    }
    return true;
}

mastership::CrashRecoveryReported crashRecoveryIn(
    const std::vector<control::DriverRow> &rows, const drivers::DriverConfig *database)
{
    using mastership::CrashRecovery;
    for (const control::DriverRow &row : rows) {
        if (database == nullptr || !row.alarms.contains(drivers::kCrashRecoveryAlarm.toString()))
            continue;
        const bool hasExited = row.state == toText(drivers::Phase::Failed);
        return {hasExited ? CrashRecovery::AwaitingRestart : CrashRecovery::Progressing,
            database->timeouts.start};
    }
    return {};
}

} // namespace

// ---- the others

void Node::connectMesh()
{
    Components &p = *m_parts;
    const auto judgeRoundTrips = [this, &p] {
        if (!p.reporter.isLargeCluster()) // Otherwise the tick does it, for all links at once.
            updateSlowLinks();
    };
    connect(&p.mesh, &mesh::Mesh::peerUp, this,
        [judgeRoundTrips, &p](const election::NodeIncarnation &peer, const wire::Ready &ready) {
            judgeRoundTrips();
            p.reporter.noteLinkUp(peer.machine);
            if (p.peers.counts(peer))
                p.events.record(EventKind::LinkUp,
                    {{u"peer"_s, text(peer.machine)}, {u"uri"_s, ready.uri.value_or(QString())}});
            p.election.feed(election::PeerUp{peer});
        });
    connect(&p.mesh, &mesh::Mesh::distanceMeasured, this, judgeRoundTrips);
    connect(&p.mesh, &mesh::Mesh::peerRecovered, this,
        [&p](const election::NodeIncarnation &peer) { p.election.feed(election::PeerUp{peer}); });
    connect(&p.mesh, &mesh::Mesh::peerDown, this,
        [&p](const election::NodeIncarnation &peer, const QString &reason) {
            if (p.peers.counts(peer))
                p.events.record(
                    EventKind::LinkDown, {{u"peer"_s, text(peer.machine)}, {u"reason"_s, reason}});
            p.checks.update();
            p.reporter.noteObservation();
            p.pause.answer();
        });
    connect(&p.mesh, &mesh::Mesh::peerContent, this, &Node::onContent);
    connect(&p.mesh, &mesh::Mesh::refused, this,
        [&p](const QString &address, const QString &node, const QString &reason, int count) {
            p.http.countRefused(reason, count);
            // Nobody has refused anything where a machine is off, or a client has vanished.
            if (reason != u"timeout" && reason != u"lost")
                p.refusals.note(address, node, reason, count);
        });
    connect(&p.refusals, &link::RefusalReports::report, this,
        [&p](const QString &address, const QString &node, const QString &reason, int count) {
            p.events.record(EventKind::LinkRefused,
                {{u"address"_s, address}, {u"peer"_s, node}, {u"reason"_s, reason},
                    {u"count"_s, count}});
        });
    connect(&p.mesh, &mesh::Mesh::alarm, &p.alarms,
        [&p](bool isRaised, const QString &code, const QString &machine, const QString &what) {
            p.alarms.set(isRaised, code, machine, what);
        });
    connect(&p.mesh, &mesh::Mesh::rosterChanged, this,
        [&p] { p.election.feed(wantedMachines(p.self, p.mesh.roster())); });
    connect(&p.mesh, &mesh::Mesh::finished, this, [this] {
        m_hasLeft = true;
        Q_EMIT left();
    });
    p.mesh.setInvitations([&p](const std::string &name) { return p.joining.isInvited(name); });
    p.mesh.setMembership([&p](const NodeId &machine) { return p.peers.counts({machine, {}}); });
    connect(&p.peers, &Peers::detailHeard, this, [this, &p](const NodeId &machine) {
        p.events.journal().setClockOffset(text(machine),
            p.peers.find(machine)->clock.offsetMs(
                QDateTime::currentMSecsSinceEpoch(), p.self.clock.now()));
        if (!p.fleet) // A fleet says too much for that; the tick does it.
            rollOut(p.rollout.look());
        if (!p.peers.find(machine)->detail.checks.empty() || !p.checks.redundancyGap().isEmpty())
            p.checks.update();
        // It may have changed since the link began.
        if (const QString &role = p.peers.find(machine)->detail.role; !role.isEmpty())
            p.mesh.noteRole(machine, role);
    });
    connect(&p.peers, &Peers::changed, &p.reporter, &Reporter::noteStatusChange);
}

void Node::onContent(const election::NodeIncarnation &peer, const wire::Content &content)
{
    Components &p = *m_parts;
    const auto feed = [&](const election::Message &message) {
        p.election.feed(election::Received{peer, p.self.incarnation, message});
    };
    std::visit(
        [&](const auto &message) {
            using T = std::decay_t<decltype(message)>;
            if constexpr (std::is_same_v<T, election::Heartbeat>)
                p.peers.noteHeartbeat(peer.machine);
            if constexpr (std::is_same_v<T,
                              election::Heartbeat> || std::is_same_v<T, election::HeartbeatAck>)
                p.lookout.noteBeat(peer.machine, message.term, message.seq);
            if constexpr (std::is_same_v<T, election::Released>) {
                if (message.end && p.peers.counts(peer))
                    p.change.noteEnd(peer.machine, *message.end);
            }
            if constexpr (std::is_constructible_v<election::Message, T>) {
                feed(message);
            } else if constexpr (std::is_same_v<T, wire::NodeStatusMessage>) {
                feed(message.status);
                p.peers.take(peer, message);
                if (message.detail)
                    p.joining.hear(*message.detail);
            }
            // Requests, responses and events of machines go to the control server, which listens to
            // the mesh itself.
        },
        content);
}

void Node::send(const election::Envelope &envelope)
{
    Components &p = *m_parts;
    std::visit(
        [&](const auto &message) {
            using T = std::decay_t<decltype(message)>;
            if constexpr (std::is_same_v<T, election::NodeStatus>) {
                p.sender.send(envelope.to, message);
            } else if constexpr (std::is_same_v<T, election::Released>) {
                election::Released released = message;
                p.change.note(p.election.situation());
                if (released.incarnation == p.self.incarnation)
                    released.end = p.change.lastEnd();
                p.mesh.send(envelope.to, released);
            } else {
                p.mesh.send(envelope.to, message);
            }
        },
        envelope.message);
}

// ---- the election

void Node::connectElection()
{
    Components &p = *m_parts;
    if (m_setup.remember)
        connect(&p.election, &ElectionLoop::remember, this, m_setup.remember);
    connect(&p.election, &ElectionLoop::persist, p.store.get(), &storage::StateStore::write);
    connect(&p.election, &ElectionLoop::persist, this,
        [&p](const election::DurableWrite &write) { p.identity.update(write.state); });
    connect(
        &p.election, &ElectionLoop::stateForeign, p.store.get(), &storage::StateStore::setAside);
    connect(p.store.get(), &storage::StateStore::written, this,
        [&p](quint64 write, std::chrono::nanoseconds took) {
            p.lookout.noteWrite(took);
            p.election.feed(election::Persisted{write});
        });
    connect(p.store.get(), &storage::StateStore::failed, this, &Node::failed);
    connect(&p.election, &ElectionLoop::stalled, this, &Node::onStall);
    connect(&p.election, &ElectionLoop::deadlineMoved, this,
        [&p](const election::DeadlineMoved &deadline) {
            // A majority has answered heartbeats that were sent a lease before the deadline (M1).
            if (p.policy.policy().isUnconfirmed())
                p.policy.tell(
                    mastership::LeaseRenewed{deadline.deadline - p.self.config.timing.lease});
            p.services->moveDeadline(deadline);
            if (p.lookout.isOfQuorum())
                p.nearMiss.recordRenewal(deadline.token, deadline.deadline,
                    p.policy.policy().isSuspendable(), p.self.clock.now());
        });
    connect(&p.election, &ElectionLoop::send, this, &Node::send);
    connect(&p.election, &ElectionLoop::service, this, &Node::order);
    connect(&p.election, &ElectionLoop::noticed, this, &Node::onNotice);
    if (p.fleet)
        connect(p.fleet.get(), &EtcdFleet::cleanUpDue, this,
            [&p] { p.policy.tell(mastership::QuorumRegained{}); });
    connect(&p.election, &ElectionLoop::dataWanted, this,
        [this, &p] { p.services->tell(drivers::ReadData{m_clock.now()}); });
    connect(&p.election, &ElectionLoop::stepped, this, &Node::onStep);
}

void Node::order(const election::ServiceCommand &command)
{
    Components &p = *m_parts;
    if (command.kind == election::ServiceCommand::Kind::Start)
        m_previousMaster = p.history.lastKnown();
    p.change.noteStop(command);
    // Only a shutdown can end a tenure during a pause, or without a successor.
    if (command.kind == election::ServiceCommand::Kind::Stop && !command.mayStayHere
        && !(m_isLeaving && (p.pause.isOn() || p.election.succession().empty())))
        p.services->tell(drivers::AnnounceMove{command.token, p.drains.drainMaxFor(command),
            isServedOnceAnnounced(p.self.config.drivers)
                && std::ranges::any_of(p.election.succession(),
                    [&p](const election::Successor &one) { return one.id != p.self.nodeId(); })});
    p.services->carryOut(command, {p.self.id(), m_previousMaster});
    if (command.kind == election::ServiceCommand::Kind::Start) {
        p.connections.beginTenure(command.token);
        p.preflightRound.cancel();
    }
}

void Node::onNotice(const election::Notice &notice)
{
    Components &p = *m_parts;
    const QString what = text(notice.text);
    switch (severityOf(notice.kind)) {
    case Severity::Warning:
        qCWarning(lcElection).noquote() << what;
        break;
    case Severity::Info:
        qCInfo(lcElection).noquote() << what;
        break;
    case Severity::Debug:
        qCDebug(lcElection).noquote() << what;
        break;
    }
    if (notice.alarm) {
        // The election keeps its own list, see View::alarms; here they are only told.
        p.reporter.noteObservation();
    }
    if (notice.kind == EventKind::QuorumRegained && !p.fleet)
        p.policy.tell(mastership::QuorumRegained{});

    QCborMap detail = notice.kind == EventKind::Active ? p.change.detail() : QCborMap();
    detail[u"text"_s] = what;
    if (notice.kind == EventKind::ServiceSuspended)
        m_suspendedAt = m_clock.now();
    if (notice.kind == EventKind::ServiceResumed)
        detail[u"ms"_s] = qint64((m_clock.now() - m_suspendedAt) / 1ms);
    if (notice.alarm)
        detail[u"code"_s] = QString::fromLatin1(toText(*notice.alarm));
    if (!notice.node.value().empty())
        detail[u"node"_s] = text(notice.node);
    const bool isLoss = notice.kind == EventKind::MasterLost
        || notice.kind == EventKind::MasterReleased || notice.kind == EventKind::MasterDied;
    if (isLoss) {
        // A machine that dies closes no connection, so its last heartbeat is the last that it did.
        const HeardPeer *lost = p.peers.find(notice.node);
        const Instant now = m_clock.now();
        // Without heartbeats, as on etcd, it has been silent for a promise.
        const Instant since = lost != nullptr && lost->heartbeatAt != Instant{} ? lost->heartbeatAt
            : notice.kind == EventKind::MasterLost ? now - p.self.config.timing.promise
                                                   : now;
        if (notice.kind == EventKind::MasterLost && since != now)
            detail[u"silent_ms"_s] = qint64((now - since) / 1ms);
        p.change.noteLoss(notice.node, notice.kind, since);
    }
    p.events.record(notice.kind, detail, notice.term);
}

/// This process or this machine stood still (stopped, paused, suspended, starved of processor
/// time). The election has acted on the clock already (T2): a lease that ran out meanwhile is lost.
void Node::onStall(Duration gap)
{
    Components &p = *m_parts;
    const Instant now = m_clock.now();
    if (now - m_stallSaidAt < 1s)
        return; // a machine that is short of time need not write about it all the time
    m_stallSaidAt = now;
    const election::Situation situation = p.election.situation();
    const QString decision = situation.phase == Phase::Fencing
        ? u"the lease has expired; stopping the service by force"_s
        : situation.phase == Phase::Suspended
        ? u"the service is suspended until a majority answers"_s
        : situation.role == election::Role::Master
        ? u"the lease is still valid, but a majority must confirm it before anything new starts"_s
        : u"waiting to hear from the other machines"_s;
    const auto ms = [](Duration span) { return qint64(span / 1ms); };
    const QString text = u"stalled for %1 ms, the heartbeat interval is %2 ms -> %3"_s.arg(ms(gap))
                             .arg(ms(p.self.config.timing.heartbeat))
                             .arg(decision);
    qCWarning(lcCluster).noquote() << text;
    p.events.record(EventKind::Stalled, {{u"ms"_s, ms(gap)}, {u"text"_s, text}});
}

// ---- service, policy of the role, disk

void Node::connectServices()
{
    Components &p = *m_parts;
    connect(p.services.get(), &Services::said, this, &Node::onNews);
    connect(&p.policy, &PolicyLoop::alarmChanged, this,
        [&p](const QString &code, bool isRaised, const control::AlarmMessage &what) {
            p.alarms.set(isRaised, code, p.self.id(), what);
        });
    connect(&p.drains, &DrainRelay::changed, this, [this, &p] {
        p.probe.setDraining(p.drains.isActive());
        continueLeaving();
    });
    connect(&p.policy, &PolicyLoop::selfChanged, &p.reporter, &Reporter::noteFact);
    connect(&p.persistentSettings, &PersistentSettings::changed, this, &Node::updatePreflight,
        Qt::QueuedConnection);
    connect(&p.checks, &ClusterChecks::changed, &p.reporter, &Reporter::noteFact);
    // Queued, so that the election does not step before it has the report that caused the change.
    connect(&p.failedStarts, &FailedStarts::changed, &p.reporter, &Reporter::noteFact,
        Qt::QueuedConnection);
    connect(&p.policy, &PolicyLoop::dataDue, this, [this, &p] { rollOut(p.rollout.take()); });
    connect(&p.policy, &PolicyLoop::unhealthy, this, [&p] { p.failures.noteUnhealthy(); });
    connect(&p.policy, &PolicyLoop::movingRole, this,
        [&p](election::HandOverReason reason, const NodeId &to) {
            p.events.record(EventKind::SwitchoverRequested,
                {{u"by"_s, QString::fromLatin1(election::toText(reason))}, {u"to"_s, text(to)}});
        });
    connect(&p.disk, &DiskHealth::changed, this, [&p](const QString &trouble) {
        p.policy.tell(mastership::StorageChanged{trouble.toStdString()});
    });
}

void Node::onNews(const drivers::News &news)
{
    Components &p = *m_parts;
    if (!m_isLeaving) // The shutdown of a machine may kill a start.
        p.failedStarts.handleReport(news, p.election.situation());
    if (const auto *report = drivers::newsOf<mastership::ServiceReport>(news)) {
        onReport(*report);
    } else if (const auto *event = drivers::newsOf<drivers::DriverEvent>(news)) {
        if (event->name == files::kDigestsEvent) {
            p.self.fileDigests = control::fromCbor<files::MachineDigests>(event->detail).rows;
            p.reporter.noteFact();
        } else {
            p.events.record(event->name, event->detail);
        }
    } else if (const auto *alarm = drivers::newsOf<drivers::AlarmChanged>(news)) {
        // Without replicated data, it does not matter whether the runner knows the master's host.
        const bool isMoot = alarm->code == u"unlisted-master" && p.self.dataDriver() == nullptr;
        p.alarms.set(!alarm->what.isEmpty() && !isMoot, alarm->code, p.self.id(), alarm->what);
    } else if (const auto *result = drivers::newsOf<drivers::CheckRan>(news)) {
        p.checks.recordResult(*result);
    } else if (const auto *finished = drivers::newsOf<drivers::PreflightFinished>(news)) {
        p.preflightRound.handleReport(*finished);
        p.policy.tell(p.suitability.now());
    } else if (const auto *known = drivers::newsOf<drivers::Rows>(news)) {
        p.alarms.setOfDrivers(known->rows, p.self.id());
        p.policy.tell(crashRecoveryIn(known->rows, p.self.dataDriver()));
        p.policy.tell(p.suitability.now());
        p.reporter.noteFact();
    }
}

/// People hear of it, then the policy of the role, then the election.
void Node::onReport(const mastership::ServiceReport &report)
{
    using namespace mastership;
    Components &p = *m_parts;
    if (const auto *examined = std::get_if<MachineExamined>(&report)) {
        m_examined = *examined;
        p.policy.tell(p.self.isWitness() ? MachineExamined{} : m_examined);
        return;
    }
    if (std::holds_alternative<GuardLost>(report))
        return onGuardLost();
    if (const auto *data = std::get_if<DataReported>(&report)) {
        if (p.policy.policy().refusesFirstStart())
            p.policy.tell(report);
        return p.election.feed(data->read);
    }
    if (const auto *copies = std::get_if<CopiesReported>(&report)) {
        p.policy.tell(report);
        return p.election.feed(
            election::ReplicationSeen{copies->number, {copies->whole.begin(), copies->whole.end()},
                {{copies->ruleMembers.begin(), copies->ruleMembers.end()}, copies->ruleAcks}});
    }
    if (const auto *failure = std::get_if<DriverFailed>(&report)) {
        p.events.record(EventKind::ServiceUnhealthy,
            {{u"driver"_s, text(failure->driver)}, {u"why"_s, text(failure->why)}});
    } else if (const auto *recovered = std::get_if<DriverRecovered>(&report)) {
        p.events.record(EventKind::ServiceHealthy, {{u"driver"_s, text(recovered->driver)}});
    }
    p.lookout.noteReport(report);
    p.policy.tell(report);
    if (std::holds_alternative<drivers::SuspendableChanged>(report))
        p.reporter.noteFact();
    p.change.noteService(!p.policy.policy().service().vital().isEmpty());
    if (const auto *started = std::get_if<ServiceStarted>(&report))
        p.election.feed(election::ServiceStarted{started->token});
    else if (const auto *ended = std::get_if<ServiceEnded>(&report))
        p.election.feed(election::ServiceStopped{ended->token});
    else if (const auto *running = std::get_if<ServiceNotStopped>(&report))
        p.election.feed(election::StopFailed{running->token});
    if (p.lookout.look())
        p.reporter.noteFact();
}

// ---- people

void Node::connectPeople()
{
    Components &p = *m_parts;
    p.requests.onShutdown([this] { announceShutdown(); });
    connect(&p.persistentSettings, &PersistentSettings::changed, this,
        [&p, told = p.persistentSettings.current().updateStage]() mutable {
            p.http.publish();
            const election::UpdateStage stage = p.persistentSettings.current().updateStage;
            if (std::exchange(told, stage) != stage)
                p.reporter.noteFact();
        });
    connect(&p.alarms, &Alarms::raised, &p.reporter, &Reporter::noteAlarm);
    connect(&p.alarms, &Alarms::cleared, &p.reporter, &Reporter::noteAlarm);
    connect(&p.probe, &AddressProbe::resultChanged, &p.reporter, &Reporter::noteFact);
    connect(&p.events, &EventLog::recorded, this,
        [&p] { p.http.count(p.events.journal().entries().back()); });
    connect(&p.reporter, &Reporter::statusLineChanged, this, &Node::statusLineChanged);
    connect(&p.pause, &PauseOrders::changed, this, [&p](bool isOn) {
        p.reporter.noteFact();
        p.services->tell(drivers::Pause{isOn});
        p.policy.tell(p.suitability.now());
        p.election.feed(election::PauseChanged{isOn});
    });
    connect(&p.notifications, &notify::Notifications::notified, this,
        [&p](const QCborMap &detail) { p.events.record(EventKind::Notified, detail); });
    connect(&p.notifications, &notify::Notifications::failureChanged, this,
        [&p](const QString &why, const QString &output) {
            p.alarms.set(!why.isEmpty(), u"notify-failed"_s, p.self.id(), why, output);
        });
    connect(&p.notifications, &notify::Notifications::readinessChanged, &p.reporter,
        &Reporter::noteFact);
}

} // namespace clustd::node
