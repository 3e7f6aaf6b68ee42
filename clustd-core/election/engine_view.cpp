// What the engine says of itself and knows of the others: to them (gossip), and to people.

#include "election/election_engine.h"

#include <algorithm>
#include <utility>

namespace clustd::election {

NodeStatus ElectionEngine::ownStatus() const
{
    NodeStatus status;
    status.term = m_votes.term();
    // M6: repeated, so that a lost Released costs one heartbeat interval.
    if (!m_mandate && !m_candidacy)
        status.released = m_released.last();
    if (status.released)
        status.nomination = m_nominee.nominationToRelay(m_released.last());
    status.eligible = standingRefusal().empty();
    status.wanted
        = m_cluster.configured().complete ? m_cluster.configured().wanted : WantedMembers{};
    status.priority = m_local.state().priority;
    status.service = m_local.service();
    status.service.workedIn = m_cluster.peers().workedIn();
    if (m_recovery) {
        status.state = "starting";
    } else if (!m_mandate) {
        status.state = m_candidacy || m_preVoter.isAsking() ? "candidate"
            : m_local.state().maintenance                   ? "maintenance"
            : m_votes.hasJustStarted()                      ? "starting"
                                                            : "follower";
    } else {
        status.state = stateText(m_mandate->phase);
    }
    if (m_knownMaster.current())
        status.master = m_knownMaster.current()->machine;
    status.paused = m_isPaused;
    status.membership = Membership{m_local.isLearner(), m_local.state().isDeparting,
        m_local.dataRules() ? std::optional(m_local.dataRules()->isSynchronous) : std::nullopt,
        m_restarts.plannedRestart(), m_local.dataGeneration(),
        m_votes.promise().isStartingUp(m_clock.now()),
        !status.eligible && m_knownMaster.current() && standingRefusal(true).empty(),
        m_replicas.isDefaultPending(), m_local.hasNoData(),
        m_dataJudge.isDatabaseOutdated() && m_local.service().isInNewDirectory};
    status.set = m_cluster.set();
    // Who is master speaks with each heartbeat all the same.
    status.pace = Pace{m_timing.heartbeat, m_timing.promise};
    status.quiet = m_statusPace.isQuiet() && !m_mandate
        ? StatusPace::kSkippedTicks * m_timing.heartbeat
        : Duration::zero();
    return status;
}

/// V7: a status tells the others who is there when a master is to be elected. Until then they need
/// hear it rarely, as long as they know that.
void ElectionEngine::tellStatus()
{
    m_statusPace.recordTick(ownStatus(), isLeading() || m_knownMaster.isHeartbeatRecent());
    // What binds nobody more than before can wait until nothing else does.
    if (m_statusPace.hasJustBecomeQuiet() && m_outbox.gate().durable()
        && m_outbox.gate().durable()->commitment != decided().commitment)
        m_outbox.requestWrite();
    if (m_statusPace.isStatusDue())
        return m_cluster.sendToAll(ownStatus());
    for (const Peer &peer : m_cluster.peers().all()) {
        if (!peer.quietUntil)
            m_outbox.send({peer.id, {}}, ownStatus());
    }
}

void ElectionEngine::onMessage(const Received &event, const NodeStatus &message)
{
    Peer *peer = m_cluster.findPeer(event.from.machine);
    if (!peer)
        return;
    // Each heartbeat of a master is answered, so silence tells it more.
    const Duration usual
        = std::clamp(message.pace ? message.pace->heartbeat : m_timing.uncappedHeartbeat,
            m_timing.heartbeat, kPromiseMax);
    const Duration quietMax = m_mandate ? Duration::zero() : StatusPace::kSkippedTicks * usual;
    if (message.quiet)
        // T3: a machine with longer times speaks more rarely.
        peer->quietUntil
            = peer->heardAt + std::min(*message.quiet, quietMax) + 2 * (usual - m_timing.heartbeat);
    else
        peer->quietUntil.reset();
    peer->isEligible = message.eligible;
    peer->isInMaintenance = message.state == "maintenance";
    const Membership before
        = std::exchange(peer->membership, message.membership.value_or(Membership{}));
    if (before.dataGeneration != peer->membership.dataGeneration
        || before.wantsSynchronous.has_value() != peer->membership.wantsSynchronous.has_value())
        peer->forgetData(m_clock.now());
    m_approvals.applyReservation(*peer);
    peer->priority = message.priority;
    peer->service = message.service;
    m_cleanStopWait.recordStatus(peer->id, message);
    // No mandate has a token above its machine's term.
    m_cluster.recordWorked(std::min(message.service.workedIn, message.term));
    if (peer->wanted != message.wanted) {
        peer->wanted = message.wanted;
        m_cluster.compareWanted(*peer);
    }
}

Role ElectionEngine::role() const
{
    return m_mandate            ? Role::Master
        : m_candidacy           ? Role::Candidate
        : m_preVoter.isAsking() ? Role::PreCandidate
                                : Role::Follower;
}

Situation ElectionEngine::situation() const
{
    return {role(), m_mandate ? m_mandate->phase : Phase::None, m_votes.term(),
        m_knownMaster.lastOwnToken(),
        m_knownMaster.current() ? std::optional(m_knownMaster.current()->machine) : std::nullopt,
        m_outbox.gate().isWriting(), m_mandate ? m_mandate->lease.until() : kNever,
        m_mandate ? m_replicas.aloneSince(*m_mandate) : 0, m_knownMaster.masterToken(),
        !m_knownMaster.current() && m_cluster.set() && m_local.service().origin != 0
            && !m_dataJudge.rivalsText().empty(),
        m_replicas.commitRule(), m_mandate && m_replicas.areCommitsProtected(*m_mandate),
        m_restarts.mayRestart(), m_local.isGivingUpData(), m_cleanStopWait.recordToStore()};
}

std::vector<Successor> ElectionEngine::succession(Instant now) const
{
    const auto successor = [this](const Standing &standing) {
        return Successor{standing.id, standing.priority,
            lastRunSince(standing.record, m_cluster.peers().workedIn()), standing.record.failedIn,
            standing.record.wasUnhealthyLately, m_local.isUnlisted(standing.id),
            standing.record.isDoubted};
    };
    std::vector<NodeId> missingVoters;
    if (m_mandate && m_cluster.set()) {
        for (const Member &member : m_cluster.set()->members()) {
            const Peer *peer = m_cluster.findPeer(member.id);
            if (!m_cluster.hears(member.id) || (peer && peer->membership.isInQuietStart))
                missingVoters.push_back(member.id);
        }
    }
    std::vector<Successor> result;
    for (const Peer *peer : m_cluster.peers().eligible(2 * m_timing.heartbeat, now)) {
        result.push_back(successor({peer->id, peer->priority, peer->service}));
        result.back().isReplicating = m_mandate && peer->hasReached({m_mandate->token, 0});
        result.back().missingVoters = missingVoters;
    }
    if (standingRefusal().empty()) {
        const auto rank = m_cluster.peers().rankOf(m_local.standing(), 2 * m_timing.heartbeat, now);
        result.insert(result.begin() + std::ptrdiff_t(rank), successor(m_local.standing()));
    }
    return result;
}

View ElectionEngine::view(Instant now) const
{
    View view;
    view.role = role();
    view.phase = m_mandate ? m_mandate->phase : Phase::None;
    view.term = m_votes.term();
    view.token = m_knownMaster.lastOwnToken();
    view.master = m_knownMaster.current();
    if (m_mandate)
        view.leaseUntil = m_mandate->lease.until();
    view.votedFor = m_votes.votedFor();
    view.set = m_cluster.set();
    view.oldSet = m_cluster.oldSet();
    view.whyNotEligible = standingRefusal();
    view.isEligible = view.whyNotEligible.empty();
    if (!m_knownMaster.current() && view.isEligible)
        view.heldUpBy = m_heldUpBy;
    view.promisedTo = m_votes.promise().holder();
    view.promiseUntil = m_votes.promise().freeForAll();
    if (m_cluster.set()) {
        for (const Member &member : m_cluster.set()->members()) {
            const Peer *peer = m_cluster.findPeer(member.id);
            if (member.id == m_self.machine
                || (peer && peer->isHeardWithin(3 * m_timing.heartbeat, now)))
                view.heardVoters.push_back(member.id);
        }
    }
    view.isWriting = m_outbox.gate().isWriting();
    view.isMoving = !m_transition.isOver();
    view.isRecovering = m_recovery || view.isMoving;
    view.hasJustStarted = m_votes.hasJustStarted();
    view.waitingFor = m_recovery ? m_recovery->waitingFor(m_cluster.configured(), m_self.machine)
                                 : m_transition.waitingFor();
    view.isPaused = m_isPaused;
    const auto classify = [&](const NodeId &id, const Membership &membership) {
        if (membership.isLearner)
            view.learners.push_back(id);
        if (membership.isDatabaseOutdated)
            view.outdated.push_back(id);
        if (!view.master && membership.hasNoData)
            view.withoutData.push_back(id);
    };
    classify(m_self.machine, *ownStatus().membership);
    for (const Peer &peer : m_cluster.peers().all())
        classify(peer.id, peer.membership);
    if (!view.master)
        view.withOlderData = m_dataJudge.machinesWithOlderData();
    view.lagging = m_replicas.laggingMachines();
    view.blockingVoters = m_replicas.blockingVoters();
    if (view.whyNotEligible == m_cleanStopWait.refusal())
        view.awaitedAfterCleanStop = m_cleanStopWait.awaitedMachines();
    view.alarms = m_outbox.alarms().all();
    return view;
}

} // namespace clustd::election
