// The rules J1 to J6, each in the sequence that it exists for.

#include "election/planned_move.h"
#include "sim/families.h"
#include "sim/grown_cluster.h"

#include <algorithm>
#include <array>
#include <utility>

namespace clustd::sim {

namespace {

/// J1: the primary gets a file without `synchronous`, and is then partitioned.
void oldFileOnThePrimary(SimCluster &cluster)
{
    GrownCluster grown(cluster, 3, kSynchronous);
    cluster.data()->expectProtection();
    grown.administrator.putBackOldFile(0, cluster.random().below(3), false);
    grown.wait(3);
    cluster.isolate(0);
    grown.expect([&] { return cluster.master().value_or(0) != 0; }, "a failover");
}

/// J1: a replica missed synchronous commits, and returns after replication became asynchronous.
void staleReplicaAfterSynchronousEnds(SimCluster &cluster)
{
    GrownCluster grown(cluster, 3, kSynchronous);
    grown[2].powerOff();
    grown.wait(2);
    grown.administrator.setSynchronous(false);
    grown.expect(
        [&] { return !grown[1].file()->set->isSynchronous(); }, "asynchronous replication");
    grown[1].setMaintenance(true);
    grown[0].powerOff();
    grown.administrator.applyAll();
    grown[2].powerOn();
    grown.wait(5);
    grown[1].setMaintenance(false);
    expectMaster(cluster, cluster.plan().timing.failoverWithin * 4, "the end of the maintenance");
}

/// J1: the standby of a single voter gets a file that names no other machine, and then leaves.
void standbyWithAFileOfItsOwn(SimCluster &cluster)
{
    GrownCluster grown(cluster, 2, std::nullopt);
    grown.administrator.putBackOldFile(1, 0, true);
    grown.wait(2);
    grown.administrator.leave(1);
    grown.wait(4);
}

/// J7: `leave` is typed on the only voter while its standby is master. The voter's daemon is
/// stopped at first, and then runs without having heard from the master.
void onlyVoterLeavesBesideItsStandby(SimCluster &cluster)
{
    GrownCluster grown(cluster, 2, std::nullopt);
    grown[0].handOver(grown[1].id(), election::HandOverReason::Switchover);
    grown.expect([&] { return cluster.master() == 1U; }, "the standby as master");
    grown[0].powerOff();
    grown.administrator.leaveWithoutDaemon(0);
    cluster.isolate(0);
    grown[0].powerOn();
    grown.expect([&] { return grown[0].isWell(); }, "the daemon's start");
    grown.administrator.leave(0);
    grown.expect([&] { return cluster.master() == 0U; }, "the voter as master");
    grown[0].powerOff();
    if (!cluster.isBroken() && !grown.administrator.leaveWithoutDaemon(0))
        cluster.judge().report(3, cluster.now(), "the latest master cannot end the cluster");
}

/// J2: of five voters, the two up-to-date replicas leave.
void upToDateReplicasLeave(SimCluster &cluster)
{
    GrownCluster grown(cluster, 5, kSynchronous);
    cluster.data()->setBlocked(3, true);
    cluster.data()->setBlocked(4, true);
    for (const std::size_t host : {1U, 2U}) {
        grown.wait(2);
        grown.administrator.leave(host);
        grown.wait(4);
    }
    if (grown.administrator.isMember(1) || grown.administrator.isMember(2))
        grown.expect([&] { return !grown.administrator.isLeaving(2); }, "a refusal");
    grown[0].powerOff();
    grown.wait(5);
}

/// J2: a witness takes the place of a dead replica, and another witness takes the place of that
/// one. Both changes pass through a set of four in which only two machines have data.
void witnessesTakeOver(SimCluster &cluster)
{
    GrownCluster grown(cluster, 3, kSynchronous);
    for (const std::size_t host : {3U, 4U}) {
        grown.administrator.forget(host - 1);
        grown.administrator.join(host, election::MachineRole::Witness);
        grown.settle("the exchange");
    }
}

/// J3: one replica is off, and the other is replaced while the primary reboots.
void replicaReplacedWhileThePrimaryReboots(SimCluster &cluster)
{
    GrownCluster grown(cluster, 3, kSynchronous);
    grown[1].powerOff();
    grown.wait(2);
    grown[2].powerOff();
    grown[0].powerOff();
    grown[1].powerOn();
    grown.administrator.replace(
        2, 1, cluster.random().chance(1, 2) ? std::optional(Term{50}) : std::nullopt);
    grown.wait(2);
    grown[0].powerOn();
    grown.settle("the primary's return");
}

/// J3: the standby of a single voter has missed that the cluster has grown.
void onlyVoterReplacedFromStaleStandby(SimCluster &cluster)
{
    GrownCluster grown(cluster, 2, std::nullopt);
    cluster.isolate(1);
    grown.administrator.join(2);
    grown.administrator.join(3);
    grown.expect([&] { return grown.administrator.newestSet()->size() == 3; }, "three voters");
    grown.wait(2);
    grown[0].powerOff();
    grown.expect([&] { return cluster.master().has_value(); }, "a failover");
    cluster.isolate(0);
    cluster.healBoth(0, 1);
    grown.administrator.replace(0, 1);
    grown.wait(6);
}

/// J3: the only voter was elected several times while its standby was off.
void onlyVoterAdopted(SimCluster &cluster)
{
    GrownCluster grown(cluster, 2, kSynchronous);
    grown[1].powerOff();
    for (int restarts = 0; restarts < 3; ++restarts) {
        grown[0].powerOff();
        grown[0].powerOn();
        grown.expect([&] { return cluster.master().has_value(); }, "a master after a reboot");
    }
    grown[0].powerOff();
    grown[1].powerOn();
    grown.administrator.replace(0, 1, Term{1});
    grown.wait(4);
    grown.administrator.adopt(0);
    grown.expect([&] { return cluster.master() == 1U; }, "the standby as master");
    grown.settle("adopt");
}

/// J3: the file that `init` wrote is put back on a machine that has left.
void firstFileAfterLeaving(SimCluster &cluster)
{
    GrownCluster grown(cluster, 3, std::nullopt);
    grown.administrator.leave(0);
    grown.expect([&] { return !grown.administrator.isMember(0); }, "the departure");
    grown.settle("leave");
    cluster.isolate(0);
    grown[0].setFile({{grown[0].id(), election::MachineRole::Voter}});
    grown[0].plugIn();
    cluster.runFor(std::chrono::seconds(11));
    grown.wait(3);
}

/// J4: `maintenance on` is typed on all machines at once.
void maintenanceEverywhere(SimCluster &cluster)
{
    GrownCluster grown(cluster, 3, std::nullopt);
    const std::size_t first = cluster.random().below(3);
    for (std::size_t host = 0; host < 3; ++host)
        grown.administrator.maintenanceOn((first + host) % 3);
    grown.wait(6);
    grown.expect([&] { return cluster.master().has_value(); }, "a master");
}

/// J5: one of three machines leaves, and the standby that remains fails.
void threeBecomeOne(SimCluster &cluster)
{
    GrownCluster grown(cluster, 3, kSynchronous);
    const std::size_t leaver = cluster.random().below(3);
    grown.administrator.leave(leaver);
    grown.expect(
        [&] { return !grown.administrator.isMember(leaver) && cluster.master(); }, "the departure");
    if (cluster.isBroken())
        return;
    const std::size_t master = *cluster.master();
    cluster.judge().expectStable(master);
    grown[3 - master - leaver].powerOff();
    grown.wait(3);
}

/// M7: a switchover is requested while the replicas take turns to restart.
void switchOverDuringRestarts(GrownCluster &grown, std::size_t size)
{
    SimCluster &cluster = grown.cluster;
    Machine &successor = grown[size - 1];
    grown.wait(4);
    for (std::size_t host = 1; host < size; ++host)
        grown[host].planRestart();
    // An older status may arrive after the one that announces the restart, so the master is sure to
    // know of the restart only when the replica has repeated its status.
    cluster.runFor(2 * cluster.plan().timing.heartbeat + cluster.plan().timing.rtt);
    grown[0].handOver(successor.id(), election::HandOverReason::Switchover);
    const bool hasStopped
        = cluster.runUntil([&] { return cluster.master() != 0U; }, election::kSuccessorTimeout / 2);
    if (hasStopped && successor.isRestartDue())
        cluster.judge().report(5, cluster.now(), "the service stopped before a planned restart");
}

/// J6: a changed driver is reloaded on all machines at about the same time.
void reloadEverywhere(SimCluster &cluster)
{
    const std::size_t size = 3 + cluster.random().below(3);
    GrownCluster grown(cluster, size, kSynchronous);
    for (std::size_t host = 0; host < size; ++host)
        cluster.after(cluster.random().upTo(cluster.plan().timing.failoverWithin / 2),
            [&cluster, host] { cluster.machine(host).planRestart(); });
    const std::vector<std::size_t> &restarts = cluster.data()->restarts();
    grown.expect([&] { return restarts.size() == size; }, "all restarts");
    if (!cluster.isBroken() && restarts.back() != cluster.master())
        cluster.judge().report(5, cluster.now(), "the primary did not restart last");
    if (!cluster.isBroken())
        switchOverDuringRestarts(grown, size);
}

constexpr std::array kMembershipStories{oldFileOnThePrimary, staleReplicaAfterSynchronousEnds,
    standbyWithAFileOfItsOwn, onlyVoterLeavesBesideItsStandby, upToDateReplicasLeave,
    witnessesTakeOver, replicaReplacedWhileThePrimaryReboots, onlyVoterReplacedFromStaleStandby,
    onlyVoterAdopted, firstFileAfterLeaving, maintenanceEverywhere, threeBecomeOne,
    reloadEverywhere};

} // namespace

void runNoHeirStory(SimCluster &cluster)
{
    GrownCluster grown(cluster, 1, std::nullopt);
    grown.administrator.join(1, election::MachineRole::Standby);
    grown.wait(6);
    const std::optional<election::Approval> approval
        = grown[0].approve({election::ApprovalAsked::Command::Leave, grown[0].id()});
    if (approval && approval->verdict == election::Approval::Verdict::Approved)
        cluster.judge().report(3, cluster.now(), "a departure that cannot finish was approved");
}

void runLeaveWhileGrowingStory(SimCluster &cluster)
{
    std::optional<election::DataRules> rules;
    if (cluster.random().chance(1, 2))
        rules = {false, 1'000'000, kDataDirectory};
    GrownCluster grown(cluster, 1, rules);
    const std::size_t witness = 1 + cluster.random().below(2);
    for (const std::size_t host : {1U, 2U})
        grown.administrator.join(
            host, host == witness ? election::MachineRole::Standby : election::MachineRole::Voter);
    grown.wait(6);
    // The master needs a few heartbeats to compare the data.
    bool isApproved = false;
    for (int attempt = 0; attempt < 10 && !isApproved; ++attempt) {
        cluster.runFor(cluster.plan().timing.heartbeat);
        const auto approval
            = grown[0].approve({election::ApprovalAsked::Command::Leave, grown[0].id(), true});
        isApproved = approval && approval->verdict == election::Approval::Verdict::Approved;
    }
    if (!isApproved)
        return cluster.judge().report(3, cluster.now(), "the only voter may not leave");
    // The approved departure begins just after the master has issued the transitional set.
    cluster.onSetIssued = [&cluster, isFirst = true](std::size_t) mutable {
        if (std::exchange(isFirst, false))
            cluster.after(cluster.random().upTo(cluster.plan().timing.rtt),
                [&cluster] { cluster.machine(0).setDeparting(true); });
    };
    grown.administrator.setRole(witness, election::MachineRole::Witness);
    grown.expect([&] { return grown[0].isDeparting(); }, "a new voter set");
    grown.expect(
        [&] {
            return cluster.master()
                && (!grown[0].isDeparting()
                    || !grown.administrator.newestSet()->contains(grown[0].id()));
        },
        "the end of the departure");
}

std::size_t membershipStoryCount()
{
    return kMembershipStories.size();
}

void runMembershipStory(SimCluster &cluster, std::size_t story)
{
    kMembershipStories.at(story)(cluster);
}

} // namespace clustd::sim
