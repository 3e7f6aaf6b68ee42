#pragma once

#include "sim/administrator.h"

#include <initializer_list>

namespace clustd::sim {

inline constexpr election::DataRules kSynchronous{true, 1'000'000, kDataDirectory};

/// A cluster that has grown to its size by `init` and `join`, without faults.
class GrownCluster
{
public:
    GrownCluster(SimCluster &simulated, std::size_t size, std::optional<election::DataRules> rules)
        : cluster(simulated)
        , administrator(simulated, rules)
    {
        settle("init");
        for (std::size_t host = 1; host < size; ++host)
            administrator.join(host);
        settle("the joins");
        wait(2);
    }

    /// Lets @p count times failover_within pass.
    void wait(int count) { cluster.runFor(cluster.plan().timing.failoverWithin * count); }

    void expect(const std::function<bool()> &condition, const std::string &what)
    {
        if (!cluster.runUntil(condition, cluster.plan().timing.failoverWithin * 30))
            cluster.judge().report(3, cluster.now(), "not in time: " + what);
    }

    void settle(const std::string &after)
    {
        expect([this] { return cluster.master() && administrator.isSettled(); },
            "a settled cluster after " + after);
    }

    void powerOff(std::initializer_list<std::size_t> hosts)
    {
        for (const std::size_t host : hosts)
            cluster.machine(host).powerOff();
    }

    void powerOn(std::initializer_list<std::size_t> hosts)
    {
        for (const std::size_t host : hosts)
            cluster.machine(host).powerOn();
    }

    /// Stops or resumes replication to all machines but the first.
    void blockReplicas(bool isBlocked)
    {
        for (std::size_t host = 1; host < cluster.size(); ++host)
            cluster.data()->setBlocked(host, isBlocked);
    }

    /// Names a new data directory on each machine. All but that of @p primary are empty.
    void upgradeOn(std::size_t primary)
    {
        cluster.data()->upgrade(primary);
        for (std::size_t host = 0; host < cluster.size(); ++host) {
            if (host != primary && cluster.machine(host).keepsData()
                && administrator.isMember(host))
                cluster.data()->recreate(host, false);
        }
        nameNewDirectory();
    }

    void nameNewDirectory()
    {
        for (std::size_t host = 0; host < cluster.size(); ++host) {
            if (cluster.machine(host).keepsData() && administrator.isMember(host))
                cluster.machine(host).setDataRules(
                    election::DataRules{true, 0, kDataDirectory + 1});
        }
    }

    [[nodiscard]] Machine &operator[](std::size_t host) { return cluster.machine(host); }

    SimCluster &cluster;
    Administrator administrator;
};

} // namespace clustd::sim
