#pragma once

#include "election/campaign.h"
#include "election/cluster_members.h"
#include "election/local_machine.h"
#include "election/nominee.h"
#include "election/step_clock.h"
#include "util/random.h"

#include <cstdint>
#include <optional>

namespace clustd::election {

/// The steps before a candidacy: this machine waits for its turn (C1), and then asks for pre-
/// votes (C2). It makes way for machines that should win instead (C5).
class PreVoter
{
public:
    PreVoter(const StepClock &clock, const ClusterMembers &cluster, const LocalMachine &local,
        const Nominee &nominee);

    [[nodiscard]] bool hasTurn() const { return m_turn.has_value(); }
    [[nodiscard]] bool isAsking() const { return m_question.has_value(); }
    [[nodiscard]] bool isActive() const { return hasTurn() || isAsking(); }
    void endCampaign();
    /// Ends the campaign because this machine may no longer become a candidate.
    void withdraw();

    // The turn
    /// The number of eligible, reachable machines that come before this one.
    [[nodiscard]] std::size_t rank() const;
    /// Abandons any pre-vote, and waits one turn for each better machine plus @p extra turns.
    void startTurn(unsigned extra);
    void takeTurnNow() { m_turn = Turn{m_clock.now(), 0, false}; }
    /// Requires hasTurn().
    void delayTurn(Duration delay) { m_turn->since += delay; }
    /// Abandons any pre-vote. A wait for the turn begins again.
    void postponeTurn();
    /// Lengthens every wait until the next pre-vote, so that other machines go first (M3, M6).
    void setExtraTurns(unsigned count) { m_extraTurns = count; }
    /// When the next round of the pre-vote is due, or kNever.
    [[nodiscard]] Instant dueAt() const;

    // The pre-vote
    /// Opens a round whose answers count until @p deadline at the latest.
    [[nodiscard]] PreVoteRound &openRound(Random &random, Instant deadline);
    /// Returns null unless the round is open.
    [[nodiscard]] PreVoteRound *findRound(std::uint64_t nonce);
    void scheduleRetry(const PreVoteRound &round) { m_question->scheduleBy(round, m_clock.now()); }
    /// Repeats the pre-vote in this machine's turn. The open rounds still count. Requires
    /// isAsking().
    void askAgain() { m_question->scheduleAfresh({m_clock.now(), m_extraTurns}); }
    /// Ends the pre-vote after a majority has granted @p round, and destroys that round. Returns
    /// true if this machine yields and asks again later, which a chosen successor never does.
    [[nodiscard]] bool finishOrYield(const PreVoteRound &round, bool isChosen);
    /// When the latest round ends, or kNever.
    [[nodiscard]] Instant endAt() const { return m_question ? m_question->endAt() : kNever; }
    void checkTimeout();

    // Other candidates
    /// Gives the machine whose pre-vote was just granted time to win over slow links (C5, M6).
    void makeWayFor(const NodeId &asker);
    void forgetCrossings() { m_crossedPreVotes = {}; }
    void holdBackUntil(Instant time) { m_standFrom = time; }
    /// No campaign may begin before this time.
    [[nodiscard]] Instant heldBackUntil() const { return m_standFrom; }

private:
    const StepClock &m_clock;
    const ClusterMembers &m_cluster;
    const LocalMachine &m_local;
    const Nominee &m_nominee;

    // At most one of these two is set.
    std::optional<Turn> m_turn;
    std::optional<Question> m_question;

    CrossedPreVotes m_crossedPreVotes;
    Instant m_standFrom = Instant::min();
    unsigned m_extraTurns = 0;
};

} // namespace clustd::election
