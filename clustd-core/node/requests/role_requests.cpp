#include "node/requests/role_requests.h"

#include "control/event_names.h"
#include "control/move_consent.h"
#include "control/request_limits.h"
#include "drivers/contract/driver_type.h"
#include "mastership/services.h"
#include "node/node_text.h"
#include "util/find_by.h"
#include "util/log_categories.h"

#include <QCborArray>

#include <algorithm>
#include <utility>

namespace clustd::node {

using namespace Qt::Literals::StringLiterals;
using election::HandOverReason;
using election::Phase;

namespace {

/// How long the database may take to say what a failback would lose.
constexpr Duration kFailbackScanTimeout = std::chrono::minutes(1);

/// Returns the move with which a master enters a maintenance.
serving::SwitchoverRequest moveInto(const serving::MaintenanceRequest &request)
{
    serving::SwitchoverRequest move;
    move.to = request.to;
    // A departure has spent a part of its time in guardDeparture().
    move.waitMs = control::kMoveCheckWait.count() / (request.isDeparture ? 2 : 1);
    move.acceptedLosses = request.acceptedLosses;
    move.isCancelled = request.isCancelled;
    return move;
}

std::optional<NodeId> requestedSuccessor(const serving::SwitchoverRequest &request)
{
    return request.to.isEmpty() ? std::nullopt : std::optional(NodeId{request.to.toStdString()});
}

/// Half of the client's time is left for the switchover itself.
Duration preflightPatience(const serving::SwitchoverRequest &request)
{
    return std::min<Duration>(std::chrono::milliseconds(request.dryRun ? 0 : request.waitMs) / 2,
        election::kPreflightResultTimeout);
}

/// Adds the longest TTL of the DNS names that follow the master to a successful reply.
serving::Reply withDnsTtl(serving::Reply reply, const config::Config &config)
{
    std::chrono::seconds ttl{};
    for (const drivers::DriverConfig &driver : config.drivers)
        ttl = std::max(ttl, driver.type->clientCacheTime(driver.own));
    return [reply = std::move(reply), ttl](auto result) {
        if (result && ttl.count() > 0)
            result->insert(u"dns_ttl_s"_s, qint64(ttl.count()));
        reply(result);
    };
}

} // namespace

RoleRequests::RoleRequests(const Collaborators &parts)
    : m_collaborators(parts)
    , m_moveGuard(parts.self.nodeId(), parts.services, parts.self.clock, guardSources())
    , m_wasInMaintenance(parts.settings.isInMaintenance())
{
    connect(&parts.peers, &Peers::changed, this, [this](const NodeId &machine) {
        const HeardPeer *known = m_collaborators.peers.find(machine);
        if (known != nullptr && known->status.state == "active")
            m_pendingSwitchover.noteActive(text(machine), known->status.term);
    });
    connect(&parts.events.journal(), &storage::Journal::grown, this,
        &RoleRequests::recordAnySuccessorFailure);
    connect(&parts.election, &mastership::ElectionLoop::moveCancelled, this,
        &RoleRequests::handleCancelledMove);
    parts.policy.setFailbackCondition([this](const NodeId &) {
        const std::vector<control::DriverRow> rows = m_collaborators.services.drivers();
        const control::DriverRow *busy = findBy(rows, &control::DriverRow::isMountBusy, true);
        if (busy != nullptr) // R6
            qCInfo(lcElection).noquote() << busy->detail + u" -> postpone the failback"_s;
        return busy == nullptr;
    });
    parts.policy.setLossCheck(
        [this](const mastership::HandOverWanted &wanted) { return lossCheckOf(wanted); });
    parts.policy.setMoveCondition([this] { return !m_collaborators.drains.holdsMoves(); });
}

/// Returns true if the request must wait for a drain. It is then retried, or refused after
/// @p patience, so that no move begins after its client has given up.
bool RoleRequests::waitsForDrain(
    Duration patience, const serving::Reply &reply, const std::function<void()> &retry) const
{
    DrainRelay &drains = m_collaborators.drains;
    if (!drains.holdsMoves())
        return false;
    drains.awaitEnd(patience, [&drains, reply, retry] {
        if (!drains.holdsMoves())
            return retry();
        refuse(reply, u"busy"_s,
            u"the previous master is still draining its connections; try again when that has "
            u"ended"_s);
    });
    return true;
}

// ---- what a move would lose (M10)

election::MoveCircumstances RoleRequests::circumstancesOfMove(const std::optional<NodeId> &to) const
{
    const drivers::DriverConfig *driver = m_collaborators.self.dataDriver();
    if (driver == nullptr || m_collaborators.self.advise)
        return {.accepted = election::LossKinds::all()};
    const std::vector<control::DriverRow> rows = m_collaborators.services.drivers();
    const control::DriverRow *row = findBy(rows, &control::DriverRow::name, driver->name);
    const bool isDown = row != nullptr && (!row->isUp() || !row->healthy);
    election::MoveCircumstances circumstances{
        .accepted = driver->type->data(driver->own)->acceptedLosses,
        .hasDatabaseFailed = isDown && m_collaborators.policy.policy().service().isStranded(),
        .isPaused = m_collaborators.election.view().isPaused};
    if (const HeardPeer *peer = to ? m_collaborators.peers.find(*to) : nullptr) {
        for (const QString &slot : peer->detail.failoverSlots.value_or(QStringList()))
            circumstances.successorSlots.push_back(slot.toStdString());
    }
    return circumstances;
}

mastership::PolicyLoop::LossCheck RoleRequests::lossCheckOf(
    const serving::SwitchoverRequest &request)
{
    MoveGuard::Move move = MoveGuard::moveOf(request);
    move.timeout = std::chrono::milliseconds(request.waitMs); // This is the last step that waits.
    return std::bind_front(&MoveGuard::check, &m_moveGuard, move);
}

mastership::PolicyLoop::LossCheck RoleRequests::lossCheckOf(
    const mastership::HandOverWanted &wanted)
{
    return [this, wanted](const MoveGuard::Then &then) {
        m_moveGuard.check(
            {wanted.reason, {}, wanted.to, kFailbackScanTimeout}, [then](const QString &refusal) {
                if (!refusal.isEmpty())
                    qCWarning(lcElection).noquote()
                        << u"the failback is postponed, because "_s + refusal;
                then(refusal);
            });
    };
}

void RoleRequests::guardDeparture(const serving::LeaveRequest &request, const serving::Reply &reply,
    const MoveGuard::Proceed &proceed)
{
    serving::SwitchoverRequest move = moveInto({});
    move.dryRun = request.isDryRun;
    move.acceptedLosses.failoverSlots = request.isDryRun; // The real request waits for them.
    if (request.isForced)
        move.acceptedLosses = election::LossKinds::all();
    if (m_collaborators.election.situation().role == election::Role::Master)
        m_moveGuard.await(move, reply, proceed);
    else
        proceed(move);
}

void RoleRequests::guardReload(const config::Config &config, const MoveGuard::Then &then)
{
    const drivers::DriverConfig *driver = findReplicatedDataDriver(config.drivers);
    if (m_collaborators.election.situation().role != election::Role::Master
        || config.cluster.role == m_collaborators.self.config.cluster.role
        || config.cluster.role == election::MachineRole::Voter)
        return then({});
    m_moveGuard.check({HandOverReason::SetChange,
                          driver != nullptr ? driver->type->data(driver->own)->acceptedLosses
                                            : election::LossKinds()},
        then);
}

MoveGuard::Sources RoleRequests::guardSources() const
{
    const auto candidates = [this] {
        std::vector<NodeId> machines;
        for (const election::Successor &successor : m_collaborators.election.succession()) {
            if (successor.isSuitable() && !successor.isDoubted)
                machines.push_back(successor.id);
        }
        return machines;
    };
    const auto askElection = [this](const serving::SwitchoverRequest &request,
                                 const mastership::HandOvers::Then &then) {
        election::HandOverAsked trial{0, HandOverReason::Switchover, requestedSuccessor(request)};
        trial.isTrial = true;
        trial.ignoresPreflight = request.ignoresPreflight;
        const auto explain = [this, to = trial.to, then](election::Answer answer) {
            if (!answer.accepted)
                answer.why = m_collaborators.explanations.noHandOver(answer, to).toStdString();
            then(answer);
        };
        m_collaborators.policy.askHandOverOnceChecked(trial, explain, successorTimeout(request),
            preflightPatience(request), request.isCancelled);
    };
    return {std::bind_front(&RoleRequests::circumstancesOfMove, this), candidates, askElection};
}

// ---- switchover

/// A patient client lets the master wait out the quiet start (V3) of a restarted successor.
Duration RoleRequests::successorTimeout(const serving::SwitchoverRequest &request) const
{
    return std::clamp<Duration>(std::chrono::milliseconds(request.dryRun ? 0 : request.waitMs) / 2,
        election::kSuccessorTimeout,
        2 * election::kSuccessorTimeout + m_collaborators.self.config.timing.promise);
}

void RoleRequests::handleSwitchover(const serving::SwitchoverRequest &request, serving::Reply reply)
{
    const election::View view = m_collaborators.election.view();
    if (view.role == election::Role::Master) {
        const Instant askedAt = m_collaborators.self.clock.now();
        const auto retry = [this, request, reply, askedAt] {
            serving::SwitchoverRequest later = request;
            if (later.waitMs > 0)
                later.waitMs = std::max<std::int64_t>(1,
                    later.waitMs
                        - (m_collaborators.self.clock.now() - askedAt)
                            / std::chrono::milliseconds(1));
            handleSwitchover(later, reply);
        };
        if (!request.dryRun
            && waitsForDrain(std::chrono::milliseconds(request.waitMs) * 3 / 4, reply, retry))
            return;
        reply = withDnsTtl(std::move(reply), m_collaborators.self.config);
        if (refuseIfSwitchoverImpossible(request, reply))
            return;
        return m_moveGuard.await(
            request, reply, [this, reply](const serving::SwitchoverRequest &ready) {
                startSwitchoverAsMaster(ready, reply, m_collaborators.election.situation().token);
            });
    }
    const std::optional<NodeId> master = m_collaborators.peers.displayedMaster(view);
    if (!master && request.acceptsLoss)
        return campaignAcceptingDataLoss(request, std::move(reply));
    if (!master)
        return refuse(reply, u"no-master"_s, u"there is no master to hand over"_s);
    wire::ResponseError error{u"not-master"_s, u"the master is %1"_s.arg(text(*master)), {}};
    error.detail[u"master"_s] = text(*master);
    reply(std::unexpected(error));
}

bool RoleRequests::refuseIfSwitchoverImpossible(
    const serving::SwitchoverRequest &request, const serving::Reply &reply) const
{
    const std::optional<NodeId> to = requestedSuccessor(request);
    if (m_pendingSwitchover.isUnderWay())
        refuse(reply, u"busy"_s, u"a switchover is already in progress"_s);
    else if (to && *to != m_collaborators.self.nodeId()
        && m_collaborators.peers.find(*to) == nullptr)
        refuse(
            reply, u"not-found"_s, u"there is no machine '%1' in this cluster"_s.arg(request.to));
    else
        return refuseIfNoSuccessorReachable(to, reply);
    return true;
}

void RoleRequests::startSwitchoverAsMaster(
    const serving::SwitchoverRequest &request, serving::Reply reply, Term token)
{
    if (refuseIfSwitchoverImpossible(request, reply))
        return;
    const QString self = m_collaborators.self.id();
    const std::optional<NodeId> to = requestedSuccessor(request);
    election::HandOverAsked handOver{0, HandOverReason::Switchover, to};
    handOver.isTrial = request.dryRun;
    handOver.acceptsLoss = request.acceptsLoss;
    handOver.ignoresPreflight = request.ignoresPreflight;
    if (request.dryRun) {
        m_collaborators.policy.askHandOver(
            handOver, [this, self, to, reply](const election::Answer &answer) {
                if (answer.accepted)
                    reply(QCborMap{{u"from"_s, self}, {u"to"_s, text(*answer.successor)},
                        {u"dry_run"_s, true}});
                else
                    refuse(
                        reply, u"refused"_s, m_collaborators.explanations.noHandOver(answer, to));
            });
        return;
    }
    // `waitMs` is how long the client waits for the switchover to complete. If it is 0, the client
    // asks only that the switchover begins, and no timeout applies.
    const Instant giveUpAt = request.waitMs > 0
        ? m_collaborators.self.clock.now() + std::chrono::milliseconds(request.waitMs)
        : Instant::max();
    m_pendingSwitchover.begin({std::move(reply), self, request.to, giveUpAt, token,
        m_collaborators.events.journal().lastSeq()});
    m_collaborators.policy.askHandOverOnceChecked(
        handOver,
        [this, to, request](const election::Answer &answer) {
            if (!answer.accepted)
                return m_pendingSwitchover.fail(
                    u"refused"_s, m_collaborators.explanations.noHandOver(answer, to));
            // Record the switchover request only once it has been accepted, but before the events
            // that the switchover causes.
            m_collaborators.masterChangeTracker.noteOrder(request.asker, request.reason);
            recordSwitchoverRequest(request);
            if (request.waitMs <= 0)
                m_pendingSwitchover.finishUnseen();
        },
        successorTimeout(request), preflightPatience(request), request.isCancelled,
        lossCheckOf(request));
}

void RoleRequests::recordSwitchoverRequest(const serving::SwitchoverRequest &request)
{
    QCborMap detail{{u"by"_s, request.asker}, {u"to"_s, request.to}, {u"reason"_s, request.reason}};
    if (request.acceptsLoss)
        detail[u"accept_loss"_s] = true;
    if (request.ignoresPreflight)
        detail[u"ignore_preflight"_s] = true;
    m_collaborators.events.record(EventKind::SwitchoverRequested, detail);
}

/// The successor stayed behind after the service had stopped, so this machine must serve again
/// (M8). That cancels the command that asked for the move.
void RoleRequests::handleCancelledMove(const QString &why)
{
    qCWarning(lcElection).noquote()
        << why << "-> the switchover is cancelled, and the service stays here";
    m_pendingSwitchover.noteCancelled(why);
    if (m_collaborators.settings.isInMaintenance())
        setMaintenance({false, {}, std::nullopt, u"switchover cancelled: "_s + why, {}, false},
            [](const auto &) {});
}

/// Refuses the switchover and returns true if the target machine or a majority of the voters is
/// unreachable. The election's own check is not enough, because it treats a machine as reachable
/// for a short time after its connection has closed. A switchover in that time could stop the
/// service although no other machine can start it.
bool RoleRequests::refuseIfNoSuccessorReachable(
    const std::optional<NodeId> &to, const serving::Reply &reply) const
{
    const auto isReachable = [this](const NodeId &machine) {
        return machine == m_collaborators.self.nodeId() || m_collaborators.peers.isUp(machine);
    };
    const election::View view = m_collaborators.election.view();
    const auto reachableVoters
        = std::count_if(view.heardVoters.begin(), view.heardVoters.end(), isReachable);
    if (to && !isReachable(*to)) {
        refuse(reply, u"refused"_s, u"%1 is not reachable"_s.arg(text(*to)));
        return true;
    }
    if (view.set && std::cmp_less(reachableVoters, view.set->majority())) {
        refuse(reply, u"no-quorum"_s,
            u"this machine reaches %1 of %2 voters, too few to elect another master"_s
                .arg(reachableVoters)
                .arg(view.set->size()));
        return true;
    }
    return false;
}

/// Handles a switchover with `--accept-loss`. An operator needs it when the machine with the newest
/// data is lost and the others are too far behind to be elected (rule D6).
void RoleRequests::campaignAcceptingDataLoss(
    const serving::SwitchoverRequest &request, serving::Reply reply)
{
    if (request.to != m_collaborators.self.id()) {
        // Redirect the request to the target machine. To do so, return a `not-master` error that
        // names the target as master. The control server forwards the request to that machine.
        wire::ResponseError error{u"not-master"_s, u"there is no master"_s, {}};
        error.detail[u"master"_s] = request.to;
        reply(std::unexpected(error));
        return;
    }
    if (request.dryRun) {
        reply(QCborMap{{u"from"_s, QString()}, {u"to"_s, request.to}, {u"dry_run"_s, true}});
        return;
    }
    if (m_pendingSwitchover.isUnderWay())
        return refuse(reply, u"busy"_s, u"a switchover is already in progress"_s);
    // `--accept-loss` lets this machine campaign with stale data for a limited time, which must be
    // long enough to collect the votes. This is that time, in multiples of `failover_within`.
    constexpr int kFailoverPeriods = 10;
    const Instant now = m_collaborators.self.clock.now();
    const Instant until
        = now + kFailoverPeriods * m_collaborators.self.config.timing.failoverWithin;
    recordSwitchoverRequest(request);
    m_pendingSwitchover.begin(
        {std::move(reply), {}, request.to, now + std::chrono::milliseconds(request.waitMs), {},
            m_collaborators.events.journal().lastSeq()});
    m_collaborators.election.feed(election::LossAccepted{until});
    if (request.waitMs <= 0)
        m_pendingSwitchover.finishUnseen();
}

void RoleRequests::note(const election::Situation &situation)
{
    m_pendingSwitchover.recordStopping(
        situation.phase == Phase::Stopping, m_collaborators.self.clock.now());
    if (std::exchange(m_lastPhase, situation.phase) != situation.phase
        && situation.phase == Phase::Active)
        m_pendingSwitchover.noteActiveHere(situation.token, m_collaborators.self.clock.now());
}

/// Checks whether the service has failed on the new master during a switchover. The check reads the
/// journal, because that is where this machine first learns of such a failure.
void RoleRequests::recordAnySuccessorFailure()
{
    if (!m_pendingSwitchover.isUnderWay())
        return;
    const auto &entries = m_collaborators.events.journal().entries();
    for (auto it = entries.rbegin(); it != entries.rend() && it->seq > m_pendingSwitchover.begun();
         ++it) {
        if (it->node != m_collaborators.self.id()
            && control::kindOf(*it) == EventKind::ServiceUnhealthy) {
            m_pendingSwitchover.noteFailure(it->node,
                it->detail[u"driver"_s].toString() + u": "_s + it->detail[u"why"_s].toString());
            return;
        }
    }
}

// ---- maintenance

serving::MaintenanceRequest RoleRequests::cancellable(serving::MaintenanceRequest request) const
{
    request.isCancelled = [this, byClient = request.isCancelled, count = m_maintenanceOffCount,
                              wasPaused = m_collaborators.election.view().isPaused] {
        return byClient() || m_maintenanceOffCount != count
            || (!wasPaused && m_collaborators.election.view().isPaused);
    };
    return request;
}

void RoleRequests::handleMaintenance(
    const serving::MaintenanceRequest &request, const serving::Reply &reply)
{
    if (!request.on)
        ++m_maintenanceOffCount;
    else if (request.isCancelled())
        return refuse(reply, u"refused"_s, u"the maintenance was cancelled before it began"_s);
    const election::Situation situation = m_collaborators.election.situation();
    const bool isSteppingDown
        = situation.phase == Phase::Stopping || situation.phase == Phase::Fencing;
    if (!request.on || situation.role != election::Role::Master || isSteppingDown)
        return setMaintenance(request, reply);
    if (waitsForDrain(control::kStepDownWaitMax * 2 / 3, reply,
            [this, request, reply] { handleMaintenance(request, reply); })
        || refuseIfNoSuccessorReachable(std::nullopt, reply))
        return;
    if (request.isDeparture)
        return handOverForMaintenance(request, moveInto(request), reply);
    m_moveGuard.await(
        moveInto(request), reply, [this, request, reply](const serving::SwitchoverRequest &ready) {
            handOverForMaintenance(request, ready, reply);
        });
}

/// Hands over first, so that the status never shows a master that is in maintenance.
void RoleRequests::handOverForMaintenance(const serving::MaintenanceRequest &request,
    const serving::SwitchoverRequest &move, const serving::Reply &reply)
{
    const std::optional<NodeId> to = requestedSuccessor(move);
    m_collaborators.policy.askHandOverOnceChecked(
        {0, HandOverReason::Maintenance, to},
        [this, request, to, reply](const election::Answer &answer) {
            if (!answer.accepted)
                return refuse(
                    reply, u"refused"_s, m_collaborators.explanations.noHandOver(answer, to));
            m_collaborators.masterChangeTracker.noteOrder(request.asker, request.reason);
            setMaintenance(request, reply);
        },
        election::kSuccessorTimeout, election::kPreflightResultTimeout, request.isCancelled,
        lossCheckOf(move));
}

void RoleRequests::setMaintenance(
    const serving::MaintenanceRequest &request, const serving::Reply &reply)
{
    const QDateTime until = request.on ? endOf(request.forMs) : QDateTime();
    m_collaborators.settings.modifyAndSave([&](storage::Settings &settings) {
        const bool isDeparture
            = request.on && (request.isDeparture || settings.maintenance.isDeparture);
        settings.maintenance = {request.on, until, request.reason, request.asker, isDeparture,
            isDeparture ? election::MaintenanceKind::Leaving : request.kind};
    });
    m_wasInMaintenance = request.on;
    if (!request.on)
        m_collaborators.failureTracker.clearFailures();
    QCborMap detail{{u"by"_s, request.asker}, {u"reason"_s, request.reason}};
    if (until.isValid())
        detail[u"until"_s] = until.toString(Qt::ISODateWithMs);
    m_collaborators.events.record(
        request.on ? EventKind::MaintenanceOn : EventKind::MaintenanceOff, detail);
    reply(QCborMap{{u"id"_s, m_collaborators.self.id()}, {u"on"_s, request.on}});
}

void RoleRequests::look()
{
    const bool isInMaintenance = m_collaborators.settings.isInMaintenance();
    if (std::exchange(m_wasInMaintenance, isInMaintenance) != isInMaintenance) {
        if (!isInMaintenance)
            m_collaborators.failureTracker.clearFailures();
        m_collaborators.events.record(
            isInMaintenance ? EventKind::MaintenanceOn : EventKind::MaintenanceOff,
            {{u"reason"_s, u"time is over"_s}});
    }
    m_moveGuard.poll();
    m_pendingSwitchover.giveUpIfDue(m_collaborators.self.clock.now());
}

// ---- `clustd adopt`: the operator declares that machines are permanently lost

void RoleRequests::handleDeclareMachinesLost(
    const QStringList &ids, const serving::Asker &asker, const serving::Reply &reply)
{
    const QString self = m_collaborators.self.id();
    const election::View view = m_collaborators.election.view();
    if (view.needsConfirmation && ids.isEmpty()) {
        m_collaborators.events.record(EventKind::Alarm,
            {{u"code"_s, u"adopted"_s}, {u"by"_s, asker},
                {u"text"_s, u"an operator confirmed the new etcd, prefix or cluster name"_s}});
        m_collaborators.election.feed(election::Adopted{});
        return reply(QCborMap{{u"gone"_s, QCborArray()}});
    }
    if (!view.isRecovering)
        return refuse(reply, u"refused"_s,
            u"this machine has its state file and is not waiting for any machine; there is nothing "
            u"to adopt"_s);
    std::vector<NodeId> lostMachines = view.waitingFor;
    if (!ids.isEmpty()) {
        lostMachines.clear();
        for (const QString &id : ids)
            lostMachines.push_back(NodeId{id.toStdString()});
    }
    QStringList awaited;
    for (const NodeId &id : view.waitingFor)
        awaited += text(id);
    for (const NodeId &id : lostMachines) {
        if (!awaited.contains(text(id)))
            return refuse(reply, u"not-found"_s,
                u"%1 is not waiting for '%2', but for: %3"_s.arg(
                    self, text(id), awaited.join(u", "_s)));
    }
    if (lostMachines.empty())
        return refuse(reply, u"refused"_s,
            u"%1 is not waiting for any machine it has seen before"_s.arg(self));
    QCborArray adopted;
    for (const NodeId &id : lostMachines)
        adopted.append(text(id));
    m_collaborators.events.record(EventKind::Alarm,
        {{u"code"_s, u"adopted"_s}, {u"by"_s, asker}, {u"gone"_s, adopted},
            {u"text"_s, u"an operator declared these machines permanently lost"_s}});
    if (adopted != QCborArray{self})
        m_collaborators.policy.tell(mastership::EarlierClusterKnown{});
    m_collaborators.election.feed(election::Adopted{lostMachines});
    reply(QCborMap{{u"gone"_s, adopted}});
}

} // namespace clustd::node
