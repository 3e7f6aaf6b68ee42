#pragma once

#include "election/effects.h"
#include "election/timing.h"

#include <optional>
#include <string>
#include <vector>

namespace clustd::election {

/// V4: whoever names nobody else is dialled by others that know it, if there are any. This is
/// longer than anybody's pause between two attempts (link::kRedialMax), and one that waits for its
/// end.
inline constexpr Duration kListenForOthers = std::chrono::seconds(10);

/// J3: the term rises by this much when the only voter is replaced. Its predecessor may have been
/// elected many times without the knowledge of the others, and fencing tokens must not fall.
inline constexpr std::uint64_t kTermsSkippedByAdoption = 1'000'000;

/// V4: how a machine without a state file learns what it may have promised before.
/// It exists only until the state is known; the engine asks nothing else of such a machine.
class Recovery
{
public:
    /// @param firstNonce of the first question; the following ones count up from it.
    /// @param start of the machine
    /// @param hasLeft see Commitment::hasLeft
    Recovery(std::uint64_t firstNonce, Instant start, bool hasLeft = false)
        : m_firstNonce(firstNonce)
        , m_start(start)
        , m_hasLeft(hasLeft)
    {
    }

    /// The next question. Answers to any question so far count.
    [[nodiscard]] Recover nextQuestion();
    [[nodiscard]] std::uint64_t questions() const { return m_questions; }

    /// Whose answers are needed: the other machines of the file and of every set that was heard of,
    /// and strangers that may know more, less those that a person gave up.
    [[nodiscard]] std::vector<NodeId> required(const WantedChanged &file, const NodeId &self) const;

    void noteSet(const SharedVoterSet &set);
    /// Members of all sets that were heard of.
    [[nodiscard]] const std::vector<NodeId> &known() const { return m_known; }
    /// S5: @p id, which neither file nor set names, says that @p set is in force. Where that set
    /// names this machine, the file may be an old one: nothing of it is believed, but it is waited
    /// for.
    void noteStranger(const NodeId &id, const SharedVoterSet &set);
    void noteAnswer(const NodeId &from, const RecoverReply &reply);
    void adopt(const std::vector<NodeId> &gone);

    /// S6: the only cluster that all who were heard are of; nothing where there are several.
    [[nodiscard]] std::optional<Identity> onlyCluster() const;

    struct Outcome
    {
        DurableState state;
        std::string why; ///< "(a) n1 is master with a lease", ...
    };
    /// The state to store, as soon as (a), (b) or (c) holds.
    [[nodiscard]] std::optional<Outcome> outcome(
        const WantedChanged &file, const NodeId &self, Instant now) const;
    /// (c): nobody is known, and somebody may yet turn up.
    [[nodiscard]] bool isListening(
        const WantedChanged &file, const NodeId &self, Instant now) const;

    /// Whether a master has issued one of the sets that were heard of.
    [[nodiscard]] bool knowsOfMaster() const;
    /// J3: the others know this machine as the only voter. They cannot tell what its predecessor
    /// decided alone, or whether it still runs. It waits until an administrator adopts its own id.
    [[nodiscard]] bool replacesOnlyVoter(const NodeId &self) const;
    /// J3: this would be a first start, but the machine has left a cluster. It waits in the same
    /// way.
    [[nodiscard]] bool isBarredFromFirstStart(const WantedChanged &file, const NodeId &self) const;

    /// T3: what the asker has forgotten may have been promised to any of those that answered.
    [[nodiscard]] Duration longestPromise() const { return m_longestPromise; }

    /// Required machines that are silent, or that have no file while others have one.
    [[nodiscard]] std::vector<NodeId> waitingFor(
        const WantedChanged &file, const NodeId &self) const;

private:
    struct Answer
    {
        NodeId from;
        RecoverReply reply;
    };

    struct Stranger
    {
        NodeId id;
        SharedVoterSet set;
    };

    [[nodiscard]] const RecoverReply *answerOf(const NodeId &id) const;
    [[nodiscard]] bool isCredible(const Stranger &stranger, const NodeId &self) const;
    /// The state that those have who are of @p cluster, or of none that is known.
    [[nodiscard]] std::optional<DurableState> heardOf(const Identity &cluster) const;
    [[nodiscard]] bool isKnownAsOnlyVoter(const NodeId &self) const;
    [[nodiscard]] bool isFirstStart(const WantedChanged &file, const NodeId &self) const;

    std::uint64_t m_firstNonce;
    Instant m_start;
    bool m_hasLeft;
    Duration m_longestPromise{};
    std::uint64_t m_questions = 0;
    std::vector<Answer> m_answers; ///< The last of each machine
    std::vector<NodeId> m_known;
    std::vector<Stranger> m_strangers; ///< The last word of each
    std::vector<NodeId> m_gone;
    std::vector<SharedVoterSet> m_newestSets; ///< One of each cluster (S6)
};

} // namespace clustd::election
