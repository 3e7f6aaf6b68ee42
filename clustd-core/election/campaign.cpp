#include "election/campaign.h"

#include "election/mutation.h"
#include "election/quorum.h"

namespace clustd::election {

PreVoteRound::PreVoteRound(std::uint64_t nonce, Instant askedAt, Instant endAt, SharedVoterSet set)
    : m_nonce(nonce)
    , m_askedAt(askedAt)
    , m_endAt(endAt)
    , m_set(std::move(set))
{
}

void PreVoteRound::grant(const NodeId &voter, bool isLearner, Instant now)
{
    if (isLearner)
        m_learners.push_back(voter);
    note(voter, Instant::min(), now);
}

void PreVoteRound::refuse(const NodeId &voter, Instant freeAt, Instant now)
{
    note(voter, freeAt, now);
}

void PreVoteRound::note(const NodeId &voter, Instant freeAt, Instant now)
{
    for (auto &[id, at] : m_freeAt) {
        if (id == voter) {
            at = freeAt;
            return;
        }
    }
    m_freeAt.emplace_back(voter, freeAt);
    m_roundTrip = now - m_askedAt;
}

bool PreVoteRound::isGranted() const
{
    return majorityFreeAt() == Instant::min();
}

Instant PreVoteRound::majorityFreeAt() const
{
    const auto freeAt = [this](const NodeId &voter) {
        for (const auto &[id, at] : m_freeAt) {
            if (id == voter)
                return at;
        }
        return kNever;
    };
    const Instant withoutLearners = earliestOfMajority(*m_set, [&](const NodeId &voter) {
        return std::ranges::count(m_learners, voter) == 0 ? freeAt(voter) : kNever;
    });
    if (m_learners.empty() || !electsUnanimously(*m_set, m_learners))
        return withoutLearners;
    Instant allFreeAt = Instant::min();
    for (const Member &member : m_set->members())
        allFreeAt = std::max(allFreeAt, freeAt(member.id));
    return std::min(withoutLearners, allFreeAt);
}

PreVoteRound &Question::open(PreVoteRound round, Instant repeatAt)
{
    std::erase_if(
        m_rounds, [&](const PreVoteRound &old) { return old.endAt() <= round.askedAt(); });
    m_next = Turn{repeatAt, 0, false};
    return m_rounds.emplace_back(std::move(round));
}

PreVoteRound *Question::find(std::uint64_t nonce, Instant now)
{
    const auto round = std::ranges::find(m_rounds, nonce, &PreVoteRound::nonce);
    return round != m_rounds.end() && now < round->endAt() ? &*round : nullptr;
}

void Question::scheduleBy(const PreVoteRound &round, Instant now)
{
    const Instant freeAt = round.majorityFreeAt();
    if (freeAt == kNever || round.askedAt() < m_scheduledByRoundAt)
        return;
    m_scheduledByRoundAt = round.askedAt();
    m_next = Turn{std::max(freeAt, now + Duration(1))};
}

void Question::scheduleAfresh(const Turn &turn)
{
    m_scheduledByRoundAt = m_rounds.back().askedAt() + Duration(1);
    m_next = turn;
}

bool CrossedPreVotes::decideToYield(const PreVoteRound &round)
{
    m_hasYielded = !m_hasYielded && m_grantedAt >= round.askedAt() - round.roundTrip()
        && !mutated(Mutation::NobodyYields);
    return m_hasYielded;
}

} // namespace clustd::election
