// Does the primary commit alone exactly when it should (D4, D16, D17), and does an outdated copy
// lose during a rewind (D5) and after a change of data directory (D18)?

#include "sim/families.h"
#include "sim/layout_cluster.h"

#include <array>
#include <functional>
#include <string_view>

namespace clustd::sim {

namespace {

std::string_view anyLayout(SimCluster &cluster)
{
    static constexpr std::array<std::string_view, 6> kLayouts{
        "vvv", "vvw", "vvvw", "vvvvw", "vvvvv", "vvvs"};
    return kLayouts.at(cluster.random().below(kLayouts.size()));
}

void setPower(SimCluster &cluster, std::size_t count, bool isOn)
{
    for (std::size_t host = 0; host < count; ++host)
        isOn ? cluster.machine(host).powerOn() : cluster.machine(host).powerOff();
}

/// D4: the only replica fails while a third voter, which may be a former witness, still copies.
void replicaFailsBesideANewcomer(SimCluster &cluster)
{
    LayoutCluster grown(cluster, "vvw");
    const std::size_t newcomer = 2 + cluster.random().below(2);
    if (newcomer == 2)
        grown.administrator.setRole(newcomer, election::MachineRole::Voter);
    else
        grown.administrator.join(newcomer);
    cluster.data()->setBlocked(newcomer, true);
    grown.wait(3);
    if (newcomer == 3 && cluster.random().chance(1, 2))
        grown.powerOff({newcomer});
    grown.powerOff({1});
    grown.expectCommits("the loss of the replica");
    grown.powerOn({1});
    grown.wait(6);
    grown.powerOff({1});
    grown.expectCommits("the second loss of the replica");
    cluster.data()->setBlocked(newcomer, false);
    grown.powerOn({1, newcomer});
    grown.settle("the replica's return");
}

/// D4: the site loses power, and no file knows all ids. The replica returns only later.
void replicaStaysOffWithoutIds(SimCluster &cluster)
{
    LayoutCluster grown(cluster, "vvw");
    grown.powerOff({0, 1, 2});
    for (const std::size_t host : {0U, 1U, 2U})
        grown[host].setUnknownId(true);
    grown.powerOn({0, 2});
    grown.expectCommits("the boot");
    grown.powerOn({1});
    grown.settle("the replica's return");
}

/// D16: the replicas catch up one by one. The primary may fail meanwhile, and loses nothing.
void expectCommitsDuringTheCopies(LayoutCluster &grown, std::string_view layout)
{
    SimCluster &cluster = grown.cluster;
    grown.expectCommits("the election");
    for (std::size_t host = 1; host < layout.size(); ++host) {
        cluster.data()->setBlocked(host, false);
        grown.wait(int(cluster.random().below(4)));
        if (cluster.random().chance(1, 4)) {
            grown.powerOff({0});
            grown.wait(4);
            grown.powerOn({0});
        }
        grown.expectCommits("a base backup");
    }
    grown.settle("the base backups");
}

void upgradedPrimaryCommitsAlone(SimCluster &cluster)
{
    const std::string_view layout = anyLayout(cluster);
    LayoutCluster grown(cluster, layout);
    setPower(cluster, layout.size(), false);
    grown.upgradeOn(0);
    grown.blockReplicas(true);
    setPower(cluster, layout.size(), true);
    expectCommitsDuringTheCopies(grown, layout);
}

/// J3, D16: an empty directory is absent until its base backup ends, which makes its machine a
/// learner. The only copy is elected again, unless it was restored.
void soleCopyReturnsDuringAllBackups(SimCluster &cluster)
{
    const std::string_view layout = anyLayout(cluster);
    LayoutCluster grown(cluster, layout);
    const auto forEachReplica = [&](const std::function<void(std::size_t)> &change) {
        for (std::size_t host = 1; host < layout.size(); ++host) {
            if (grown[host].keepsData())
                change(host);
        }
    };
    const auto endBackup = [&](std::size_t host) { cluster.data()->recreate(host, false); };
    setPower(cluster, layout.size(), false);
    cluster.data()->upgrade(0);
    grown.nameNewDirectory();
    if (cluster.random().chance(1, 2))
        forEachReplica([&](std::size_t host) { cluster.data()->setAbsent(host, true); });
    else
        forEachReplica(endBackup); // An upgrade by hand creates empty databases.
    grown.blockReplicas(true);
    setPower(cluster, layout.size(), true);
    grown.expectCommits("the upgrade");
    const bool haveBackupsEnded = cluster.random().chance(1, 2);
    if (haveBackupsEnded)
        forEachReplica(endBackup);
    grown.blockReplicas(true);
    grown.wait(20); // A restored copy then mostly has writes of this tenure.
    grown.powerOff({0});
    grown.wait(4);
    const bool isRestored = cluster.random().chance(1, 2);
    if (isRestored)
        cluster.data()->restore(0, true);
    grown.powerOn({0});
    if (isRestored) {
        grown.wait(10);
        if (cluster.master())
            cluster.judge().report(6, cluster.now(), "a restored copy is elected without consent");
        return;
    }
    grown.expectCommits("the primary's return");
    if (!haveBackupsEnded)
        forEachReplica(endBackup);
    grown.blockReplicas(false);
    grown.settle("the base backups");
}

void chosenPrimaryCommitsAlone(SimCluster &cluster)
{
    const std::string_view layout = anyLayout(cluster);
    LayoutCluster grown(cluster, layout);
    grown.blockReplicas(true);
    grown.wait(1);
    grown[0].handOver(grown[1].id(), election::HandOverReason::Switchover, true);
    cluster.data()->forgetCommitted();
    cluster.data()->setBlocked(0, true);
    cluster.onNotice
        = [&](std::size_t, const election::Notice &) { cluster.data()->forgetCommitted(); };
    grown.expect([&] { return cluster.master() == 1U; }, "a switchover with --accept-loss");
    cluster.onNotice = {};
    grown.expectCommits("the accepted loss");
    grown.blockReplicas(false);
    cluster.data()->setBlocked(0, false);
    grown.settle("the repairs");
}

/// D16: once a replica has caught up, three voters never commit alone again.
void singleCopyEnds(SimCluster &cluster)
{
    LayoutCluster grown(cluster, "vvv");
    setPower(cluster, 3, false);
    grown.upgradeOn(0);
    grown.blockReplicas(true);
    setPower(cluster, 3, true);
    grown.expectCommits("the upgrade");
    cluster.data()->setBlocked(1, false);
    grown.expect([&] { return !grown.administrator.newestSet()->find(grown[1].id())->isWitness; },
        "the first base backup");
    cluster.data()->setBlocked(1, true);
    grown.wait(1);
    const std::size_t committed = cluster.data()->committedCount();
    grown.wait(6);
    if (cluster.data()->committedCount() > committed)
        cluster.judge().report(6, cluster.now(), "one of three voters commits alone");
}

/// D17: every replica asks for a rebuild at once. The approved ones stop replicating.
void allReplicasAskForARebuild(SimCluster &cluster)
{
    const std::string_view layout = anyLayout(cluster);
    LayoutCluster grown(cluster, layout);
    if (layout.size() == 5 && cluster.random().chance(1, 2))
        grown.powerOff({1});
    grown.expectCommits("the set-up");
    int approvals = 0;
    for (std::size_t host = 1; host < layout.size(); ++host) {
        const auto answer
            = grown[0].approve({election::ApprovalAsked::Command::Rebuild, grown[host].id()});
        if (answer && answer->verdict == election::Approval::Verdict::Approved) {
            cluster.data()->setBlocked(host, true);
            ++approvals;
        }
    }
    if (approvals == 0)
        cluster.judge().report(3, cluster.now(), "every rebuild was refused");
    grown.expectCommits("the approved rebuilds");
    if (layout != "vvv")
        return;
    cluster.data()->setBlocked(2, true);
    cluster.runFor(cluster.plan().timing.failoverWithin / 2);
    const auto answer
        = grown[0].approve({election::ApprovalAsked::Command::Rebuild, grown[2].id()});
    if (answer && answer->verdict == election::Approval::Verdict::Approved)
        cluster.judge().report(3, cluster.now(), "a short stall allows the last replica's rebuild");
}

/// D5: the only whole copy fails while the previous primary is being rewound. The third machine
/// lacks commits.
void primaryFailsDuringARewind(SimCluster &cluster)
{
    LayoutCluster grown(cluster, "vvv");
    cluster.data()->setBlocked(2, true);
    grown.expectCommits("the loss of a replica");
    cluster.data()->setBlocked(1, true);
    grown.wait(1);
    grown.powerOff({0});
    cluster.data()->setBlocked(1, false);
    grown.expect([&] { return cluster.master() == 1U; }, "the failover");
    grown.powerOn({0});
    grown.expect([&] { return !cluster.data()->read(0).isWhole; }, "the rewind");
    grown.powerOff({1});
    grown.wait(8);
    grown.powerOn({1});
    cluster.data()->setBlocked(2, false);
    grown.expectCommits("the primary's return");
}

/// Lets n2 commit in a tenure that n1 misses, and stops all machines.
void failOverAndStop(LayoutCluster &grown)
{
    grown[0].handOver(grown[1].id(), election::HandOverReason::Switchover);
    grown.expect([&] { return grown.cluster.master() == 1U; }, "the switchover");
    grown.expectCommits("the switchover");
    grown.wait(2);
    setPower(grown.cluster, 3, false);
}

/// D18: the upgraded copy lacks the last tenure, so only an operator can choose it.
void outdatedCopyNeedsConsent(SimCluster &cluster)
{
    LayoutCluster grown(cluster, cluster.random().chance(1, 2) ? "vvv" : "vvw");
    failOverAndStop(grown);
    cluster.data()->dropLastTenure(0);
    grown.upgradeOn(0);
    setPower(cluster, 3, true);
    grown.wait(8);
    cluster.data()->forgetCommitted();
    grown[0].acceptLoss();
    grown.expectCommits("the consent");
}

/// D18: the machine with the current copy fails after the others have voted for it.
void currentCopyFailsAfterTheVotes(SimCluster &cluster)
{
    LayoutCluster grown(cluster, "vvv");
    failOverAndStop(grown);
    grown.upgradeOn(1);
    cluster.data()->seed(0, 1);
    cluster.data()->dropLastTenure(0);
    grown.blockReplicas(true);
    cluster.data()->setBlocked(0, true);
    const Term term = grown[0].file()->term;
    setPower(cluster, 3, true);
    grown.expect([&] { return grown[0].file()->term > term; }, "the votes");
    grown.powerOff({1});
    grown.wait(8);
    grown.powerOn({1});
    grown.blockReplicas(false);
    cluster.data()->setBlocked(0, false);
    grown.expectCommits("the return of the current copy");
}

constexpr std::array kSingleCopyStories{replicaFailsBesideANewcomer, replicaStaysOffWithoutIds,
    upgradedPrimaryCommitsAlone, chosenPrimaryCommitsAlone, singleCopyEnds,
    allReplicasAskForARebuild, primaryFailsDuringARewind, outdatedCopyNeedsConsent,
    currentCopyFailsAfterTheVotes, soleCopyReturnsDuringAllBackups};

} // namespace

void runSingleCopyStory(SimCluster &cluster, std::uint64_t number)
{
    kSingleCopyStories.at(number % kSingleCopyStories.size())(cluster);
}

} // namespace clustd::sim
