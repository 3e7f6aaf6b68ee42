// Services that fail on some machines: guarantee 5, the service runs where it can.

#include "sim/families.h"

#include <algorithm>

namespace clustd::sim {

using namespace std::chrono_literals;

namespace {

bool isServed(const SimCluster &cluster)
{
    for (std::size_t machine = 0; machine < cluster.size(); ++machine) {
        if (cluster.machine(machine).isServing() && cluster.machine(machine).isAble())
            return true;
    }
    return false;
}

/// R2: the service has not failed there since it last worked anywhere, so it is tried before
/// anything waits. Whoever was repaired since its last try has to wait for its turn.
bool isUntried(const SimCluster &cluster, std::size_t machine)
{
    Term workedIn;
    for (std::size_t other = 0; other < cluster.size(); ++other) {
        if (cluster.machine(other).isWell())
            workedIn = std::max(workedIn, cluster.machine(other).serviceRecord().workedIn);
    }
    // Not by the election's own function, which may be the one that is wrong.
    const election::ServiceRecord &record = cluster.machine(machine).serviceRecord();
    return record.lastRun == election::LastRun::Good || record.failedIn < workedIn;
}

/// R4: nobody tells the master that a machine was repaired, but each has its turn.
Duration allTurns(const SimCluster &cluster)
{
    return Duration::rep(cluster.size()) * (mastership::ServiceWatch::kTurnOfOthers + 2min);
}

Fitness anyFitness(Random &random)
{
    return random.chance(1, 3) ? Fitness::Works
        : random.chance(1, 2)  ? Fitness::Dies
                               : Fitness::DoesNotStart;
}

/// Nobody can serve: the role settles, and finds whoever is repaired.
void settleAndRepair(SimCluster &cluster)
{
    Random &random = cluster.random();
    cluster.runFor(longestSearch(cluster));
    const std::size_t before = cluster.judge().activations();
    std::vector<std::size_t> hadStarted;
    for (std::size_t machine = 0; machine < cluster.size(); ++machine) {
        if (cluster.machine(machine).serviceRecord().lastRun == election::LastRun::Died)
            hadStarted.push_back(machine);
    }
    cluster.runFor(1min);
    // One machine may just have its turn (R4), and give it back where the service at least started.
    // The way back can lead once over each machine on which it started last time, but no longer
    // does (R3).
    const auto detours = std::ranges::count_if(hadStarted, [&cluster](std::size_t machine) {
        return cluster.machine(machine).serviceRecord().lastRun == election::LastRun::DidNotStart;
    });
    if (cluster.judge().activations() > before + 2 + std::size_t(detours))
        cluster.judge().report(5, cluster.now(),
            "the service can run nowhere, and the role still goes round: "
                + std::to_string(cluster.judge().activations() - before)
                + " activations in a minute");
    const std::size_t repaired = anyServer(cluster);
    const bool isTold = random.chance(1, 2) && cluster.master() != repaired;
    // Who ends a maintenance has put the machine right, and need not wait for its turn.
    if (isTold)
        cluster.machine(repaired).setMaintenance(true);
    cluster.machine(repaired).setAble(true);
    cluster.runFor(random.upTo(2s));
    if (isTold)
        cluster.machine(repaired).setMaintenance(false);
    const Duration longest = isTold ? longestSearch(cluster) : allTurns(cluster);
    if (!cluster.runUntil([&] { return isServed(cluster); }, longest))
        cluster.judge().report(5, cluster.now(),
            "nobody serves for " + timeText(longest) + " ms since n" + std::to_string(repaired + 1)
                + (isTold ? " came out of maintenance" : " could again"));
}

/// Machines on which the service can run come and go.
void runSearches(SimCluster &cluster)
{
    Random &random = cluster.random();
    for (int round = 0; round < 12 && !cluster.isBroken(); ++round) {
        // From a moment, in which nothing has proven itself, to well beyond.
        cluster.runFor(random.upTo(random.chance(1, 3) ? 20s : 2s));
        const auto master = cluster.master();
        if (master && random.chance(1, 3))
            cluster.machine(*master).breakService();
        else
            cluster.machine(master && random.chance(1, 2) ? *master : anyServer(cluster))
                .setFitness(anyFitness(random));
        std::vector<std::size_t> able;
        for (std::size_t machine = 0; machine < cluster.size(); ++machine) {
            if (mayServe(cluster, machine) && cluster.machine(machine).isAble())
                able.push_back(machine);
        }
        if (able.empty()) {
            settleAndRepair(cluster);
            continue;
        }
        const bool isAnyUntried = std::any_of(able.begin(), able.end(),
            [&](std::size_t machine) { return isUntried(cluster, machine); });
        const Duration longest = isAnyUntried ? longestSearch(cluster) : allTurns(cluster);
        if (!cluster.runUntil([&] { return isServed(cluster); }, longest))
            cluster.judge().report(5, cluster.now(),
                "nobody serves for " + timeText(longest) + " ms, though n"
                    + std::to_string(able.front() + 1) + " could");
    }
}

} // namespace

bool mayServe(const SimCluster &cluster, std::size_t machine)
{
    const Machine &m = cluster.machine(machine);
    return m.isWell() && m.plan().role != election::MachineRole::Witness;
}

std::size_t anyServer(SimCluster &cluster)
{
    std::size_t machine = cluster.random().below(cluster.size());
    while (!mayServe(cluster, machine))
        machine = (machine + 1) % cluster.size();
    return machine;
}

Duration longestSearch(const SimCluster &cluster)
{
    return Duration::rep(2 * cluster.size()) * longestTry(cluster) + 2s;
}

Duration longestTry(const SimCluster &cluster)
{
    const Plan &plan = cluster.plan();
    const Duration oneStart = plan.serviceStartMax + plan.serviceStopMax;
    const Duration oneAttempt = oneStart + 2s;
    const auto restarts = Duration::rep(mastership::RestartLimit{}.count);
    return plan.timing.failoverWithin + oneStart + (1 + restarts) * oneAttempt;
}

void runFailing(SimCluster &cluster)
{
    if (cluster.plan().isFirstStart && cluster.plan().seed % 7 == 3)
        return runFirstStartStory(cluster);
    if (!electFirst(cluster))
        return;
    if (cluster.random().chance(1, 2))
        runSearches(cluster);
    else
        runServiceStory(cluster);
}

} // namespace clustd::sim
