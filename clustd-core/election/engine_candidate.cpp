// C1-C4: how a machine comes to stand for election.

#include "election/election_engine.h"
#include "election/trace_text.h"

#include <algorithm>

namespace clustd::election {

/// V3: it could not take the role for a while, so nobody should wait for it in the order or hand
/// the role to it. Shortly before its time it counts, that machines which start together keep their
/// order.
bool ElectionEngine::hasJustStarted() const
{
    return m_promise.startUpUntil() > m_now + m_timing.heartbeat + m_timing.stagger;
}

/// C1: why this machine is not eligible; empty if it is.
/// @param acceptsLoss judges the machine as if an operator had given `--accept-loss`
std::string ElectionEngine::standingRefusal(bool acceptsLoss) const
{
    if (m_recovery)
        return "no state file";
    if (m_mandate)
        return "engaged";
    if (!m_foreignState.empty())
        return "its state file belongs to another cluster";
    if (!m_transition.isOver())
        return m_transition.text();
    const Member *member = m_set->find(m_self.machine);
    const bool isLossAccepted = acceptsLoss || m_now < m_lossAcceptedUntil;
    if (member && member->isWitness && !(m_machine.data && isLossAccepted)) {
        if (m_machine.data)
            return "its data lack confirmed writes"; // D4
        const std::string rivals = rivalsText();
        return rivals.empty() ? "witness" : rivals;
    }
    // S7: who waits for a third voter serves like a standby, once the first has been master.
    const bool isSecond
        = m_set->size() == 1 && m_set->identity().isSettled && m_wanted.role == MachineRole::Voter;
    if (!member && m_wanted.role != MachineRole::Standby && !isSecond)
        return "not in the voter set";
    if (m_machine.maintenance)
        return "maintenance";
    if (m_machine.unhealthy)
        return "unhealthy";
    if (!m_machine.barred.empty())
        return m_machine.barred;
    if (m_machine.isDataLate && !isLossAccepted)
        return "its data are further behind than max_lag";
    if (m_machine.data && m_dataRead && !m_dataRead->isWhole)
        return areDataAbsent() ? "its data are missing" : "its replica is not consistent";
    if (isLocalReplicaBelowFloor() && !isLossAccepted)
        return m_dataRead->position.token == m_set->policy().floor.token
            ? "its data are further behind than max_lag"
            : "it has missed a change of master, so its data may be further behind than max_lag";
    // J3: without a master, D8 decides whether a learner stands.
    if (isLearner() && !m_machine.service.data && !isLossAccepted)
        return "it is new, and its data have not caught up yet";
    if (hasJustStarted())
        return "clustd has just started";
    const std::size_t heard = heardVoters();
    if (heard < m_set->majority())
        return "reaches only " + std::to_string(heard) + " of " + std::to_string(m_set->size())
            + " voters";
    if (!isLeaseKept())
        return "most voters run an earlier release with a shorter failover_within, and would not "
               "honor this machine's lease";
    const std::string refusal = isLossAccepted ? std::string() : onlyVoterRefusal();
    return refusal.empty() ? firstStartRefusal() : refusal;
}

bool ElectionEngine::mayStand() const
{
    // C4: under a pause a role is handed over on a person's word alone (M5), and that word covers
    // the election that follows.
    const bool isAllowed = !m_isPaused || m_now < m_calledUntil;
    return !m_mandate && !m_candidacy && !m_recovery && isAllowed && !awaitsLastMaster()
        && !awaitsSuccessor() && m_now >= std::max(m_promise.freeForAll(), m_standFrom)
        && standingRefusal().empty();
}

std::size_t ElectionEngine::rank() const
{
    return m_peers.rankOf(standing(), 2 * m_timing.heartbeat, m_now);
}

Duration ElectionEngine::campaignTime() const
{
    const Duration writes = 2 * m_timing.write;
    return mutated(Mutation::CampaignWithoutWrites) ? m_timing.campaign - writes
                                                    : m_timing.campaign;
}

void ElectionEngine::startTurn(unsigned extra)
{
    m_turn = Turn{m_now, extra + m_extraTurns};
}

void ElectionEngine::endCampaign()
{
    m_turn.reset();
    m_question.reset();
}

/// C1: the turn begins when the promise is over and the machine is eligible, and starts anew if
/// either ceases to be true.
void ElectionEngine::considerTurn()
{
    if (!mayStand()) {
        m_turn.reset();
        const bool isKept = mutated(Mutation::OwnPromiseNotRechecked) && m_question
            && m_now < m_question->endAt();
        if (!isKept)
            m_question.reset();
        return;
    }
    if (!isDataKnown()) {
        // The turn that M6 gave begins when they are.
        if (m_turn)
            m_turn->since = m_now;
        m_question.reset();
        return;
    }
    if (m_question && m_now >= m_question->endAt()) {
        m_turn = m_question->next();
        m_question.reset();
    }
    if (!m_turn && !m_question) {
        startTurn(0);
        if (m_machine.data && isUnwritten(*m_machine.service.data)) {
            // D8: all may stand at the same moment, and must know of each other before they do.
            m_turn->since += m_timing.stagger / 2;
            sendToAll(ownStatus());
        }
    }
    const std::optional<Turn> &next = nextTurn();
    if (next && m_now >= next->dueAt(rank(), m_timing.stagger)) {
        if (mutated(Mutation::NoPreVote))
            stand(m_now);
        else
            ask();
    }
}

const std::optional<Turn> &ElectionEngine::nextTurn() const
{
    return m_question ? m_question->next() : m_turn;
}

/// C2: the pre-vote.
void ElectionEngine::ask()
{
    m_turn.reset();
    m_extraTurns = 0;
    const Duration usual = std::max(2 * m_timing.rtt, m_timing.heartbeat / 2);
    const Duration span = mutated(Mutation::LateAnswersDropped)
        ? usual
        : std::max(usual, std::min(m_timing.campaign, m_timing.fence));
    const std::uint64_t nonce = m_random.next() >> 1U;
    // C2: fewer than a majority may answer, or they name no time. At random, so that two do not go
    // on meeting.
    const Instant repeatAt = m_now + usual + m_timing.stagger / 2 + m_random.upTo(m_timing.stagger);
    if (!m_question)
        m_question.emplace();
    PreVoteRound &round = m_question->open(
        {nonce, m_now, std::min(m_now + span, campaignEnd(m_now)), m_set}, repeatAt);
    if (isVoter())
        round.grant(m_self.machine, votesAsLearner(claimedData()), m_now);
    trace([&] { return "election timeout (rank " + std::to_string(rank()) + ") -> pre-vote"; });
    const PreVote preVote{nonce, m_released.last(), m_set, claimedData(), nominationToRelay()};
    if (isNamedSuccessor(m_self.machine))
        sendToAll(preVote); // M6: standbys must make way too.
    else
        sendToVoters(preVote);
    considerAnswers(round);
}

void ElectionEngine::onMessage(const Received &event, const PreVoteReply &message)
{
    m_highestAnswer = std::max(m_highestAnswer, message.term);
    if (message.term > m_lossAcceptedInTerm && !m_candidacy)
        m_lossAcceptedUntil = Instant::min();
    if (isSuspended())
        return onProbeAnswered(event.from.machine, message);
    PreVoteRound *round = m_question ? m_question->find(message.nonce, m_now) : nullptr;
    if (round == nullptr)
        return;
    const NodeId &voter = event.from.machine;
    if (message.why == Refusal::OlderData)
        m_heldUpBy = voter.value() + " has newer data";
    else if (message.why == Refusal::ReadingData)
        m_heldUpBy = voter.value() + " does not know its replication position yet";
    else if (message.granted && message.isLearner)
        m_heldUpBy = voter.value()
            + " lacks its data or has not caught up, so its vote counts only if all voters agree";
    if (message.granted)
        round->grant(voter, message.isLearner, m_now);
    else
        // Asked again too early it refuses once more; a far too long time would silence this
        // machine.
        round->refuse(voter,
            message.freeIn > Duration::zero()
                ? m_now + std::min(message.freeIn, 2 * m_timing.promise)
                : kNever,
            m_now);
    considerAnswers(*round);
}

void ElectionEngine::considerAnswers(const PreVoteRound &round)
{
    if (!round.isGranted())
        return m_question->scheduleBy(round, m_now);
    const bool isChosen = isNamedSuccessor(m_self.machine) || m_now < m_lossAcceptedUntil;
    const bool yields = !isChosen && m_crossedPreVotes.decideToYield(round);
    const Instant askedAt = round.askedAt();
    const Duration roundTrip = round.roundTrip();
    m_question.reset();
    m_heldUpBy.clear();
    if (yields) {
        trace([] { return "a machine that ranks higher is campaigning too -> yield"; });
        m_turn = Turn{m_now + roundTrip + m_timing.write, 0, false};
    } else if (mayStand() || mutated(Mutation::OwnPromiseNotRechecked)) {
        // C2: it may have promised since, which ends the asking; asked again here all the same.
        stand(askedAt);
    }
}

/// Gives the machine whose pre-vote was just granted time to win over slow links (C5, M6).
void ElectionEngine::makeWayFor(const NodeId &asker)
{
    const Peer *peer = m_peers.find(asker);
    const bool hasWaited = m_standFrom + m_timing.promise > m_namedSuccessor.awaitedUntil;
    if (isNamedSuccessor(asker) && !hasWaited && !mutated(Mutation::DistantSuccessorOvertaken))
        m_standFrom = m_now + m_timing.campaign;
    else if (peer && peer->isEligible && m_peers.precedes(*peer, standing()))
        m_crossedPreVotes.recordGrant(m_now);
}

bool ElectionEngine::isNamedSuccessor(const NodeId &id) const
{
    return id == m_namedSuccessor.id
        && m_now < std::min(m_namedSuccessor.awaitedUntil, m_calledUntil);
}

void ElectionEngine::stand(Instant preVoteAt)
{
    endCampaign();
    const Term term{std::max({m_term, m_highestAnswer, highestToken()}).value() + 1};
    const Instant endsAt = mutated(Mutation::NoPreVote) ? kNever : campaignEnd(preVoteAt);
    setTerm(term, m_self, true, "a majority would vote for this machine");
    promiseTo(m_self, term, m_timing.promise);
    m_candidacy.emplace(term, m_set, m_now);
    m_candidacy->endsAt = endsAt;
    m_effects.isDataWanted = m_effects.isDataWanted || m_machine.data;
    if (isVoter())
        m_candidacy->tally.count(m_self.machine, votesAsLearner(claimedData()));
    considerCandidacy();
}

/// C2: the requests leave once the own vote is durable, and the time of the campaign counts from
/// then (C3). D2 holds for the own data, too: the former master may have had them mended until now.
void ElectionEngine::considerCandidacy()
{
    if (m_candidacy && !m_candidacy->askedAt) {
        const bool isWritten = isDurable(m_candidacy->term) || mutated(Mutation::VotesNotDurable);
        const bool isDataRead = !m_machine.data || mutated(Mutation::OldReadingCounts)
            || (m_dataRead && m_dataRead->askedAt >= m_candidacy->begunAt);
        if (isDataRead && m_machine.data && !m_dataRead->isWhole)
            giveUp("the local replica is not consistent");
        else if (isWritten && isDataRead)
            sendRequests();
        else if (isWritten && m_now >= m_candidacy->begunAt + m_timing.promise)
            giveUp("reading the local replication position timed out");
    }
    if (m_candidacy && m_candidacy->askedAt && m_now >= *m_candidacy->askedAt + campaignTime()) {
        // C5: on slow links, the turns of C1 are too short to end a series of split votes.
        if (!isNamedSuccessor(m_self.machine) && !mutated(Mutation::SplitVotesRepeat))
            m_standFrom = m_now + m_timing.campaign * Duration::rep(rank());
        giveUp("not enough votes in time");
    }
}

void ElectionEngine::sendRequests()
{
    m_candidacy->askedAt = m_now;
    trace([&] { return "own vote stored -> requesting votes for term " + number(m_term); });
    sendToVoters(RequestVote{m_candidacy->term, m_released.last(), m_set, claimedData(),
        m_timing.promise, nominationToRelay()});
    if (m_candidacy->tally.isWon())
        win();
}

void ElectionEngine::onMessage(const Received &event, const VoteReply &message)
{
    m_highestAnswer = std::max(m_highestAnswer, message.term);
    if (!message.granted) {
        trace([&] {
            return "no vote from " + event.from.machine.value() + ", its term "
                + number(message.term) + ": " + (message.why ? toText(*message.why) : "no reason");
        });
        // M4: a voter that voted for another in the very term asked for, or recovered to it without
        // knowing its vote (V4), never grants it; a higher number it may.
        if (isLeading() && m_mandate->renewal && m_mandate->renewal->askedAt
            && message.why == Refusal::Voted && message.term == m_mandate->renewal->term)
            startRenewal(Term{message.term.value() + 1},
                event.from.machine.value() + " has already voted in term " + number(message.term));
        return;
    }
    const NodeId &voter = event.from.machine;
    if (m_mandate) {
        // M1: a grant counts from the first request for its term; late ones too.
        if (m_mandate->renewal && m_mandate->renewal->askedAt
            && message.term == m_mandate->renewal->term) {
            m_mandate->renewal->tally.count(voter);
            m_mandate->lease.count(voter, *m_mandate->renewal->askedAt);
        } else if (message.term == m_mandate->grantTerm) {
            m_mandate->lease.count(voter, m_mandate->grantsCountFrom);
        } else {
            return;
        }
        if (isLeading())
            renewLease();
        return;
    }
    // C3: a late vote for a term that was given up is ignored.
    if (!m_candidacy || !m_candidacy->askedAt || message.term != m_candidacy->term)
        return;
    m_candidacy->tally.count(voter, message.isLearner);
    if (m_candidacy->tally.isWon())
        win();
}

/// C3: this machine never wins that term, and says so, which frees those that voted for it.
void ElectionEngine::giveUp(const char *why)
{
    const Term term = m_candidacy->term;
    if (!mutated(Mutation::WinAfterReleased))
        m_candidacy.reset();
    else if (m_candidacy->askedAt)
        m_candidacy->askedAt = m_now; // Late votes count, for as long again.
    if (!mutated(Mutation::OwnPromiseKept))
        m_promise.drop();
    m_released.note({m_self, term});
    notice(EventKind::CandidacyLost, m_self.machine, term,
        std::string(why) + " -> candidacy for term " + number(term) + " given up");
    sendToAll(Released{m_self.incarnation, term, std::nullopt, m_set});
}

} // namespace clustd::election
