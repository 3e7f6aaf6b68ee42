// Does a driver that a reload adds leave a running service alone, and fail over otherwise (R16)?

#include "sim/families.h"

namespace clustd::sim {

using namespace std::chrono_literals;

void runNewDriverStory(SimCluster &cluster, std::size_t master)
{
    constexpr Duration kProofTime = election::Probation::kProofTime;
    Random &random = cluster.random();
    Machine &machine = cluster.machine(master);
    const bool keepsService = random.chance(2, 3);
    const bool isStopBroken = !keepsService || random.chance(1, 3);
    if (!keepsService)
        cluster.judge().expectNothing();
    for (std::size_t index = 0; index < cluster.size(); ++index)
        cluster.machine(index).addVitalHelper(keepsService, isStopBroken && index == master);

    if (keepsService) {
        cluster.judge().expectStable(master, 5);
        cluster.runFor(1ms + random.upTo(kProofTime * 9 / 10));
        machine.breakHelper(false);
        cluster.runFor(longestTry(cluster) + random.upTo(1min));
        if (isStopBroken)
            return;
        machine.repairHelper();
        cluster.runUntil(
            [&] { return machine.isHelping(); }, 2 * mastership::GrowingPause::kLongest);
        cluster.runFor(kProofTime * 11 / 10 + random.upTo(1min));
        cluster.judge().expectNothing();
        machine.restartHelperWithService(false);
    }
    const auto runsElsewhere = [&] {
        return cluster.master() && cluster.master() != master
            && cluster.machine(*cluster.master()).isHelping();
    };
    if (!cluster.runUntil(
            runsElsewhere, longestTry(cluster) + 5 * cluster.plan().timing.failoverWithin))
        cluster.judge().report(5, cluster.now(), "a driver of the service runs on no machine");
}

} // namespace clustd::sim
