#pragma once

#include "node/status/view_sources.h"

#include <optional>
#include <vector>

namespace clustd::node {

/// Predicts which machines could take over. Both `can_lose` and `clustd whatif` use it. It only
/// informs users, and never affects an election. Thread: the cluster thread.
class Takeover
{
public:
    /// A machine other than the master that the election considers eligible.
    struct Contender
    {
        QString id;
        QString obstacle; ///< Why the service is not expected to work there; empty if it is.
    };

    /// All arguments must outlive this object. @p view must have a voter set.
    Takeover(const ViewSources &sources, const election::View &view,
        const control::ClusterStatus &status);

    /// The machines other than the master on which the service would work, in election order.
    [[nodiscard]] const QStringList &candidates() const { return m_candidates; }
    /// Returns the machines that could be elected if those in @p down failed, in election order.
    [[nodiscard]] std::vector<Contender> electable(const QStringList &down) const;
    /// Returns how many machines may fail, no matter which, before no master can be elected.
    [[nodiscard]] int toleratedFailures() const;
    /// Returns how many replicas may fail, in addition to @p down, before synchronous commits wait.
    /// The result is negative if they would wait already, and absent if commits never wait.
    [[nodiscard]] std::optional<int> spareReplicas(const QStringList &down) const;
    /// Whether the local replica would refuse to follow one of the voters (rule J1).
    [[nodiscard]] bool hasUnlistedVoter() const { return m_hasUnlistedVoter; }

private:
    const ViewSources &m_sources;
    const election::View &m_view;
    const control::ClusterStatus &m_status;
    std::vector<Contender> m_contenders;
    QStringList m_candidates;
    bool m_hasUnlistedVoter = false;
    /// The voters that would vote now, and their links. Absent unless the election is by quorum.
    std::optional<Reach> m_electorate;
};

} // namespace clustd::node
