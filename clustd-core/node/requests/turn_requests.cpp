#include "node/requests/turn_requests.h"

#include "control/cluster_facts.h"
#include "control/host_readiness.h"
#include "control/maintenance_reasons.h"
#include "control/request_limits.h"
#include "control/successors.h"
#include "node/node_text.h"
#include "util/log_categories.h"

#include <QTimer>

namespace clustd::node {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;
using election::MaintenanceKind;
using election::TurnClaim;
using election::UpdateStage;

namespace {

constexpr auto kSurveyInterval = 50ms;
/// How long a claim waits for its rivals. The master's approval needs the rest of the client's
/// time.
constexpr Duration kRivalryTimeout = control::kStepDownWaitMax / 3;
/// A client that was stopped, as by Ctrl-Z, does not keep the other hosts waiting for longer.
constexpr Duration kClaimLifetime = 15min;
/// After this time, the status shows that a machine is leaving, or that its replica has stopped.
constexpr Duration kAbsenceNoticeTime = 5s;
constexpr Duration kEtcdRetryInterval = 10s;
/// The end of a maintenance must also work without etcd.
constexpr Duration kEtcdRemovalTimeout = 2s;

QString describeUnstoredTurn(const QString &cause)
{
    return u"the turn would not survive a restart (%1); repair the disk, or check with "
           u"'clustd host may-stop' and use a plain maintenance"_s.arg(cause);
}

} // namespace

TurnRequests::TurnRequests(const Collaborators &parts)
    : m_parts(parts)
{
    connect(&parts.settings, &PersistentSettings::changed, this, &TurnRequests::updateEtcd);
}

bool TurnRequests::holdsTurn() const
{
    return m_parts.settings.isInMaintenance()
        && election::isTurn(m_parts.settings.current().maintenance.kind);
}

bool TurnRequests::isCurrent(const SharedAttempt &attempt) const
{
    return attempt && attempt == m_attempt && !attempt->request.isCancelled()
        && m_parts.sources.self.clock.now() < attempt->askedAt + kClaimLifetime;
}

bool TurnRequests::isGranted() const
{
    return m_claim.state() == TurnClaim::State::Granted && isCurrent(m_attempt);
}

EtcdTurns *TurnRequests::etcd()
{
    if (!m_etcd && m_parts.sources.fleet)
        m_etcd.emplace(m_parts.sources.self, m_parts.sources.fleet->servers());
    return m_etcd ? &*m_etcd : nullptr;
}

void TurnRequests::showClaim(control::ClusterStatus &status) const
{
    control::NodeRow &self = *std::ranges::find(status.nodes, status.self, &control::NodeRow::id);
    if (m_absenceCount > 0 || m_parts.sources.self.isHostShuttingDown
        || m_parts.sources.self.clock.now() < m_absentUntil) {
        self.claimedKind = MaintenanceKind::Leaving;
        return;
    }
    if (m_claim.state() == TurnClaim::State::None || !isCurrent(m_attempt))
        return;
    self.claimedKind = m_attempt->request.kind;
    self.isClaimPending = m_claim.state() == TurnClaim::State::Pending;
}

void TurnRequests::survey(const Surveyed &done)
{
    if (EtcdTurns *turns = etcd())
        surveyEtcd(m_parts.view, *turns, done);
    else
        surveyMachines(m_parts.view, m_parts.control, done);
}

void TurnRequests::handleSurvey(const serving::Reply &reply)
{
    survey([reply](const Result<HostSurvey> &survey) {
        if (!survey)
            return refuse(reply, u"failed"_s, survey.error().what);
        reply(control::toCbor(survey->status));
    });
}

// ---- the claim

void TurnRequests::handleClaim(const serving::TurnRequest &request, const serving::Reply &reply)
{
    // That command may still undo the maintenance that it has begun.
    if (isCurrent(m_attempt))
        return refuse(reply, u"busy"_s, u"another command on this host is taking the turn"_s);
    if (holdsTurn())
        return reply(QCborMap());
    m_claim.release();
    m_attempt = std::make_shared<const Attempt>(request, reply, m_parts.sources.self.clock.now());
    beginSurvey(m_attempt);
}

void TurnRequests::beginSurvey(const SharedAttempt &attempt)
{
    if (!isCurrent(attempt))
        return finish(attempt, {});
    m_claim.beginSurvey();
    survey([this, attempt](const Result<HostSurvey> &survey) {
        if (survey && isCurrent(attempt))
            judge(attempt, *survey);
        else
            finish(attempt, survey ? QString() : survey.error().what);
    });
}

void TurnRequests::judge(const SharedAttempt &attempt, const HostSurvey &survey)
{
    QStringList obstacles = control::obstaclesToStop(survey.status, attempt->request.waivers);
    if (election::isOfUpdate(attempt->request.kind))
        obstacles += control::unfinishedUpdatesOfOthers(survey.status);
    if (!obstacles.isEmpty())
        return finish(attempt, obstacles.join(u"; "_s));
    const control::NodeRow &self = *survey.status.find(survey.status.self);
    if (control::factsOf(self, survey.status).has(election::Impairment::StateDisk))
        return finish(attempt, describeUnstoredTurn(u"the alarm state-disk is raised"_s));
    std::vector<NodeId> rivals;
    bool isExclusive = election::isOfUpdate(attempt->request.kind);
    for (const control::NodeRow &node : survey.status.nodes) {
        if (!node.isClaimPending)
            continue;
        rivals.emplace_back(node.id.toStdString());
        isExclusive = isExclusive || election::isOfUpdate(node.claimedKind);
    }
    const TurnClaim::Decision decision = m_claim.judge(
        control::factsOf(survey.status), m_parts.sources.self.nodeId(), rivals, isExclusive);
    if (decision.verdict == TurnClaim::Verdict::Possible)
        obtainApproval(attempt, survey);
    else if (decision.verdict == TurnClaim::Verdict::Undecided)
        retry(attempt, text(decision.why));
    else
        finish(attempt, text(decision.why));
}

void TurnRequests::obtainApproval(const SharedAttempt &attempt, const HostSurvey &survey)
{
    if (EtcdTurns *turns = etcd()) {
        m_recordedUntil = Instant::min();
        return turns->record(
            survey.etcd, {attempt->request.kind}, [this, attempt](const Result<bool> &hasWon) {
                m_recordedUntil = Instant::min();
                m_mayWriteArrive = m_mayWriteArrive || !hasWon;
                if (hasWon.value_or(false))
                    m_recorded = {attempt->request.kind};
                if (hasWon && !*hasWon)
                    retry(attempt, u"other hosts keep changing their turns"_s);
                else
                    finish(attempt, hasWon ? QString() : hasWon.error().what);
            });
    }
    // A naive pair has no approvals, but its master has answered the survey.
    if (!m_parts.sources.lookout.isOfQuorum())
        return finish(attempt, {});
    m_parts.approvals.requestApprovalWithRetries(
        {serving::ApprovalRequest::Command::Maintenance, m_parts.sources.self.id(), true},
        [this, attempt](const auto &answer) {
            finish(attempt,
                answer ? QString() : u"the master has not agreed: "_s + answer.error().message);
        });
}

void TurnRequests::retry(const SharedAttempt &attempt, const QString &why)
{
    if (m_parts.sources.self.clock.now() > attempt->askedAt + kRivalryTimeout)
        return finish(attempt, why);
    QTimer::singleShot(kSurveyInterval, this, [this, attempt] { beginSurvey(attempt); });
}

void TurnRequests::finish(const SharedAttempt &attempt, const QString &refusal)
{
    if (refusal.isEmpty() && isCurrent(attempt)) {
        m_claim.grant();
        return attempt->reply(QCborMap());
    }
    if (attempt == m_attempt)
        release();
    refuse(attempt->reply, u"refused"_s,
        refusal.isEmpty() ? u"the request for a turn was cancelled"_s : refusal);
}

void TurnRequests::release()
{
    m_claim.release();
    m_attempt.reset();
    updateEtcd();
}

void TurnRequests::poll()
{
    if (m_attempt && !isCurrent(m_attempt))
        release();
    updateEtcd();
}

/// Such commands do not exclude each other here, because the master approves each of them (J4,
/// D17).
void TurnRequests::guardAbsence(const serving::Reply &reply, const Proceed &proceed)
{
    if (!m_parts.sources.lookout.isOfQuorum())
        return proceed({}, reply);
    ++m_absenceCount;
    const serving::Reply finish = [this, reply](const auto &answer) {
        --m_absenceCount;
        if (answer)
            m_absentUntil = m_parts.sources.self.clock.now() + kAbsenceNoticeTime;
        reply(answer);
    };
    surveyMachines(m_parts.view, m_parts.control, [finish, proceed](Result<HostSurvey> survey) {
        control::ClusterStatus &status = survey->status;
        bool isAnyPresent = false;
        for (control::NodeRow &node : status.nodes) {
            node.isClaimPending = false;
            isAnyPresent = isAnyPresent
                || (node.id != status.self && node.isReachable() && control::holdsTurn(node));
        }
        const bool matters = isAnyPresent && status.set.voters.contains(status.self);
        proceed(matters ? control::whyIndispensable(status, false) : QString(), finish);
    });
}

// ---- the turn

void TurnRequests::handleMaintenance(
    serving::MaintenanceRequest request, const serving::Reply &reply)
{
    if (!request.on) {
        release();
        if (hasFailed(m_parts.settings.current().updateStage))
            setUpdateStage(UpdateStage::None, [](const auto &) {});
    }
    // A new reason or end does not give the turn away, because the host may still go down.
    const bool isTimedReport = request.kind == MaintenanceKind::Reporting && request.forMs;
    if (holdsTurn() && (request.kind == MaintenanceKind::Plain || isTimedReport))
        request.kind = control::turnKindOfReason(request.reason);
    if (!request.on || !election::isTurn(request.kind)) {
        // The client may stop this daemon next, so etcd should learn of the turn's end first.
        const Instant deadline = m_parts.sources.self.clock.now() + kEtcdRemovalTimeout;
        return m_parts.membership.handleMaintenanceRequest(
            request, [this, reply, deadline](const auto &answer) {
                awaitRemovalFromEtcd(deadline, [reply, answer] { reply(answer); });
            });
    }
    request.reason = control::markAsWholeHost(request.reason);
    if (!holdsTurn() && !isGranted())
        return refuse(reply, u"refused"_s,
            u"this machine has no turn; run the command on its host, with --all"_s);
    request.isCancelled = [this, byClient = request.isCancelled] {
        return byClient() || (!holdsTurn() && !isGranted());
    };
    m_parts.membership.handleMaintenanceRequest(request, [this, reply](const auto &answer) {
        if (!answer)
            return reply(answer);
        m_parts.settings.awaitSave([reply, answer](const QString &failure) {
            if (failure.isEmpty())
                return reply(answer);
            refuse(reply, u"failed"_s, describeUnstoredTurn(failure));
        });
    });
}

void TurnRequests::setUpdateStage(UpdateStage stage, const serving::Reply &reply)
{
    m_parts.settings.modifyAndSave([stage](auto &settings) { settings.updateStage = stage; });
    m_parts.settings.awaitSave([reply](const QString &failure) {
        if (failure.isEmpty())
            return reply(QCborMap());
        refuse(reply, u"failed"_s, u"the stage of the update was not stored: "_s + failure);
    });
}

bool TurnRequests::freeTurn(const QString &machine, const serving::Reply &reply)
{
    const NodeId id{machine.toStdString()};
    const control::ClusterStatus status = m_parts.view.status();
    if (const control::NodeRow *node = status.find(machine); node != nullptr && node->isReachable())
        return false;
    const auto confirm = [machine, reply] {
        qCInfo(lcCluster).noquote() << machine + u" is absent -> its turn is freed"_s;
        reply(QCborMap{{u"id"_s, machine}, {u"on"_s, false}, {u"absent"_s, true}});
    };
    const bool wasHolder = m_parts.peers.forgetTurnOf(id);
    EtcdTurns *turns = etcd();
    if (turns == nullptr) {
        if (wasHolder)
            confirm();
        return wasHolder;
    }
    const bool isKnown = m_parts.peers.find(id) != nullptr;
    turns->read(etcd::Urgency::Now, [=, this](const Result<EtcdTurns::Snapshot> &seen) {
        if (!seen)
            return refuse(reply, u"failed"_s, seen.error().what);
        if (!turns->turnOf(machine, *seen))
            return refuse(reply, isKnown ? u"failed"_s : u"not-found"_s,
                isKnown ? u"%1 is not connected to this machine"_s.arg(machine)
                        : u"there is no machine '%1' in this cluster"_s.arg(machine));
        turns->remove(*seen, machine, [=, this](const Result<bool> &hasWon) {
            if (!hasWon)
                refuse(reply, u"failed"_s, hasWon.error().what);
            else if (*hasWon)
                confirm();
            else if (!freeTurn(machine, reply))
                refuse(reply, u"busy"_s, u"%1 has just returned; try again"_s.arg(machine));
        });
    });
    return true;
}

// ---- this machine's turn in etcd

std::optional<EtcdTurns::Turn> TurnRequests::ownTurn() const
{
    const storage::Maintenance &stored = m_parts.settings.current().maintenance;
    if (holdsTurn())
        return EtcdTurns::Turn{stored.kind, stored.until};
    // H5: etcd forgets the rest of an absent machine.
    if (const UpdateStage stage = m_parts.settings.current().updateStage; blocksUpdates(stage))
        return EtcdTurns::Turn{
            hasFailed(stage) ? MaintenanceKind::StoppedUpdate : MaintenanceKind::Update};
    return isGranted() ? std::optional(EtcdTurns::Turn{m_attempt->request.kind}) : std::nullopt;
}

/// A claim that is still being decided writes the key itself.
void TurnRequests::updateEtcd()
{
    const EtcdFleet *fleet = m_parts.sources.fleet.get();
    if (fleet == nullptr || !fleet->knowsMachines()
        || (m_recorded == ownTurn() && m_parts.sources.self.clock.now() < m_recordedUntil)
        || m_claim.state() == TurnClaim::State::Pending
        || m_parts.sources.self.clock.now() < m_updateEtcdAt)
        return;
    m_updateEtcdAt = kNever;
    const auto correct = [this](const Result<EtcdTurns::Snapshot> &seen) {
        if (!seen)
            return finishEtcdUpdate(fail(seen.error()));
        correctEtcd(*seen);
    };
    if (!ownTurn())
        return etcd()->read(etcd::Urgency::CanWait, correct);
    const control::ClusterStatus status = m_parts.view.status();
    etcd()->survey(*status.find(status.self), correct);
}

void TurnRequests::awaitRemovalFromEtcd(Instant deadline, const std::function<void()> &then)
{
    if (!m_recorded || ownTurn() || m_parts.sources.self.clock.now() >= deadline)
        return then();
    QTimer::singleShot(
        kSurveyInterval, this, [this, deadline, then] { awaitRemovalFromEtcd(deadline, then); });
}

void TurnRequests::correctEtcd(const EtcdTurns::Snapshot &seen)
{
    const std::optional<EtcdTurns::Turn> turn = ownTurn();
    if (m_claim.state() == TurnClaim::State::Pending || (turn && seen.members.empty()))
        return finishEtcdUpdate(false);
    // Any write makes an earlier one fail that is still on its way.
    if (m_etcd->turnOf(m_parts.sources.self.id(), seen) == turn && !m_mayWriteArrive) {
        m_recorded = turn;
        // Somebody may delete the key, or restore etcd from a backup.
        m_recordedUntil = turn ? m_parts.sources.self.clock.now() + kEtcdRetryInterval : kNever;
        return finishEtcdUpdate(true);
    }
    m_recordedUntil = Instant::min(); // The next update reads the result.
    const auto done = [this, turn](const Result<bool> &hasWon) {
        m_mayWriteArrive = !hasWon;
        if (hasWon.value_or(false))
            m_recorded = turn;
        finishEtcdUpdate(hasWon);
    };
    if (turn)
        m_etcd->record(seen, *turn, done);
    else
        m_etcd->remove(seen, m_parts.sources.self.id(), done);
}

void TurnRequests::finishEtcdUpdate(const Result<bool> &isCorrect)
{
    m_updateEtcdAt = m_parts.sources.self.clock.now() + (isCorrect ? 0s : kEtcdRetryInterval);
    if (isCorrect && !*isCorrect)
        QTimer::singleShot(kSurveyInterval, this, &TurnRequests::updateEtcd);
}

} // namespace clustd::node
