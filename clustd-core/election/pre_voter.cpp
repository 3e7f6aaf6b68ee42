#include "election/pre_voter.h"

#include "election/mutation.h"

#include <algorithm>

namespace clustd::election {

PreVoter::PreVoter(const StepClock &clock, const ClusterMembers &cluster, const LocalMachine &local,
    const Nominee &nominee)
    : m_clock(clock)
    , m_cluster(cluster)
    , m_local(local)
    , m_nominee(nominee)
{
}

void PreVoter::endCampaign()
{
    m_turn.reset();
    m_question.reset();
}

void PreVoter::withdraw()
{
    m_turn.reset();
    const bool isKept = mutated(Mutation::OwnPromiseNotRechecked) && m_question
        && m_clock.now() < m_question->endAt();
    if (!isKept)
        m_question.reset();
}

std::size_t PreVoter::rank() const
{
    return m_cluster.peers().rankOf(
        m_local.standing(), 2 * m_clock.timing().heartbeat, m_clock.now());
}

void PreVoter::startTurn(unsigned extra)
{
    m_question.reset();
    m_turn = Turn{m_clock.now(), extra + m_extraTurns};
}

void PreVoter::postponeTurn()
{
    if (m_turn)
        m_turn->since = m_clock.now();
    m_question.reset();
}

Instant PreVoter::dueAt() const
{
    const std::optional<Turn> &turn = m_question ? m_question->next() : m_turn;
    return turn ? turn->dueAt(rank(), m_clock.timing().stagger) : kNever;
}

PreVoteRound &PreVoter::openRound(Random &random, Instant deadline)
{
    m_turn.reset();
    m_extraTurns = 0;
    const Duration usual = std::max(2 * m_clock.timing().rtt, m_clock.timing().heartbeat / 2);
    const Duration span = mutated(Mutation::LateAnswersDropped)
        ? usual
        : std::max(usual, std::min(m_clock.timing().campaign, m_clock.timing().fence));
    const std::uint64_t nonce = random.next() >> 1U;
    // Repeat the round in case too few voters answer, or they name no time. The delay is random, so
    // that two machines do not keep colliding.
    const Instant repeatAt = m_clock.now() + usual + m_clock.timing().stagger / 2
        + random.upTo(m_clock.timing().stagger);
    if (!m_question)
        m_question.emplace();
    return m_question->open(
        {nonce, m_clock.now(), std::min(m_clock.now() + span, deadline), m_cluster.set()},
        repeatAt);
}

PreVoteRound *PreVoter::findRound(std::uint64_t nonce)
{
    return m_question ? m_question->find(nonce, m_clock.now()) : nullptr;
}

bool PreVoter::finishOrYield(const PreVoteRound &round, bool isChosen)
{
    const bool yields = !isChosen && m_crossedPreVotes.decideToYield(round);
    if (yields)
        m_turn = Turn{m_clock.now() + round.roundTrip() + m_clock.timing().write, 0, false};
    m_question.reset();
    return yields;
}

void PreVoter::checkTimeout()
{
    if (m_question && m_clock.now() >= m_question->endAt()) {
        m_turn = m_question->next();
        m_question.reset();
    }
}

void PreVoter::makeWayFor(const NodeId &asker)
{
    const Peer *peer = m_cluster.findPeer(asker);
    const bool hasWaited = m_standFrom + m_clock.timing().promise > m_nominee.awaitedUntil();
    if (m_nominee.isNamedSuccessor(asker) && !hasWaited
        && !mutated(Mutation::DistantSuccessorOvertaken))
        m_standFrom = m_clock.now() + m_clock.timing().campaign;
    else if (peer && peer->isEligible && m_cluster.peers().precedes(*peer, m_local.standing()))
        m_crossedPreVotes.recordGrant(m_clock.now());
}

} // namespace clustd::election
