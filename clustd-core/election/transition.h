#pragma once

#include "election/voter_set.h"

#include <optional>
#include <string>
#include <vector>

namespace clustd::election {

/// Tracks a change of the election method, such as from quorum to etcd (T4). A machine that still
/// uses the previous method may be master, so this machine neither votes nor serves until the
/// others have switched too. After a quorum election a majority is enough, because the rest cannot
/// elect a master. Otherwise all machines must switch.
class Transition
{
public:
    /// @param stored the stored state. If there is none, or its release did not record the election
    /// method, no transition is needed.
    /// @param elector the current election method, as in Commitment::elector
    Transition(const std::optional<DurableState> &stored, const std::string &elector, NodeId self);

    [[nodiscard]] bool isOver() const { return m_previousMethod.empty(); }
    /// Records that machine @p id uses the current election method.
    void noteHere(const NodeId &id);
    /// Records that machine @p id may have returned to the previous election method.
    void noteGone(const NodeId &id);
    /// Ends the transition. Call this once a master has been elected by the current method, because
    /// the machines that elected it have already waited.
    void end() { m_previousMethod.clear(); }
    /// Stops waiting for the machines in @p gone, which an operator has declared permanently gone.
    void giveUp(const std::vector<NodeId> &gone);

    /// The machines that have not switched yet. After a quorum election, not all of them need to.
    [[nodiscard]] std::vector<NodeId> waitingFor() const;
    /// Explains to users what this machine is waiting for. Valid only until isOver().
    [[nodiscard]] std::string text() const;

private:
    [[nodiscard]] bool hasSwitched(const NodeId &id) const;
    void endIfEnoughSwitched();

    std::string m_previousMethod; ///< Empty once the transition is over.
    SharedVoterSet m_previousVoters; ///< Null unless the previous method was the quorum election.
    std::vector<NodeId> m_previousMachines;
    std::vector<NodeId> m_switched;
    std::vector<NodeId> m_declaredGone;
};

/// The values of Commitment::elector for `election: quorum` and `election: naive`.
inline constexpr const char *kByVotes = "votes";
inline constexpr const char *kNaively = "naive";

} // namespace clustd::election
