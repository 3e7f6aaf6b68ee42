// Restarts (T5, T6), restored data (J2, J3) and planned moves (M7, M8), each in a sequence that
// would otherwise lose commits.

#include "sim/families.h"
#include "sim/grown_cluster.h"

#include <array>

namespace clustd::sim {

namespace {

using election::HandOverReason;
using election::MachineRole;

constexpr election::DataRules kAnyLag{false, ~std::uint64_t{0}, kDataDirectory};

void askMasterToMove(GrownCluster &grown)
{
    if (grown.administrator.newestSet()->size() > 1 && grown.cluster.random().chance(1, 2))
        grown.administrator.leave(0);
    else
        grown[0].handOver(std::nullopt, HandOverReason::Switchover);
}

/// T6: all machines lose power after one has got a file without `synchronous`.
void powerFailsEverywhere(SimCluster &cluster)
{
    GrownCluster grown(cluster, 3, kSynchronous);
    cluster.data()->expectProtection();
    grown.administrator.putBackOldFile(0, 0, false);
    grown.powerOff({0, 1, 2});
    grown.powerOn({0, 1, 2});
    grown.wait(4);
    cluster.isolate(0);
    grown.expect([&] { return cluster.master().value_or(0) != 0; }, "another master");
}

/// T5: the standby gets the address of the only voter, which is partitioned, and restarts twice.
void standbyTakesTheVotersAddress(SimCluster &cluster)
{
    GrownCluster grown(cluster, 2, std::nullopt);
    cluster.isolate(0);
    grown[1].setAddress(grown[0].id().value());
    grown.administrator.putBackOldFile(1, 0, true);
    for (int restarts = 0; restarts < 2; ++restarts) {
        grown.powerOff({1});
        grown.powerOn({1});
        grown.wait(3);
    }
}

/// J3: the only replica with the commits is restored from a backup, with or without the rest of its
/// disk. The primary boots last.
void replicaIsRestored(SimCluster &cluster)
{
    GrownCluster grown(cluster, 3, kSynchronous);
    grown.powerOff({2});
    grown.wait(4);
    grown.powerOff({0, 1});
    grown[1].restoreBackup(cluster.random().chance(1, 2));
    grown.powerOn({1, 2});
    grown.wait(3);
    cluster.data()->setBlocked(1, true);
    grown[0].setMaintenance(true);
    grown.powerOn({0});
    grown.wait(4);
    grown[0].setMaintenance(false);
    cluster.data()->setBlocked(1, false);
    grown.settle("the primary's return");
}

/// J3: a machine that loses only its vote still has the newest data, and stays master.
void primaryLosesItsVote(SimCluster &cluster)
{
    GrownCluster grown(cluster, 2 + cluster.random().below(2), kAnyLag);
    cluster.data()->expectProtection();
    grown.blockReplicas(true);
    grown.wait(2);
    grown[1].setMaintenance(true);
    grown[2].setMaintenance(true);
    grown.powerOff({0});
    grown[0].loseFile();
    grown.powerOn({0});
    grown.wait(3);
    grown.administrator.adopt(0);
    grown.expect([&] { return cluster.master() == 0U; }, "the same master");
}

/// J3, D8: all machines name a new data directory, and the master restarts while the others clone.
void majorUpgrade(SimCluster &cluster)
{
    GrownCluster grown(cluster, 3, kSynchronous);
    grown.powerOff({0, 1, 2});
    grown.upgradeOn(0);
    grown.blockReplicas(true);
    for (int starts = 0; starts < 2; ++starts) {
        grown.powerOff({0});
        grown.powerOn({0, 1, 2});
        grown.expect([&] { return cluster.master() == 0U; }, "a master with the new database");
        grown.wait(2);
    }
    grown.blockReplicas(false);
    grown.settle("the upgrade");
}

/// J3: two new machines have copied next to nothing, and their driver tolerates any lag.
void newReplicasStandStill(SimCluster &cluster)
{
    GrownCluster grown(cluster, 1, kAnyLag);
    cluster.data()->expectProtection();
    for (const std::size_t host : {1U, 2U}) {
        grown.administrator.join(host);
        cluster.data()->seed(host, 0);
    }
    grown.blockReplicas(true);
    grown.wait(6);
    grown.powerOff({0});
    grown.wait(4);
    grown.powerOn({0});
    grown.blockReplicas(false);
    grown.settle("the primary's return");
}

/// J2: the only replica with the commits becomes a witness, and the primary fails.
void replicaBecomesWitness(SimCluster &cluster)
{
    GrownCluster grown(cluster, 3, kSynchronous);
    cluster.data()->setBlocked(2, true);
    grown.wait(2);
    if (cluster.random().chance(1, 2)) {
        grown.administrator.setSynchronous(false);
        grown.wait(3);
    }
    grown.administrator.setRole(1, MachineRole::Witness);
    cluster.runFor(cluster.random().upTo(cluster.plan().timing.failoverWithin * 3));
    if (cluster.random().chance(1, 2))
        grown.powerOff({1});
    grown.powerOff({0});
    grown.powerOn({1});
    grown.wait(4);
    grown.administrator.applyAll(); // The primary may have missed the change.
    grown.powerOn({0});
    grown.blockReplicas(false);
    grown.settle("the primary's return");
}

/// J2: the master is turned into a witness while no replica can take over. Its commits keep
/// waiting.
void masterBecomesWitness(SimCluster &cluster)
{
    GrownCluster grown(cluster, 3, kSynchronous);
    cluster.data()->expectProtection();
    grown.blockReplicas(true);
    grown.administrator.setRole(0, MachineRole::Witness);
    grown.wait(4);
    if (cluster.master() != 0U)
        cluster.judge().report(4, cluster.now(), "the service was stopped for a stalled replica");
    grown.blockReplicas(false);
    grown.settle("the change of role");
}

/// M7: a switchover is requested as soon as the restarted successor calls itself eligible.
void switchoverAfterARestart(SimCluster &cluster)
{
    GrownCluster grown(cluster, 3, std::nullopt);
    grown.powerOff({2});
    grown.powerOn({2});
    grown.expect([&] { return grown[2].view().isEligible; }, "an eligible successor");
    cluster.runFor(cluster.random().upTo(cluster.plan().timing.heartbeat));
    grown[0].handOver(grown[2].id(), HandOverReason::Switchover);
    grown.expect([&] { return cluster.master() == 2U; }, "the switchover");
}

/// M6: the release is lost, and names the machine that ranks last.
void releaseIsOnlyRelayed(SimCluster &cluster)
{
    GrownCluster grown(cluster, 3, kAnyLag);
    cluster.network().losesReleases = true;
    grown[0].handOver(grown[2].id(), HandOverReason::Switchover);
    grown.expect([&] { return cluster.master() == 2U; }, "the named successor");
}

/// M7: replication has stalled. Every planned move is refused, unless the loss is accepted.
void movesToStalledReplicas(SimCluster &cluster)
{
    GrownCluster grown(cluster, 2 + cluster.random().below(2), kAnyLag);
    grown.blockReplicas(true);
    grown.wait(1);
    const Term token = cluster.judge().highestToken();
    askMasterToMove(grown);
    cluster.runFor(std::chrono::seconds(10));
    grown.wait(4);
    if (cluster.judge().highestToken() != token || cluster.master() != 0U)
        cluster.judge().report(4, cluster.now(), "the service was stopped for a stalled replica");
    grown[0].handOver(grown[1].id(), HandOverReason::Switchover, true);
    grown.expect([&] { return cluster.master() == 1U; }, "a switchover with --accept-loss");
}

/// M7: a voter was removed from the other machines' files, but is still in the set. They would not
/// replicate from it, so a switchover to it is refused until it is listed again.
void movesToAnUnlistedVoter(SimCluster &cluster)
{
    GrownCluster grown(cluster, 3, cluster.random().chance(1, 2) ? kSynchronous : kAnyLag);
    for (const std::size_t host : {0U, 2U})
        grown.administrator.putBackOldFile(host, 1, true);
    grown.wait(1);
    const Term token = cluster.judge().highestToken();
    grown[0].handOver(grown[1].id(), HandOverReason::Switchover, cluster.random().chance(1, 2));
    grown.wait(4);
    if (cluster.judge().highestToken() != token || cluster.master() != 0U)
        cluster.judge().report(4, cluster.now(), "the service was stopped for an unlisted voter");
    grown.administrator.applyAll();
    grown.wait(1);
    grown[0].handOver(grown[1].id(), HandOverReason::Switchover);
    grown.expect([&] { return cluster.master() == 1U; }, "a switchover after the correction");
}

/// M8: replication stalls just when the service begins to stop.
void replicationStallsDuringTheStop(SimCluster &cluster)
{
    GrownCluster grown(cluster, 2 + cluster.random().below(3), kAnyLag);
    cluster.data()->expectProtection();
    const Term token = cluster.judge().highestToken();
    cluster.onNotice = [&](std::size_t, const election::Notice &notice) {
        if (notice.kind == EventKind::Demoting)
            grown.blockReplicas(true);
    };
    askMasterToMove(grown);
    grown.expect([&] { return cluster.master() && cluster.judge().highestToken() > token; },
        "a master after the stop");
    cluster.onNotice = {};
}

constexpr std::array kDataSafetyStories{powerFailsEverywhere, standbyTakesTheVotersAddress,
    replicaIsRestored, primaryLosesItsVote, majorUpgrade, newReplicasStandStill,
    replicaBecomesWitness, masterBecomesWitness, switchoverAfterARestart, movesToStalledReplicas,
    replicationStallsDuringTheStop, movesToAnUnlistedVoter, releaseIsOnlyRelayed};

} // namespace

void runDataSafetyStory(SimCluster &cluster, std::uint64_t number)
{
    kDataSafetyStories.at(number % kDataSafetyStories.size())(cluster);
}

} // namespace clustd::sim
