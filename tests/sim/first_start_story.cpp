// Does an unstated risk keep a new cluster from starting, but never an existing one (R17)?

#include "sim/families.h"

namespace clustd::sim {

void runFirstStartStory(SimCluster &cluster)
{
    const Duration within = cluster.plan().timing.failoverWithin;
    const auto setRisks = [&cluster](bool hasRisk) {
        for (std::size_t machine = 0; machine < cluster.size(); ++machine)
            cluster.machine(machine).setUnstatedRisk(hasRisk);
    };
    const auto restartAll = [&](bool losesState) {
        for (std::size_t machine = 0; machine < cluster.size(); ++machine)
            cluster.machine(machine).powerOff();
        if (losesState)
            cluster.machine(cluster.random().below(cluster.size())).eraseState(false);
        cluster.powerOnAll();
    };
    const auto expectNoMaster = [&] {
        if (cluster.runUntil([&cluster] { return cluster.master().has_value(); }, within * 10))
            cluster.judge().report(5, cluster.now(), "a new cluster starts with an unstated risk");
    };
    setRisks(true);
    cluster.powerOnAll();
    expectNoMaster();
    restartAll(false);
    expectNoMaster();
    setRisks(false);
    expectMaster(cluster, within * 4, "the choice was stated");
    cluster.runFor(within * 2);
    setRisks(true);
    restartAll(cluster.size() >= 3 && cluster.random().chance(1, 2));
    expectMaster(cluster, within * 10, "a restart of an existing cluster with an unstated risk");
}

} // namespace clustd::sim
