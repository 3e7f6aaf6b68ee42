#pragma once

#include "election/election.h"

#include <chrono>
#include <map>
#include <set>
#include <utility>
#include <vector>

namespace clustd::mastership {

/// R14: slows down the hand-overs of a failing service to machines that do not win the election,
/// as happens when they lack the newest data (D1).
///
/// The delay has no upper limit, because every tenure takes an entry of the database's bounded
/// history (D11). The code is pure; thread: any.
class HandOverBackOff
{
public:
    static constexpr std::chrono::seconds kDelayMin{1};
    /// The back-off ends when the service has worked here for this long.
    static constexpr std::chrono::minutes kResetAfter{5};

    /// Call this at every step of the policy.
    void update(const election::Situation &situation, bool isServiceFailing, Instant now);
    /// Ends each delay for which a voter is back that was missing at the last hand-over. Call this
    /// at every step in which this machine is master.
    void updateVoters(const std::vector<election::Successor> &successors, Instant now);
    /// Begins the next delay for those of @p successors that are due.
    void recordHandOver(const std::vector<election::Successor> &successors, Instant now);

    /// Returns those of @p successors whose delay has passed, in the same order.
    [[nodiscard]] std::vector<election::Successor> due(
        std::vector<election::Successor> successors, Instant now) const;

private:
    /// A machine has one delay while it replicates and another while it does not, so a repaired
    /// replica does not wait for the attempts that failed before its repair.
    using Key = std::pair<NodeId, bool>;
    [[nodiscard]] static Key keyOf(const election::Successor &successor);

    struct Delay
    {
        Duration length{};
        Instant endsAt{};
        std::vector<NodeId> missingVoters; ///< At the last hand-over.
        std::set<NodeId> returnedVoters;
    };
    std::map<Key, Delay> m_delays;
    Instant m_workingSince = kNever;
};

} // namespace clustd::mastership
