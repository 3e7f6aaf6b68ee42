#pragma once

#include "util/instant.h"
#include "util/strong_id.h"

#include <chrono>
#include <optional>
#include <set>
#include <vector>

namespace clustd::mastership {

/// R8: slows down the moves for a check that fails on whichever machine is master, as under
/// overload.
///
/// Every machine counts the moves that it observes, so a new master knows the earlier ones. The
/// code is pure; thread: any.
class CheckBackOff
{
public:
    static constexpr std::chrono::seconds kDelayMin{5};
    static constexpr std::chrono::seconds kDelayMax{60};
    /// A master without a failure for this long ends the back-off. With the default settings, a
    /// check that hangs needs 18 s to fail.
    static constexpr std::chrono::seconds kResetAfter{30};

    /// Call this whenever the master changes, or the list of machines whose checks have @p failed.
    void update(
        const std::optional<NodeId> &master, const std::vector<NodeId> &failed, Instant now);

    /// Returns whether the last tenure of @p machine during this back-off ended with a failed
    /// check.
    [[nodiscard]] bool wasTried(const NodeId &machine) const { return m_tried.contains(machine); }
    [[nodiscard]] bool allowsMoveTo(const NodeId &machine, Instant now) const;

private:
    void recordFailedTenure(const NodeId &machine);

    std::optional<NodeId> m_master; ///< The latest master that was known.
    std::optional<NodeId> m_previous;
    Instant m_masterSince{};
    Instant m_passingSince{}; ///< kNever while the master's check has failed.
    /// This outlasts a brief recovery, because the check may pass again while the master steps
    /// down.
    bool m_hasMasterFailed = false;
    std::set<NodeId> m_tried;
    Duration m_delay{};
};

} // namespace clustd::mastership
