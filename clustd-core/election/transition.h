#pragma once

#include "election/voter_set.h"

#include <optional>
#include <string>
#include <vector>

namespace clustd::election {

/// T4: this machine elects masters in another way than when it last took part. Those that took part
/// with it may still hold the role by the former way, so it neither votes nor serves until they
/// have come over as well: a majority where votes decided, since the rest can elect nobody; else
/// all.
class Transition
{
public:
    /// @param stored nothing, or of a release that did not store how it elected: there is none
    /// @param elector the present way, as in Commitment
    Transition(const std::optional<DurableState> &stored, const std::string &elector, NodeId self);

    [[nodiscard]] bool isOver() const { return m_previousMethod.empty(); }
    /// @p id takes part in the present way.
    void noteHere(const NodeId &id);
    /// @p id may have gone back to the former way.
    void noteGone(const NodeId &id);
    /// Who was elected in the present way was so by machines that had waited themselves.
    void end() { m_previousMethod.clear(); }
    /// A person says that these will never hold the role again.
    void giveUp(const std::vector<NodeId> &gone);

    /// Who has not come yet; more than have to, where votes decided.
    [[nodiscard]] std::vector<NodeId> waitingFor() const;
    /// For people; only while it is not over.
    [[nodiscard]] std::string text() const;

private:
    [[nodiscard]] bool hasSwitched(const NodeId &id) const;
    void endIfEnoughSwitched();

    std::string m_previousMethod; ///< Empty: over
    SharedVoterSet m_previousVoters; ///< Null unless votes decided
    std::vector<NodeId> m_previousMachines;
    std::vector<NodeId> m_switched;
    std::vector<NodeId> m_declaredGone;
};

/// Commitment::elector where the machines vote, and where there are two and no quorum.
inline constexpr const char *kByVotes = "votes";
inline constexpr const char *kNaively = "naive";

} // namespace clustd::election
