// C2, C5, M6, M9: machines at different sites, with slow and uneven links.

#include "sim/families.h"

#include <algorithm>

namespace clustd::sim {
namespace {

/// Gives each link its own round trip, up to the longest that the status accepts.
void placeAtSites(SimCluster &cluster, Duration longest)
{
    Random &random = cluster.random();
    std::vector<std::uint64_t> sites;
    for (std::size_t a = 0; a < cluster.size(); ++a) {
        sites.push_back(random.below(cluster.size() + 1));
        for (std::size_t b = 0; b < a; ++b) {
            const Duration roundTrip = random.chance(1, 2) ? longest : random.upTo(longest);
            cluster.network().setLatency(a, b, sites[a] == sites[b] ? Duration() : roundTrip / 2);
        }
    }
}

/// M9: TCP holds all messages back for about one round trip while it repairs a lost packet.
void holdForRetransmission(SimCluster &cluster, std::size_t master)
{
    const election::Timing &timing = cluster.plan().timing;
    cluster.isolate(master, Network::Cut::Holds);
    cluster.runFor(timing.roundTripMax() + timing.heartbeat / 4);
    cluster.reconnect(master);
}

void expectCalm(SimCluster &cluster)
{
    const std::optional<std::size_t> master = cluster.master();
    if (!master)
        return;
    const Duration within = cluster.plan().timing.failoverWithin;
    cluster.judge().expectStable(*master);
    cluster.runFor(within * 2 + cluster.random().upTo(within));
    holdForRetransmission(cluster, *master);
    cluster.runFor(within);
    cluster.judge().expectNothing();
}

void switchOverToAnotherSite(SimCluster &cluster, std::size_t master)
{
    const std::size_t target = cluster.random().below(cluster.size());
    if (target == master || cluster.machine(target).plan().role != election::MachineRole::Voter)
        return;
    cluster.machine(master).handOver(
        cluster.machine(target).id(), election::HandOverReason::Switchover);
    if (!cluster.runUntil(
            [&] { return cluster.master() == target; }, cluster.plan().timing.failoverWithin * 3))
        cluster.judge().report(3, cluster.now(), "the named successor was not elected");
    expectCalm(cluster);
}

} // namespace

void runSites(SimCluster &cluster)
{
    const election::Timing &timing = cluster.plan().timing;
    placeAtSites(cluster, timing.roundTripMax() - 2 * cluster.plan().weather.delayMax);
    if (!electFirst(cluster))
        return;
    expectCalm(cluster);
    if (const std::optional<std::size_t> master = cluster.master())
        switchOverToAnotherSite(cluster, *master);
    const std::optional<std::size_t> master = cluster.master();
    if (!master)
        return;
    // C5: two survivors never split the vote. More of them may, but not for long.
    cluster.onNotice = [&cluster](std::size_t, const election::Notice &notice) {
        if (notice.kind == EventKind::CandidacyLost && cluster.size() == 3)
            cluster.judge().report(3, cluster.now(), "the vote was split");
    };
    cluster.machine(*master).powerOff();
    expectMaster(cluster, timing.failoverWithin * 2, "a power cut");
    cluster.onNotice = {};
    expectCalm(cluster);
}

} // namespace clustd::sim
