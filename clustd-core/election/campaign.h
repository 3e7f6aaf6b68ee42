#pragma once

#include "election/timing.h"
#include "election/vote_tally.h"

#include <optional>
#include <utility>
#include <vector>

namespace clustd::election {

/// C1: a machine that may stand waits for its turn.
struct Turn
{
    Instant since; ///< When its promise was over and it was eligible
    unsigned extra = 0; ///< Further turns to let pass (M3, M6: two)
    bool isBySeniority = true; ///< False: at `since`, whatever the rank (M6's successor, or after a
                               ///< blind question)

    [[nodiscard]] Instant dueAt(std::size_t rank, Duration stagger) const
    {
        const auto turns = isBySeniority ? Duration::rep(rank + extra) : Duration::rep(extra);
        return since + turns * stagger;
    }
};

/// C2: one round of the pre-vote, with the answers that it has received.
class PreVoteRound
{
public:
    /// @param endAt when its answers cease to count
    PreVoteRound(std::uint64_t nonce, Instant askedAt, Instant endAt, SharedVoterSet set);

    [[nodiscard]] std::uint64_t nonce() const { return m_nonce; }
    [[nodiscard]] Instant askedAt() const { return m_askedAt; }
    [[nodiscard]] Instant endAt() const { return m_endAt; }
    /// The longest time until a voter's first answer. A second answer has waited for a disk.
    [[nodiscard]] Duration roundTrip() const { return m_roundTrip; }

    /// @param isLearner see VoteTally::count()
    void grant(const NodeId &voter, bool isLearner, Instant now);
    /// @p voter refused, and will be free at @p freeAt; kNever if it named no time.
    void refuse(const NodeId &voter, Instant freeAt, Instant now);

    [[nodiscard]] bool isGranted() const;
    /// When a majority will be free, once the answers of a majority say so; else kNever.
    [[nodiscard]] Instant majorityFreeAt() const;

private:
    void note(const NodeId &voter, Instant freeAt, Instant now);

    std::uint64_t m_nonce;
    Instant m_askedAt;
    Instant m_endAt;
    Duration m_roundTrip{};
    SharedVoterSet m_set;
    std::vector<std::pair<NodeId, Instant>> m_freeAt; ///< Instant::min() for a grant
    std::vector<NodeId> m_learners;
};

/// C2: the pre-vote, a question that changes no term (Ongaro 2014, §9.6). It is repeated at the
/// pace of a fast network, so on a slow one several rounds are open at once.
class Question
{
public:
    /// Opens @p round. Unless its answers name a time, the next one is due at @p repeatAt.
    PreVoteRound &open(PreVoteRound round, Instant repeatAt);
    /// Returns null if there is no such round, or if it has ended.
    [[nodiscard]] PreVoteRound *find(std::uint64_t nonce, Instant now);
    /// When the latest round ends.
    [[nodiscard]] Instant endAt() const { return m_rounds.back().endAt(); }

    /// The turn to ask again.
    [[nodiscard]] const std::optional<Turn> &next() const { return m_next; }
    /// Sets it as the refusals of @p round say, unless a later round has already done so.
    void scheduleBy(const PreVoteRound &round, Instant now);
    /// Sets it to @p turn. The refusals of the rounds so far no longer change it.
    void scheduleAfresh(const Turn &turn);

private:
    std::vector<PreVoteRound> m_rounds;
    std::optional<Turn> m_next;
    Instant m_scheduledByRoundAt = Instant::min();
};

/// C5: on slow links, two pre-votes can cross and both succeed, which would split the vote. The
/// machine that ranks lower then yields, but never twice in a row.
class CrossedPreVotes
{
public:
    /// This machine has granted the pre-vote of a machine that ranks before it.
    void recordGrant(Instant now) { m_grantedAt = now; }
    /// Decides whether this machine yields although @p round was granted.
    [[nodiscard]] bool decideToYield(const PreVoteRound &round);

private:
    Instant m_grantedAt = Instant::min();
    bool m_hasYielded = false;
};

/// C2, C3: from the decision to stand for a term until it is won or given up.
struct Candidacy
{
    Candidacy(Term ofTerm, SharedVoterSet set, Instant since)
        : term(ofTerm)
        , tally(std::move(set))
        , begunAt(since)
    {
    }

    Term term;
    VoteTally tally;
    Instant endsAt = kNever; ///< U5: votes that come later do not count.
    Instant begunAt; ///< Own vote and own data must be as of then, or later
    std::optional<Instant>
        askedAt; ///< Just before RequestVote was sent; nothing while the own vote is written
};

} // namespace clustd::election
