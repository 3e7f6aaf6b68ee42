// Does a replica that cannot start (D15) help to elect a current machine, and never a stale one?
// Does a failing master wait for a replica that cannot replicate, or for a voter (R14)?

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

/// The service starts on no machine that has the newest data. Returns near the beginning of a long
/// delay.
void failUntilLongDelay(GrownCluster &grown)
{
    constexpr int kTenuresMax = 24;
    constexpr Duration kSettledAfter = std::chrono::seconds(100);
    SimCluster &cluster = grown.cluster;
    grown.wait(1);
    cluster.data()->setIdle(true);
    cluster.data()->keepPrimaryRunning();
    grown[0].setAble(false);

    const auto token = [&] { return cluster.data()->read(0).position.token; };
    const auto awaitNextTenure = [&](Duration limit) {
        return cluster.runUntil([&, last = token()] { return token() != last; }, limit);
    };
    for (int tenures = 0; awaitNextTenure(kSettledAfter); ++tenures) {
        if (tenures == kTenuresMax)
            return cluster.judge().report(5, cluster.now(), "the elections do not end");
    }
    if (!awaitNextTenure(kSettledAfter * 3))
        cluster.judge().report(3, cluster.now(), "the master has stopped trying to hand over");
}

void failUntilRepair(GrownCluster &grown, std::size_t replica)
{
    failUntilLongDelay(grown);
    grown.cluster.data()->setBlocked(replica, false);
    grown.expect([&] { return grown.cluster.master() == replica; }, "a failover after the repair");
}

/// The replica lacks writes, so it can win only with the vote of the witness.
void failingMasterWaitsForTheWitness(SimCluster &cluster)
{
    GrownCluster grown(cluster, 2, kAsynchronousWithAnyLag);
    grown.administrator.join(2, election::MachineRole::Witness);
    grown.settle("the join of the witness");
    grown.wait(2);
    cluster.data()->setBlocked(1, true);
    grown.powerOff({2});
    failUntilLongDelay(grown);
    grown.powerOn({2});
    grown.expect([&] { return cluster.master() == 1U; }, "a failover after the witness's return");
}

void failingMasterWaitsForAReplica(SimCluster &cluster)
{
    GrownCluster grown(cluster, 3, kSynchronous);
    const std::size_t repaired = cluster.random().chance(1, 2) ? 1 : 2;
    grown.blockReplicas(true);
    grown.powerOff({3 - repaired});
    failUntilRepair(grown, repaired);
}

void twoFailingMastersWaitForAReplica(SimCluster &cluster)
{
    GrownCluster grown(cluster, 3, kSynchronous);
    grown[1].setAble(false);
    cluster.data()->setBlocked(2, true);
    failUntilRepair(grown, 2);
}

constexpr std::array kBrokenReplicaStories{damagedReplicaHasNoBound, replicaBreaksTwice,
    operatorChoosesOnlyARunningReplica, healthyReplicaTakesOver, failingMasterWaitsForAReplica,
    twoFailingMastersWaitForAReplica, failingMasterWaitsForTheWitness};

} // namespace

void runBrokenReplicaStory(SimCluster &cluster, std::uint64_t number)
{
    kBrokenReplicaStories.at(number % kBrokenReplicaStories.size())(cluster);
}

} // namespace clustd::sim
