#pragma once

#include "election/voter_set.h"

#include <QString>

#include <optional>
#include <string>

namespace clustd::node {

struct ViewSources;

/// Computes ClusterStatus::clusterId, a hash of what the members of a cluster have in common. It
/// does not depend on the secret, and no decision depends on it. Thread: the cluster thread.
class ClusterIdentity
{
public:
    explicit ClusterIdentity(const std::optional<election::DurableState> &stored);

    /// Call this with each state that the election stores.
    void update(const election::DurableState &state) { m_elector = state.commitment.elector; }

    /// Returns 12 hexadecimal digits, or an empty string until this machine has joined a cluster.
    /// @param set the current voter set, or null
    [[nodiscard]] QString id(const ViewSources &sources, const election::VoterSet *set) const;

private:
    /// With etcd, this names etcd's own cluster ID and our key, whichever endpoints are configured.
    std::string m_elector;
};

} // namespace clustd::node
