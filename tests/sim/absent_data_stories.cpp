// Do volumes that are late or empty (D10) neither elect a stale machine nor block a current one?

#include "sim/families.h"
#include "sim/grown_cluster.h"

#include <array>

namespace clustd::sim {

namespace {

constexpr election::DataRules kAsynchronousWithoutLag{false, 0, kDataDirectory};

/// The third machine misses some commits. Then the power fails, and the @p absent machines boot
/// without their data.
void bootWithoutData(GrownCluster &grown, std::initializer_list<std::size_t> absent)
{
    grown.cluster.data()->expectProtection();
    grown.cluster.data()->setBlocked(2, true);
    grown.wait(1);
    grown.powerOff({0, 1, 2});
    grown.cluster.data()->setBlocked(2, false);
    for (const std::size_t host : absent)
        grown.cluster.data()->setAbsent(host, true);
    grown.powerOn({0, 1, 2});
}

void currentCopiesAreMountedLate(SimCluster &cluster)
{
    // The lag is tolerable, so only the absence keeps the third machine from winning.
    GrownCluster grown(cluster, 3, election::DataRules{false, 1'000'000, kDataDirectory});
    bootWithoutData(grown, {0, 1});
    grown.wait(6);
    grown.powerOff({2});
    for (const std::size_t host : {0U, 1U}) {
        cluster.data()->setAbsent(host, false);
        grown.wait(2);
    }
    grown.expect([&] { return cluster.master().has_value(); }, "a master after the mounts");
}

void primaryIsOffAndReplicaIsAbsent(SimCluster &cluster)
{
    GrownCluster grown(
        cluster, 3, cluster.random().chance(1, 2) ? kSynchronous : kAsynchronousWithoutLag);
    bootWithoutData(grown, {1});
    grown.powerOff({0});
    grown.wait(6);
    grown.powerOn({0});
    grown.expect([&] { return cluster.master().has_value(); }, "the primary's return");
}

void primaryIsRestoredAndReplicaIsAbsent(SimCluster &cluster)
{
    GrownCluster grown(cluster, 3, election::DataRules{false, 1'000'000, kDataDirectory});
    bootWithoutData(grown, {1});
    cluster.data()->restore(0, true);
    grown.wait(6);
    if (cluster.master())
        cluster.judge().report(6, cluster.now(), "a master was elected without the newest data");
}

void onlyThePrimaryHasData(SimCluster &cluster)
{
    GrownCluster grown(cluster, 3, kAsynchronousWithoutLag);
    bootWithoutData(grown, {1, 2});
    grown.expect([&] { return cluster.master() == 0U; }, "the same master");
}

void operatorGivesUpAbsentData(SimCluster &cluster)
{
    GrownCluster grown(
        cluster, 3, cluster.random().chance(1, 2) ? kSynchronous : kAsynchronousWithoutLag);
    bootWithoutData(grown, {0, 1});
    grown.wait(6);
    cluster.data()->forgetCommitted();
    grown[2].acceptLoss();
    grown.expect([&] { return cluster.master() == 2U; }, "a master after --accept-loss");
}

void replicasNameEmptyDirectories(SimCluster &cluster)
{
    GrownCluster grown(cluster, 3, kSynchronous);
    grown.powerOff({0, 1, 2});
    cluster.data()->upgrade(0);
    for (std::size_t host = 0; host < 3; ++host) {
        cluster.data()->setAbsent(host, host != 0);
        grown[host].setDataRules(election::DataRules{true, 0, kDataDirectory + 1});
    }
    grown.powerOn({0, 1, 2});
    grown.expect([&] { return cluster.master() == 0U; }, "a master with the new database");
}

constexpr std::array kAbsentDataStories{currentCopiesAreMountedLate, primaryIsOffAndReplicaIsAbsent,
    primaryIsRestoredAndReplicaIsAbsent, onlyThePrimaryHasData, operatorGivesUpAbsentData,
    replicasNameEmptyDirectories};

} // namespace

void runAbsentDataStory(SimCluster &cluster, std::uint64_t number)
{
    kAbsentDataStories.at(number % kAbsentDataStories.size())(cluster);
}

} // namespace clustd::sim
