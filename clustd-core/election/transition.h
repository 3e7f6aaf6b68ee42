#pragma once

#include "election/voter_set.h"

#include <optional>
#include <string>
#include <vector>

namespace clustd::election {

/// Tracks a change of the election method (T4). The configuration key `election` selects the
/// method: `quorum` (majority vote), `etcd` or `naive`.
///
/// During a change, a machine that still uses the previous method could be master. This machine
/// therefore neither votes nor runs the service until enough other machines have switched too:
/// - If the previous method was `quorum`, a majority is enough, because the rest cannot elect a
///   master.
/// - For any other previous method, all machines must switch.
class Transition
{
public:
    /// Begins a transition if @p stored records an election method other than the current one.
    /// @param stored the election state that was loaded from disk, if any. Older releases did not
    /// record a method in it.
    /// @param elector the name of the current election method, in the form that is stored on disk
    Transition(const std::optional<DurableState> &stored, const std::string &elector, NodeId self);

    [[nodiscard]] bool isOver() const { return m_previousElectionMethod.empty(); }
    /// Records that machine @p id uses the current election method.
    void noteHere(const NodeId &id);
    /// Records that contact with machine @p id is lost. The machine no longer counts as using the
    /// new election method, because it could restart with the previous one.
    void noteGone(const NodeId &id);
    /// Ends the transition. Call this once the new method has elected a master: that election
    /// proves that enough machines have switched.
    void end() { m_previousElectionMethod.clear(); }
    /// Stops waiting for the given machines to switch to the new election method, because an
    /// operator has declared them permanently gone.
    void giveUp(const std::vector<NodeId> &gone);

    /// The machines that are not yet known to use the new election method. If the previous method
    /// was `quorum`, a majority is enough, so the transition can end before this list is empty.
    [[nodiscard]] std::vector<NodeId> waitingFor() const;
    /// Returns a message for users that explains which machines must still switch to the new
    /// election method. Call this only while isOver() is false.
    [[nodiscard]] std::string text() const;

private:
    [[nodiscard]] bool usesNewElectionMethod(const NodeId &id) const;
    void endIfNewElectionMethodAdopted();

    /// The election method that the cluster used before the change. Empty once the transition is
    /// over.
    std::string m_previousElectionMethod;
    /// The voter set before the change. Null unless the previous setting was `election: quorum`.
    SharedVoterSet m_previousVoters;
    std::vector<NodeId> m_previousMachines;
    std::vector<NodeId> m_machinesOnNewElectionMethod;
    std::vector<NodeId> m_machinesDeclaredGone;
};

/// The value that is stored on disk for `election: quorum`.
inline constexpr const char *kByVotes = "votes";
/// The value that is stored on disk for `election: naive`.
inline constexpr const char *kNaively = "naive";

} // namespace clustd::election
