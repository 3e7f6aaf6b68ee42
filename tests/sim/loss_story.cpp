// Do unlogged data and logical slots keep voluntary moves from a master, but never a failover
// (M10)?

#include "sim/families.h"

#include <array>

namespace clustd::sim {

using namespace std::chrono_literals;
using election::HandOverReason;
using election::LossFindings;
using election::LossKinds;

void runLossStory(SimCluster &cluster, std::size_t master)
{
    constexpr std::array kKinds{std::pair(&LossFindings::unloggedData, &LossKinds::unloggedData),
        std::pair(&LossFindings::logicalSlots, &LossKinds::logicalSlots),
        std::pair(&LossFindings::failoverSlots, &LossKinds::failoverSlots)};
    Random &random = cluster.random();
    const auto [names, kind] = kKinds.at(random.below(kKinds.size()));
    LossFindings findings{LossFindings::Names(), LossFindings::Names(), LossFindings::Names()};
    findings.*names
        = random.chance(1, 2) ? std::optional(LossFindings::Names{"jobs"}) : std::nullopt;
    LossKinds accepted{random.chance(1, 2), random.chance(1, 2), random.chance(1, 2)};
    accepted.*kind = false;
    Machine &machine = cluster.machine(master);
    machine.setLosses(findings, accepted);
    cluster.runFor(6s); // The service has worked (R5).

    cluster.judge().expectStable(master, 5);
    machine.handOver({}, HandOverReason::Switchover);
    machine.handOver({}, HandOverReason::Maintenance);
    machine.prefer(1, 1s); // A failback is due from now on.
    cluster.runFor(longestTry(cluster));
    cluster.judge().expectNothing();

    enum class Ending { Consent, FailedService, FailedCheck };
    const auto ending = Ending(random.below(3));
    if (ending == Ending::Consent) {
        accepted.*kind = true;
        machine.setLosses(findings, accepted);
    } else if (ending == Ending::FailedService) {
        machine.setAble(false);
    } else {
        mastership::ChecksJudged checks{false, true, {}, {machine.id()}};
        for (std::size_t other = 0; other < cluster.size(); ++other) {
            if (other != master)
                checks.betterMachines.push_back(cluster.machine(other).id());
        }
        machine.setChecks(checks);
    }
    const auto hasMoved = [&] { return cluster.master() && cluster.master() != master; };
    if (!cluster.runUntil(hasMoved, longestTry(cluster) + 5 * cluster.plan().timing.failoverWithin))
        cluster.judge().report(5, cluster.now(), "a possible loss keeps a master that must move");
}

} // namespace clustd::sim
