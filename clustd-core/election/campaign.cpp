#include "election/campaign.h"

#include "election/quorum.h"

namespace clustd::election {

Question::Question(std::uint64_t nonce, Instant endAt, SharedVoterSet set)
    : m_nonce(nonce)
    , m_endAt(endAt)
    , m_set(std::move(set))
{
}

void Question::grant(const NodeId &voter, bool isLearner)
{
    if (isLearner)
        m_learners.push_back(voter);
    note(voter, Instant::min());
}

void Question::refuse(const NodeId &voter, Instant freeAt)
{
    note(voter, freeAt);
}

void Question::note(const NodeId &voter, Instant freeAt)
{
    for (auto &[id, at] : m_freeAt) {
        if (id == voter) {
            at = freeAt;
            return;
        }
    }
    m_freeAt.emplace_back(voter, freeAt);
}

bool Question::isGranted() const
{
    return majorityFreeAt() == Instant::min();
}

Instant Question::majorityFreeAt() const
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
    if (m_learners.empty() || !m_set->toleratesLearners(m_learners.size()))
        return withoutLearners;
    Instant allFreeAt = Instant::min();
    for (const Member &member : m_set->members())
        allFreeAt = std::max(allFreeAt, freeAt(member.id));
    return std::min(withoutLearners, allFreeAt);
}

} // namespace clustd::election
