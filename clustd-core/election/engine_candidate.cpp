// C1-C4: how a machine comes to stand for election.

#include "election/election_engine.h"
#include "election/trace_text.h"

#include <algorithm>

namespace clustd::election {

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
    const Member *member = m_cluster.set()->find(m_self.machine);
    const bool isLossAccepted = acceptsLoss || m_dataJudge.isLossAccepted();
    if (member && member->isWitness && !(m_local.dataRules() && isLossAccepted)) {
        if (m_local.dataRules())
            return "its data lack confirmed writes"; // D4
        const std::string rivals = m_dataJudge.rivalsText();
        return rivals.empty() ? "witness" : rivals;
    }
    // S7: who waits for a third voter serves like a standby, once the first has been master.
    // J5: it remains eligible in a transitional set, whose master may have handed over to it.
    const bool isBelowThree = m_cluster.set()->size() == 1
        || (m_cluster.set()->policy().isTransitional && !mutated(Mutation::HeirOutsidePair));
    const bool isSecond = isBelowThree && m_cluster.set()->identity().isSettled
        && m_cluster.configured().role == MachineRole::Voter;
    if (!member && m_cluster.configured().role != MachineRole::Standby && !isSecond)
        return "not in the voter set";
    if (!member && m_cluster.set()->barsStandbys() && !isLossAccepted)
        return "it is a standby, and its synchronous commits would wait for every voter";
    if (m_local.state().maintenance)
        return "maintenance";
    if (m_local.state().unhealthy)
        return "unhealthy";
    if (!m_local.state().barred.empty())
        return m_local.state().barred;
    if (m_local.state().isDataLate && !isLossAccepted)
        return "its data are further behind than max_lag";
    if (m_local.isReplicaUnfit(isLossAccepted))
        return m_local.areDataAbsent() ? "its data are missing" : "its replica is not consistent";
    if (m_local.isLocalReplicaBelowFloor() && !isLossAccepted)
        return m_local.lastRead()->position.token == m_cluster.set()->policy().floor.token
            ? "its data are further behind than max_lag"
            : "it has missed a change of master, so its data may be outdated";
    // J3: without a master, D8 decides whether a learner stands.
    if (m_local.isLearner() && !m_local.service().data && !isLossAccepted)
        return "it is new, and its data have not caught up yet";
    if (m_votes.hasJustStarted())
        return "clustd has just started";
    const std::size_t heard = m_cluster.heardVoters();
    if (heard < m_cluster.set()->majority())
        return "reaches only " + std::to_string(heard) + " of "
            + std::to_string(m_cluster.set()->size()) + " voters";
    std::string refusal = isLossAccepted ? std::string() : m_dataJudge.onlyVoterRefusal();
    if (refusal.empty())
        refusal = m_dataJudge.firstStartRefusal();
    return refusal.empty() && !isLossAccepted ? m_cleanStopWait.refusal() : refusal;
}

bool ElectionEngine::mayStand() const
{
    // C4: under a pause a role is handed over on a person's word alone (M5), and that word covers
    // the election that follows.
    const bool isAllowed = !m_isPaused || m_clock.now() < m_nominee.calledUntil();
    return !m_mandate && !m_candidacy && !m_recovery && isAllowed
        && !m_knownMaster.awaitsLastMaster() && !m_nominee.awaitsSuccessor()
        && m_clock.now() >= std::max(m_votes.promise().freeForAll(), m_preVoter.heldBackUntil())
        && standingRefusal().empty();
}

Duration ElectionEngine::campaignTime() const
{
    const Duration writes = 2 * m_timing.write;
    return mutated(Mutation::CampaignWithoutWrites) ? m_timing.campaign - writes
                                                    : m_timing.campaign;
}

/// C1: the turn begins when the promise is over and the machine is eligible, and starts anew if
/// either ceases to be true.
void ElectionEngine::considerTurn()
{
    if (!mayStand())
        return m_preVoter.withdraw();
    if (!m_local.isDataKnown())
        return m_preVoter.postponeTurn(); // The turn that M6 gave begins when they are.
    m_preVoter.checkTimeout();
    if (!m_preVoter.isActive()) {
        m_preVoter.startTurn(0);
        if (m_local.dataRules() && m_cluster.isUnwritten(*m_local.service().data)) {
            // D8: all may stand at the same moment, and must know of each other before they do.
            m_preVoter.delayTurn(m_timing.stagger / 2);
            m_cluster.sendToAll(ownStatus());
        }
    }
    if (m_clock.now() >= m_preVoter.dueAt()) {
        if (mutated(Mutation::NoPreVote))
            stand(m_clock.now());
        else
            ask();
    }
}

/// C2: the pre-vote.
void ElectionEngine::ask()
{
    PreVoteRound &round = m_preVoter.openRound(m_random, campaignEnd(m_clock.now()));
    if (m_cluster.isVoter())
        round.grant(
            m_self.machine, m_local.votesAsLearner(m_dataJudge.claimedData()), m_clock.now());
    m_outbox.trace([&] {
        return "election timeout (rank " + std::to_string(m_preVoter.rank()) + ") -> pre-vote";
    });
    const PreVote preVote{round.nonce(), m_released.last(), m_cluster.set(),
        m_dataJudge.claimedData(), m_nominee.nominationToRelay(m_released.last())};
    if (m_nominee.isNamedSuccessor(m_self.machine))
        m_cluster.sendToAll(preVote); // M6: standbys must make way too.
    else
        m_cluster.sendToVoters(preVote);
    considerAnswers(round);
}

