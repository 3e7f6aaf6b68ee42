#pragma once

#include "sim/grown_cluster.h"

#include <functional>
#include <string>
#include <string_view>
#include <utility>

namespace clustd::sim {

/// A cluster with one letter for each machine: v is a voter, w a witness, and s a standby. The
/// first machine is a voter, and master.
class LayoutCluster : public GrownCluster
{
public:
    LayoutCluster(SimCluster &simulated, std::string_view layout, bool isSynchronous = true)
        : GrownCluster(simulated, 1, election::DataRules{isSynchronous, 1'000'000, kDataDirectory})
    {
        using election::MachineRole;
        for (std::size_t host = 1; host < layout.size(); ++host)
            administrator.join(host,
                layout[host] == 'v'       ? MachineRole::Voter
                    : layout[host] == 'w' ? MachineRole::Witness
                                          : MachineRole::Standby);
        settle("the joins");
        wait(4);
        if (isSynchronous)
            cluster.data()->expectProtection();
    }

    void expectCommits(const std::string &after)
    {
        wait(1);
        const std::size_t before = cluster.data()->committedCount();
        expect([&] { return cluster.data()->committedCount() > before; }, "commits after " + after);
    }

    /// Calls @p then when a master issues its next voter set.
    void onNextSet(std::function<void()> then)
    {
        cluster.onSetIssued = [then = std::move(then), isFirst = true](std::size_t) mutable {
            if (std::exchange(isFirst, false))
                then();
        };
    }
};

} // namespace clustd::sim
