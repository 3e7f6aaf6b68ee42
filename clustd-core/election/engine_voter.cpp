// V1-V3, V5, V6: what this machine promises, grants, acknowledges and forgets.

#include "election/election_engine.h"
#include "election/set_change.h"
#include "election/trace_text.h"

#include <algorithm>

namespace clustd::election {

using namespace std::chrono_literals;

/// Why @p asker gets no vote for @p term (a pre-vote names none), or nothing if it does.
///
/// A promise refuses even a higher term: a machine that was cut off must not depose a healthy
/// master when it comes back (Ongaro 2014, 4.2.3). Its holder is granted as if it were free.
std::optional<Refusal> ElectionEngine::voteRefusal(const NodeIncarnation &asker,
    std::optional<Term> term, const SharedVoterSet &askerSet,
    const std::optional<DataPosition> &askerData, Instant dataFrom) const
{
    if (m_recovery)
        return Refusal::Amnesia; // V4
    // S1: not to a machine whose set is older. A newer one was stored before this question.
    if (!askerSet || askerSet->epoch() < m_cluster.set()->epoch())
        return Refusal::OlderSet;
    if (mutated(Mutation::SetFromFilesWithHash)
        && askerSet->members() != m_cluster.set()->members())
        return Refusal::OlderSet;
    const Member *member = m_cluster.set()->find(asker.machine);
    if (member && member->isWitness && askerData != kLossAccepted)
        return Refusal::NotAVoter;
    if (!member && m_cluster.set()->barsStandbys() && askerData != kLossAccepted)
        return Refusal::NotAVoter; // D4
    if (m_released.covers(asker, term.value_or(kForEver)))
        return Refusal::Released; // V6
    if (m_votes.promise().isStartingUp(m_clock.now()) || !m_transition.isOver())
        return Refusal::Starting; // V3, T4
    if ((m_mandate && !mutated(Mutation::EngagedMachineVotes)) || m_candidacy)
        return Refusal::Engaged; // V1
    if (m_clock.now() < m_votes.promise().freeAt(asker) && !mutated(Mutation::NoPreVote))
        return Refusal::Promised; // V1
    if (m_clock.now() < m_votes.irrevocableUntil() && m_votes.promise().holder() != asker)
        return Refusal::Promised; // U5
    // D13: a machine that waits will campaign later, so it does not give up its newer data.
    const bool isEligible = m_cleanStopWait.isWaiting() || standingRefusal().empty();
    if (const std::optional<Refusal> refusal
        = m_dataJudge.dataRefusal(asker, askerData, dataFrom, isEligible))
        return refusal;
    if (term && *term < m_votes.term())
        return Refusal::OlderTerm; // V2
    if (term && *term == m_votes.term() && m_votes.votedFor() != asker)
        return Refusal::Voted; // V2
    return std::nullopt;
}

/// C2: how long until this machine could grant @p asker. Zero names no time.
Duration ElectionEngine::freeIn(const NodeIncarnation &asker, Refusal refusal) const
{
    switch (refusal) {
    case Refusal::OlderSet:
    case Refusal::NotAVoter:
    case Refusal::Released:
    case Refusal::OlderTerm:
    case Refusal::Voted:
    case Refusal::OlderData:
        return 0ms;
    case Refusal::ReadingData: // Before the turn of the next in line, or they meet
        return m_timing.stagger / 4;
    case Refusal::Amnesia:
        return std::max(m_timing.heartbeat, m_votes.promise().startUpUntil() - m_clock.now());
    case Refusal::Engaged:
        if (m_mandate)
            return std::max<Duration>(m_mandate->lease.until() - m_clock.now(), m_timing.heartbeat);
        break;
    case Refusal::Starting:
    case Refusal::Promised:
        break;
    }
    return std::max<Duration>(
        std::max(m_votes.promise().freeAt(asker), m_votes.irrevocableUntil()) - m_clock.now(),
        m_transition.isOver() ? Duration(1us) : m_timing.heartbeat);
}

void ElectionEngine::onMessage(const Received &event, const PreVote &message)
{
    answerQuestion(event.from, message);
}

/// Whoever asks while the data are being read is answered once more when they have been.
void ElectionEngine::answerQuestion(const NodeIncarnation &from, const PreVote &message)
{
    const std::optional<Refusal> refusal
        = voteRefusal(from, std::nullopt, message.set, message.data, m_local.freeSince());
    m_heldQuestion.reset();
    if (refusal == Refusal::ReadingData)
        m_heldQuestion = HeldQuestion{from, message};
    PreVoteReply reply;
    reply.nonce = message.nonce;
    reply.term = m_votes.term();
    reply.granted = !refusal;
    reply.why = refusal;
    if (refusal)
        reply.freeIn = freeIn(from, *refusal);
    else
        m_preVoter.makeWayFor(from.machine);
    reply.set = m_cluster.set();
    reply.isLearner = !refusal && m_local.votesAsLearner(message.data);
    m_outbox.trace([&] {
        return "pre-vote request from " + from.machine.value() + ": "
            + (refusal ? toText(*refusal) + (", retry in " + milliseconds(reply.freeIn)) : "free")
            + " -> " + (refusal ? "refuse" : "grant");
    });
    m_outbox.send(from, std::move(reply));
}

/// D2: a majority was free when it answered the pre-vote, so whoever was master has ended by now.
/// What that one had confirmed with this machine's help is found by a reading that begins now.
void ElectionEngine::onMessage(const Received &event, const RequestVote &message)
{
    answerRequest(event.from, message, m_clock.now());
}

void ElectionEngine::answerRequest(
    const NodeIncarnation &from, const RequestVote &message, Instant arrivedAt)
{
    const std::optional<Refusal> refusal
        = voteRefusal(from, message.term, message.set, message.data, arrivedAt);
    // A reading that has found the data absent is final for this request (D10).
    if (refusal == Refusal::ReadingData
        && (!m_local.lastRead() || m_local.lastRead()->askedAt < arrivedAt)) {
        m_heldRequest = HeldRequest{from, message, arrivedAt};
        m_outbox.requestDataRead();
        return;
    }
    m_outbox.trace([&] {
        return "vote request from " + from.machine.value() + " for term " + number(message.term)
            + ", own term " + number(m_votes.term()) + ": " + (refusal ? toText(*refusal) : "free")
            + " -> " + (refusal ? "refuse" : "grant");
    });
    if (refusal) {
        m_outbox.send(from, VoteReply{m_votes.term(), false, refusal, m_cluster.set()});
        return;
    }
    if (!mutated(Mutation::OwnPromiseNotRechecked))
        m_preVoter.endCampaign();
    // V2: term and vote are durable before the answer leaves; V1: the promise holds from now on.
    if (message.term > m_votes.term())
        m_votes.setTerm(message.term, from, true, "vote for " + from.machine.value());
    m_preVoter.forgetCrossings();
    if (!mutated(Mutation::VoteMakesNoPromise))
        m_votes.promiseTo(from, message.term, message.promise);
    // D18: the candidate may still lose, and an outdated copy must not count in the next election.
    if (m_local.beginsNewDatabase(message.data)
        && (!m_dataJudge.isDatabaseOutdated() || mutated(Mutation::OutdatedCopyVotesItselfIn)))
        m_local.endLearning("the cluster begins with a new database");
    m_outbox.send(from,
        VoteReply{message.term, true, std::nullopt, m_cluster.set(),
            m_local.votesAsLearner(message.data)});
}

/// V5: a majority chose the sender of a heartbeat, so it is acknowledged whatever this machine
/// promised.
void ElectionEngine::onMessage(const Received &event, const Heartbeat &message)
{
    if (m_recovery)
        return; // V4
    const NodeIncarnation &from = event.from;
    const bool isReleased = m_released.covers(from, message.term);
    if (m_mandate) {
        if (isReleased || message.term < m_mandate->heartbeatTerm) {
            m_knownMaster.refuseHeartbeat(from, message, isReleased ? "released" : "engaged");
            return;
        }
        // U4: a suspended service does nothing, so another master is no split brain.
        if (m_mandate->suspension) {
            if (isSuspended())
                startFencing(from.machine.value() + " is master in term " + number(message.term));
            return;
        }
        // M4: two machines hold mandates. An assumption broke, and the younger mandate stays.
        m_twoMastersUntil = m_clock.now() + kTwoMastersShown;
        m_outbox.raiseAlarm(ElectionAlarm::TwoMasters, from.machine, message.term,
            "heartbeat from " + from.machine.value() + " for term " + number(message.term)
                + " while this machine is master with term " + number(m_mandate->heartbeatTerm)
                + ": possible split brain, caused by a faulty clock, state file or stop command -> "
                  "stopping by force");
        if (isLeading())
            startFencing(
                "heartbeat from " + from.machine.value() + " for term " + number(message.term));
        return;
    }
    // M4: the machine voted for still heartbeats its old term while it collects the votes for the
    // new one. Where another has won that term since and was promised to, the vote says nothing
    // any more: a late heartbeat must not take that promise's place.
    const bool isPromisedElsewhere = m_votes.promise().holder()
        && m_votes.promise().holder() != from && !mutated(Mutation::OldTermTakesPromise);
    const bool isOldTermOfOurs
        = message.term < m_votes.term() && m_votes.votedFor() == from && !isPromisedElsewhere;
    if (isReleased || (message.term < m_votes.term() && !isOldTermOfOurs)) {
        m_knownMaster.refuseHeartbeat(from, message, isReleased ? "released" : "older term");
        return;
    }
    // T4: this machine cannot tell whether a master was elected in the other way meanwhile.
    if (message.isResuming && !m_transition.isOver()) {
        m_knownMaster.refuseHeartbeat(from, message, "the election method has changed");
        return;
    }
    m_transition.end();
    considerTransition();
    if (m_candidacy)
        giveUp("a heartbeat was accepted");
    if (!mutated(Mutation::OwnPromiseNotRechecked))
        m_preVoter.endCampaign();
    // M3's and M6's extra turns let the others go first, and one of them did.
    m_preVoter.setExtraTurns(0);
    m_preVoter.forgetCrossings();
    m_nominee.endCall();
    m_preVoter.holdBackUntil(Instant::min()); // V4: what was waited for has come.
    m_dataJudge.endLossAcceptance();
    if (message.term > m_votes.term())
        m_votes.setTerm(
            message.term, std::nullopt, false, "heartbeat from " + from.machine.value());
    m_votes.promiseTo(from, message.term, message.promise);
    if (message.isResuming && m_replicas.isSynchronous())
        m_votes.makePromiseIrrevocable();
    if (m_knownMaster.current() != from)
        m_heldUpBy.clear();
    m_knownMaster.follow(from, message.term, m_votes.promise().until() - m_clock.now());
    m_outbox.compareTimes(
        m_self.machine, m_timing.promise, from.machine, message.promise, m_votes.term());
    m_knownMaster.acknowledge(from, message);
    m_restarts.recordHeartbeat(message);
    m_cleanStopWait.recordHeartbeat(from.machine, message.term);
    m_local.considerCaughtUp(from.machine, message);
    // The status goes along with the acknowledgement: one packet and one wake-up at both ends, and
    // followers that speak at the same moment wake each other once.
    if (m_clock.now() >= m_clock.lastTickAt() + m_timing.heartbeat / 2)
        m_clock.scheduleTick(m_clock.now());
}

/// V6: @p released says that an incarnation is not engaged and never will be in a term up to upTo.
void ElectionEngine::takeIn(
    const ReleasedIncarnation &released, const std::optional<NodeId> &successor, bool isRelayed)
{
    if (released.node == m_self)
        return; // Nobody knows better than this incarnation what it has given up.
    const bool isNews = m_released.note(released);
    const bool wasPromised = m_clock.now() < m_votes.promise().freeForAll();
    const bool isPromiseMatched = m_votes.forgetPromise(released);
    m_cleanStopWait.recordRelease(released);
    m_knownMaster.handleRelease(released);
    const bool isSuccessorNews = successor && (isNews || isPromiseMatched);
    if (isSuccessorNews)
        m_nominee.callElection(m_clock.now() + m_timing.failoverWithin);
    if (!isNews && !isPromiseMatched)
        return;
    m_outbox.trace([&] {
        return "lease released by " + released.node.machine.value() + " up to term "
            + (released.upTo == kForEver ? "any" : number(released.upTo))
            + (isPromiseMatched ? ": free to vote again" : ": no effect here")
            + (successor ? ", successor " + successor->value() : "")
            + (isRelayed ? " (relayed)" : "");
    });
    if (m_mandate || m_candidacy || m_recovery || m_clock.now() < m_votes.promise().freeForAll())
        return;
    // C1 counts from when this machine became free, C2 asks sooner for news. M6: the successor has
    // the turn at once, everyone else two turns later.
    const bool isFreedNow = isPromiseMatched && wasPromised;
    if (!isFreedNow && !m_preVoter.isAsking() && !isSuccessorNews)
        return;
    if (!isFreedNow && !successor && !mutated(Mutation::ReleaseDropsAnswers)) {
        // The answers to the open rounds may be older than the released term.
        if (released.upTo != kForEver)
            m_highestAnswer = std::max(m_highestAnswer, released.upTo);
        return m_preVoter.askAgain();
    }
    m_preVoter.startTurn(successor ? 2 : 0);
    if (successor == m_self.machine)
        m_preVoter.takeTurnNow();
}

void ElectionEngine::onMessage(const Received &event, const Released &message)
{
    handleRelease({{event.from.machine, message.incarnation}, message.upTo},
        message.successor ? std::optional(Nomination{*message.successor, message.acceptsLoss})
                          : std::nullopt,
        false);
}

void ElectionEngine::handleRelease(const ReleasedIncarnation &released,
    const std::optional<Nomination> &nomination, bool isRelayed)
{
    // A nomination takes effect once, however often it is relayed, and ends with the next election.
    const bool isNew
        = nomination && released.upTo >= m_votes.term() && !m_nominee.isNamedBy(released);
    const bool namesSuccessor = isNew || (nomination && !isRelayed);
    takeIn(
        released, namesSuccessor ? std::optional(nomination->successor) : std::nullopt, isRelayed);
    if (!isNew)
        return;
    m_nominee.record(nomination->successor, nomination->acceptsLoss, released);
    // M6: the successor may still be making way for this master, if it has missed its heartbeats.
    if (nomination->successor == m_self.machine && !mutated(Mutation::SuccessorHeldBack))
        m_preVoter.holdBackUntil(Instant::min());
    // M7: the operator's consent covers only the election that follows this release.
    if (nomination->acceptsLoss && nomination->successor == m_self.machine
        && !m_knownMaster.current() && !m_candidacy)
        m_dataJudge.acceptLoss(m_nominee.calledUntil(), released.upTo);
}

} // namespace clustd::election