void ElectionEngine::onMessage(const Received &event, const PreVoteReply &message)
{
    m_highestAnswer = std::max(m_highestAnswer, message.term);
    if (!m_candidacy)
        m_dataJudge.recordPeerTerm(message.term);
    if (isSuspended())
        return onProbeAnswered(event.from.machine, message);
    PreVoteRound *round = m_preVoter.findRound(message.nonce);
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
        round->grant(voter, message.isLearner, m_clock.now());
    else
        // Asked again too early it refuses once more; a far too long time would silence this
        // machine.
        round->refuse(voter,
            message.freeIn > Duration::zero()
                ? m_clock.now() + std::min(message.freeIn, 2 * m_timing.promise)
                : kNever,
            m_clock.now());
    considerAnswers(*round);
}

void ElectionEngine::considerAnswers(const PreVoteRound &round)
{
    if (!round.isGranted())
        return m_preVoter.scheduleRetry(round);
    const bool isChosen
        = m_nominee.isNamedSuccessor(m_self.machine) || m_dataJudge.isLossAccepted();
    const Instant askedAt = round.askedAt();
    const bool yields = m_preVoter.finishOrYield(round, isChosen);
    m_heldUpBy.clear();
    if (yields) {
        m_outbox.trace([] { return "a machine that ranks higher is campaigning too -> yield"; });
    } else if (mayStand() || mutated(Mutation::OwnPromiseNotRechecked)) {
        // C2: it may have promised since, which ends the asking; asked again here all the same.
        stand(askedAt);
    }
}

void ElectionEngine::stand(Instant preVoteAt)
{
    m_preVoter.endCampaign();
    const Term term{
        std::max({m_votes.term(), m_highestAnswer, m_dataJudge.highestToken()}).value() + 1};
    const Instant endsAt = mutated(Mutation::NoPreVote) ? kNever : campaignEnd(preVoteAt);
    m_votes.setTerm(term, m_self, true, "a majority would vote for this machine");
    m_votes.promiseTo(m_self, term, m_timing.promise);
    m_candidacy.emplace(term, m_cluster.set(), m_clock.now());
    m_candidacy->endsAt = endsAt;
    if (m_local.dataRules())
        m_outbox.requestDataRead();
    if (m_cluster.isVoter())
        m_candidacy->tally.count(m_self.machine, m_local.votesAsLearner(m_dataJudge.claimedData()));
    considerCandidacy();
}

/// C2: the requests leave once the own vote is durable, and the time of the campaign counts from
/// then (C3). D2 holds for the own data, too: the former master may have had them mended until now.
void ElectionEngine::considerCandidacy()
{
    if (m_candidacy && !m_candidacy->askedAt) {
        const bool isWritten
            = m_outbox.isDurable(m_candidacy->term) || mutated(Mutation::VotesNotDurable);
        const bool isDataRead = !m_local.dataRules() || mutated(Mutation::OldReadingCounts)
            || (m_local.lastRead() && m_local.lastRead()->askedAt >= m_candidacy->begunAt);
        if (isDataRead && m_local.isReplicaUnfit(m_dataJudge.isLossAccepted()))
            giveUp("the local replica is not consistent");
        else if (isWritten && isDataRead)
            sendRequests();
        else if (isWritten && m_clock.now() >= m_candidacy->begunAt + m_timing.promise)
            giveUp("reading the local replication position timed out");
    }
    if (m_candidacy && m_candidacy->askedAt
        && m_clock.now() >= *m_candidacy->askedAt + campaignTime()) {
        // C5: on slow links, the turns of C1 are too short to end a series of split votes.
        if (!m_nominee.isNamedSuccessor(m_self.machine) && !mutated(Mutation::SplitVotesRepeat))
            m_preVoter.holdBackUntil(
                m_clock.now() + m_timing.campaign * Duration::rep(m_preVoter.rank()));
        giveUp("not enough votes in time");
    }
}

void ElectionEngine::sendRequests()
{
    m_candidacy->askedAt = m_clock.now();
    m_outbox.trace(
        [&] { return "own vote stored -> requesting votes for term " + number(m_votes.term()); });
    m_cluster.sendToVoters(RequestVote{m_candidacy->term, m_released.last(), m_cluster.set(),
        m_dataJudge.claimedData(), m_timing.promise,
        m_nominee.nominationToRelay(m_released.last())});
    if (m_candidacy->tally.isWon())
        win();
}

void ElectionEngine::onMessage(const Received &event, const VoteReply &message)
{
    m_highestAnswer = std::max(m_highestAnswer, message.term);
    if (!message.granted) {
        m_outbox.trace([&] {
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
        m_candidacy->askedAt = m_clock.now(); // Late votes count, for as long again.
    if (!mutated(Mutation::OwnPromiseKept))
        m_votes.dropPromise();
    m_released.note({m_self, term});
    m_outbox.notice(EventKind::CandidacyLost, m_self.machine, term,
        std::string(why) + " -> candidacy for term " + number(term) + " given up");
    m_cluster.sendToAll(Released{m_self.incarnation, term, std::nullopt, m_cluster.set()});
}

} // namespace clustd::election
