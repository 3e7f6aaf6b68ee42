#include "election/vote_record.h"

#include "election/kept_set.h"
#include "election/mutation.h"
#include "election/trace_text.h"
#include "election/transition.h"

#include <algorithm>
#include <utility>

namespace clustd::election {

VoteRecord::VoteRecord(const StepClock &clock, Outbox &outbox, NodeId self,
    const std::optional<DurableState> &stored, Instant quietStartUntil)
    : m_clock(clock)
    , m_outbox(outbox)
    , m_self(std::move(self))
    , m_promise(quietStartUntil)
{
    if (!stored)
        return;
    m_term = stored->term;
    m_commitment = stored->commitment;
    if (hasVoters(stored))
        m_votedFor = stored->votedFor;
}

void VoteRecord::setTerm(
    Term term, std::optional<NodeIncarnation> votedFor, bool isVote, const std::string &why)
{
    const Term before = m_term;
    m_term = term;
    m_votedFor = std::move(votedFor);
    if (!isVote || !mutated(Mutation::VotesNotDurable))
        m_outbox.requestWrite();
    m_outbox.notice(EventKind::TermChanged, m_self, term,
        why + ": term " + number(before) + " -> " + number(term));
}

void VoteRecord::promiseTo(const NodeIncarnation &to, Term term, Duration span)
{
    if (span <= Duration::zero() || mutated(Mutation::PromiseOfOwnFile))
        span = m_clock.timing().promise;
    span = std::min(span, kPromiseMax);
    // A promise of the previous incarnation may hold until the quiet start has ended.
    if (span > m_commitment.promise || !m_promise.isStartingUp(m_clock.now()))
        m_commitment.promise = span;
    if (!isPromiseStored())
        m_outbox.requestWrite();
    m_promise.make(to, term, m_clock.now() + span);
}

bool VoteRecord::isPromiseStored() const
{
    const std::optional<DurableState> &stored = m_outbox.gate().durable();
    return stored && m_commitment.promise <= stored->commitment.promise;
}

bool VoteRecord::hasJustStarted() const
{
    return m_promise.startUpUntil()
        > m_clock.now() + m_clock.timing().heartbeat + m_clock.timing().stagger;
}

bool VoteRecord::recordElectionMethod()
{
    if (m_commitment.elector == kByVotes)
        return false;
    m_commitment.others.clear();
    return !std::exchange(m_commitment.elector, kByVotes).empty();
}

} // namespace clustd::election
