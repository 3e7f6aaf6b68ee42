// Does a failed or pending preflight test keep planned moves away from a machine, but never a
// failover (R13)?

#include "sim/families.h"

#include <algorithm>

namespace clustd::sim {

using namespace std::chrono_literals;

void runDoubtStory(SimCluster &cluster, std::size_t master)
{
    const bool isPending = cluster.random().chance(1, 3);
    const auto setObstacle = isPending ? &Machine::setUnchecked : &Machine::setDoubted;
    std::vector<std::size_t> followers;
    for (std::size_t machine = 0; machine < cluster.size(); ++machine) {
        if (machine != master && mayServe(cluster, machine)) {
            followers.push_back(machine);
            (cluster.machine(machine).*setObstacle)(true);
        }
    }
    if (followers.empty())
        return;
    const std::size_t preferred = followers.front();
    cluster.machine(preferred).prefer(1000, {});
    cluster.runFor(1s);
    cluster.judge().expectStable(master, 5);
    cluster.machine(master).handOver({}, election::HandOverReason::Switchover);
    cluster.runFor(longestTry(cluster));
    cluster.judge().expectNothing();

    // The ranking decides only if the first candidate stores its vote within its turn (C1).
    Duration &writeMax = cluster.network().weather.writeMax;
    writeMax = std::min(writeMax, cluster.plan().timing.stagger / 4);

    enum class Ending { Override, FailedService, PowerCut, PowerCutAfterRepair };
    const auto ending = Ending(cluster.random().below(4));
    std::size_t expected = preferred;
    if (ending == Ending::PowerCutAfterRepair) {
        (cluster.machine(followers.back()).*setObstacle)(false);
        if (!isPending) // A pending result does not change the ranking.
            expected = followers.back();
        cluster.runFor(1s);
    }
    if (ending == Ending::Override)
        cluster.machine(master).switchOverIgnoringPreflight(cluster.machine(preferred).id());
    else if (ending == Ending::FailedService)
        cluster.machine(master).setFitness(Fitness::Dies);
    else
        cluster.machine(master).powerOff();
    const auto hasTakenOver = [&] { return cluster.machine(expected).isServing(); };
    if (!cluster.runUntil(hasTakenOver, longestTry(cluster) + cluster.plan().timing.failoverWithin))
        cluster.judge().report(5, cluster.now(),
            "n" + std::to_string(expected + 1)
                + " does not take over after failed or pending preflight tests");
}

} // namespace clustd::sim
