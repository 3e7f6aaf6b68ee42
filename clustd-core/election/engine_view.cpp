// What the engine says of itself and knows of the others: to them (gossip), and to people.

#include "election/election_engine.h"
#include "election/quorum.h"

#include <algorithm>
#include <utility>

namespace clustd::election {

NodeStatus ElectionEngine::ownStatus() const
{
    NodeStatus status;
    status.term = m_term;
    // M6: repeated, so that a lost Released costs one heartbeat interval.
    if (!m_mandate && !m_candidacy)
        status.released = m_released.last();
    if (status.released)
        status.nomination = nominationToRelay();
    status.eligible = standingRefusal().empty();
    status.wanted = m_wanted.complete ? m_wanted.wanted : WantedMembers{};
    status.priority = m_machine.priority;
    status.service = m_machine.service;
    status.service.workedIn = m_peers.workedIn();
    if (m_recovery) {
        status.state = "starting";
    } else if (!m_mandate) {
        status.state = m_candidacy || m_question ? "candidate"
            : m_machine.maintenance              ? "maintenance"
            : hasJustStarted()                   ? "starting"
                                                 : "follower";
    } else {
        status.state = stateText(m_mandate->phase);
    }
    if (m_master)
        status.master = m_master->machine;
    status.paused = m_isPaused;
    status.membership = Membership{isLearner(), m_machine.isDeparting,
        m_machine.data ? std::optional(m_machine.data->isSynchronous) : std::nullopt,
        plannedRestart(), m_commitment.dataGeneration, m_promise.isStartingUp(m_now),
        !status.eligible && m_master && standingRefusal(true).empty()};
    status.set = m_set;
    // Who is master speaks with each heartbeat all the same.
    status.pace = Pace{m_timing.heartbeat, m_timing.promise};
    status.quiet
        = isQuiet() && !m_mandate ? (kQuietTicks - 1) * m_timing.heartbeat : Duration::zero();
    return status;
}

/// V7: a status tells the others who is there when a master is to be elected. Until then they need
/// hear it rarely, as long as they know that.
void ElectionEngine::tellStatus()
{
    NodeStatus status = ownStatus();
    status.quiet.reset();
    const bool isCalm = isMasterHeard() && status == m_toldStatus;
    m_calmTicks = isCalm ? m_calmTicks + 1 : 0;
    m_toldStatus = std::move(status);
    // What binds nobody more than before can wait until nothing else does.
    if (m_calmTicks == 2 * kQuietTicks && m_gate.durable()
        && m_gate.durable()->commitment != m_commitment)
        m_gate.touch();
    if (!isQuiet() || m_calmTicks % kQuietTicks == 0)
        return sendToAll(ownStatus());
    for (const Peer &peer : m_peers.all()) {
        if (!peer.quietUntil)
            send({peer.id, {}}, ownStatus());
    }
}

bool ElectionEngine::isMasterHeard() const
{
    return isLeading() || (m_master && !m_mandate && m_now < m_masterHeardAt + m_timing.heartbeat);
}

void ElectionEngine::onMessage(const Received &event, const NodeStatus &message)
{
    Peer *peer = m_peers.find(event.from.machine);
    if (!peer)
        return;
    // Each heartbeat of a master is answered, so silence tells it more.
    const Duration usual
        = std::clamp(message.pace ? message.pace->heartbeat : m_timing.uncappedHeartbeat,
            m_timing.heartbeat, kPromiseMax);
    const Duration quietMax = m_mandate ? Duration::zero() : (kQuietTicks - 1) * usual;
    if (message.quiet)
        // T3: a machine with longer times speaks more rarely.
        peer->quietUntil
            = peer->heardAt + std::min(*message.quiet, quietMax) + 2 * (usual - m_timing.heartbeat);
    else
        peer->quietUntil.reset();
    peer->slowness = message.quiet ? Duration::zero() : 2 * (usual - m_timing.heartbeat);
    // Such a release says only how much later than usual it may speak, now and then.
    if (message.pace)
        peer->ownPromise.reset();
    else if (message.quiet > Duration::zero())
        peer->ownPromise = *message.quiet * 2;
    peer->isEligible = message.eligible;
    peer->isEarlierRelease = !message.membership;
    peer->isInMaintenance = message.state == "maintenance";
    const Membership before
        = std::exchange(peer->membership, message.membership.value_or(Membership{}));
    if (before.dataGeneration != peer->membership.dataGeneration
        || before.wantsSynchronous.has_value() != peer->membership.wantsSynchronous.has_value())
        peer->forgetData(m_now);
    applyReservation(*peer);
    peer->priority = message.priority;
    peer->service = message.service;
    // No mandate has a token above its machine's term.
    m_peers.noteWorked(std::min(message.service.workedIn, message.term));
    if (peer->wanted != message.wanted) {
        peer->wanted = message.wanted;
        compareWanted(*peer);
    }
}

void ElectionEngine::notice(EventKind kind, const NodeId &node, Term term, std::string text)
{
    if (m_isTracing)
        m_effects.trace.push_back({text, true});
    m_effects.notices.push_back({kind, {}, node, term, std::move(text)});
}

bool ElectionEngine::hears(const NodeId &id) const
{
    if (id == m_self.machine)
        return true;
    const Peer *peer = m_peers.find(id);
    return peer && peer->isHeardWithin(3 * m_timing.heartbeat, m_now);
}

std::size_t ElectionEngine::heardVoters() const
{
    std::size_t heard = 0;
    for (const Member &member : m_set->members())
        heard += hears(member.id) ? 1U : 0U;
    return heard;
}

/// T3: a lease that rests on shorter promises is none.
bool ElectionEngine::isLeaseKept() const
{
    return isMajority(*m_set, [this](const NodeId &id) {
        const Peer *peer = m_peers.find(id);
        return !peer || !peer->ownPromise || m_timing.lease <= *peer->ownPromise * 5 / 4;
    });
}

bool ElectionEngine::isDurable(Term term) const
{
    return m_gate.durable() && m_gate.durable()->term >= term;
}

const SharedVoterSet &ElectionEngine::durableSet() const
{
    static const SharedVoterSet kNone;
    return m_gate.durable() ? m_gate.durable()->set : kNone;
}

Role ElectionEngine::role() const
{
    return m_mandate  ? Role::Master
        : m_candidacy ? Role::Candidate
        : m_question  ? Role::PreCandidate
                      : Role::Follower;
}

Situation ElectionEngine::situation() const
{
    return {role(), m_mandate ? m_mandate->phase : Phase::None, m_term, m_lastToken,
        m_master ? std::optional(m_master->machine) : std::nullopt, m_gate.isWriting(),
        m_mandate ? m_mandate->lease.until() : kNever, aloneSince(), masterToken(),
        !m_master && m_set && m_machine.service.origin != 0 && !rivalsText().empty(), m_commitRule,
        areCommitsProtected(), mayRestart(), m_isGivingUpData};
}

Term ElectionEngine::masterToken() const
{
    if (!m_master || !m_machine.data)
        return {};
    const Peer *master = m_peers.find(m_master->machine);
    const auto &data = master ? master->service.data : m_machine.service.data;
    return data ? data->token : Term{};
}

std::vector<Successor> ElectionEngine::succession(Instant now) const
{
    const auto successor = [this](const Standing &standing) {
        return Successor{standing.id, standing.priority,
            lastRunSince(standing.record, m_peers.workedIn()), standing.record.failedIn,
            standing.record.wasUnhealthyLately, isUnlisted(standing.id)};
    };
    std::vector<Successor> result;
    for (const Peer *peer : m_peers.eligible(2 * m_timing.heartbeat, now))
        result.push_back(successor({peer->id, peer->priority, peer->service}));
    if (standingRefusal().empty()) {
        const auto rank = m_peers.rankOf(standing(), 2 * m_timing.heartbeat, now);
        result.insert(result.begin() + std::ptrdiff_t(rank), successor(standing()));
    }
    return result;
}

View ElectionEngine::view(Instant now) const
{
    View view;
    view.role = role();
    view.phase = m_mandate ? m_mandate->phase : Phase::None;
    view.term = m_term;
    view.token = m_lastToken;
    view.master = m_master;
    if (m_mandate)
        view.leaseUntil = m_mandate->lease.until();
    view.votedFor = m_votedFor;
    view.set = m_set;
    view.oldSet = m_oldSet;
    view.whyNotEligible = standingRefusal();
    view.isEligible = view.whyNotEligible.empty();
    if (!m_master && view.isEligible)
        view.heldUpBy = m_heldUpBy;
    view.promisedTo = m_promise.holder();
    view.promiseUntil = m_promise.freeForAll();
    if (m_set) {
        for (const Member &member : m_set->members()) {
            const Peer *peer = m_peers.find(member.id);
            if (member.id == m_self.machine
                || (peer && peer->isHeardWithin(3 * m_timing.heartbeat, now)))
                view.heardVoters.push_back(member.id);
        }
    }
    view.isWriting = m_gate.isWriting();
    view.isMoving = !m_transition.isOver();
    view.isRecovering = m_recovery || view.isMoving;
    view.hasJustStarted = hasJustStarted();
    view.waitingFor
        = m_recovery ? m_recovery->waitingFor(m_wanted, m_self.machine) : m_transition.waitingFor();
    view.isPaused = m_isPaused;
    if (isLearner())
        view.learners.push_back(m_self.machine);
    for (const Peer &peer : m_peers.all()) {
        if (peer.membership.isLearner)
            view.learners.push_back(peer.id);
    }
    view.lagging = laggingMachines();
    view.blockingVoters = blockingVoters();
    view.alarms = m_alarms.all();
    return view;
}

} // namespace clustd::election
