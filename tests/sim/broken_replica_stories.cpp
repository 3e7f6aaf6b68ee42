// Does a replica that cannot start (D15) help to elect a current machine, and never a stale one?

#include "sim/families.h"
#include "sim/grown_cluster.h"

#include <array>

namespace clustd::sim {

namespace {

constexpr election::DataRules kAsynchronousWithAnyLag{false, 1'000'000, kDataDirectory};

/// Only the second machine acknowledges the last commits. Its server then fails with a damaged log,
/// and the master is lost for a while.
void loseMasterAfterDamage(GrownCluster &grown, bool canReadBound)
{
    ReplicatedData &data = *grown.cluster.data();
    data.setBlocked(2, true);
    grown.wait(1);
    data.setBroken(1, true);
    data.damageLog(1);
    if (canReadBound)
        grown.wait(1);
    grown.powerOff({0});
    data.setBlocked(2, false);
    grown.wait(6);
    grown.powerOn({0});
    grown.expect([&] { return grown.cluster.master() == 0U; }, "the primary's return");
}

void damagedReplicaHasNoBound(SimCluster &cluster)
{
    GrownCluster grown(cluster, 3, kSynchronous);
    loseMasterAfterDamage(grown, false);
}

void replicaBreaksTwice(SimCluster &cluster)
{
    GrownCluster grown(cluster, 3, kSynchronous);
    for (const bool isBroken : {true, false}) {
        cluster.data()->setBroken(1, isBroken);
        grown.wait(1);
    }
    loseMasterAfterDamage(grown, true);
}

void operatorChoosesOnlyARunningReplica(SimCluster &cluster)
{
    GrownCluster grown(cluster, 3, kSynchronous);
    cluster.data()->setBroken(1, true);
    cluster.data()->setBroken(2, false);
    grown.wait(1);
    grown.powerOff({0});
    cluster.data()->markUnderRepair(2);
    cluster.data()->forgetCommitted();
    grown.wait(3);
    grown[1].acceptLoss();
    grown.wait(6);
    if (cluster.master())
        cluster.judge().report(6, cluster.now(), "an inconsistent replica was elected");
    grown[2].acceptLoss();
    grown.expect([&] { return cluster.master() == 2U; }, "a master after --accept-loss");
}

void healthyReplicaTakesOver(SimCluster &cluster)
{
    const bool isSynchronous = cluster.random().chance(1, 2);
    GrownCluster grown(cluster, 3, isSynchronous ? kSynchronous : kAsynchronousWithAnyLag);
    cluster.data()->setBroken(1, true);
    if (cluster.random().chance(1, 2))
        cluster.data()->damageLog(1);
    if (isSynchronous || cluster.random().chance(1, 2))
        grown.wait(2);
    grown.powerOff({0});
    grown.expect([&] { return cluster.master() == 2U; }, "a failover beside a broken replica");
}

constexpr std::array kBrokenReplicaStories{damagedReplicaHasNoBound, replicaBreaksTwice,
    operatorChoosesOnlyARunningReplica, healthyReplicaTakesOver};

} // namespace

void runBrokenReplicaStory(SimCluster &cluster, std::uint64_t number)
{
    kBrokenReplicaStories.at(number % kBrokenReplicaStories.size())(cluster);
}

} // namespace clustd::sim
