// E9, E11: the cluster moves to another register, or its register is restored from a backup.

#include "sim/families.h"
#include "sim/sim_register.h"

namespace clustd::sim {
namespace {

void restartAtRegister(SimCluster &cluster, std::size_t machine, SimRegister &target)
{
    cluster.machine(machine).powerOff();
    cluster.machine(machine).moveToRegister(target);
    cluster.machine(machine).powerOn();
    cluster.runFor(cluster.random().upTo(cluster.plan().timing.failoverWithin * 3));
}

/// Restarts the machines one by one with a new etcd or key, and confirms that on one of them.
void moveToAnotherRegister(SimCluster &cluster, std::size_t master)
{
    const election::Timing &timing = cluster.plan().timing;
    Random &random = cluster.random();
    SimRegister target(cluster);
    std::uint64_t strangersRenewals = random.below(4);
    if (random.chance(1, 3)) {
        target.identity.key = "/clustd/shop";
    } else if (random.chance(1, 2)) { // Two installations with default settings have the same ID.
        target.identity.endpoints = "new";
        strangersRenewals = 0; // With the same ID and a value, it would pass for the same etcd.
    } else { // The data are copied with a snapshot.
        target.identity.endpoints = "new";
        target.identity.store = "2";
        target.replace(cluster.sharedRegister()->state());
    }
    for (std::size_t machine = 0; machine < cluster.size(); ++machine) {
        if (machine != master)
            restartAtRegister(cluster, machine, target);
    }
    cluster.runFor(timing.failoverWithin);
    cluster.sayWorld("a machine of another cluster may be master in the new register for a while");
    for (std::uint64_t renewal = strangersRenewals; renewal > 0; --renewal) {
        target.replace({target.state().revision + 1,
            election::MasterRecord{{NodeId{"stranger"}, Incarnation{1}}, Term{1}, renewal, false,
                {}, timing.promise}});
        cluster.runFor(timing.promise);
    }
    cluster.runFor(timing.failoverWithin * 2);
    restartAtRegister(cluster, master, target);
    cluster.runFor(timing.failoverWithin);
    cluster.machine(master).adopt({});
    expectMaster(cluster, timing.failoverWithin * 3, "the confirmation");
    cluster.runFor(timing.failoverWithin * 2);
    cluster.machine(master).powerOff();
    expectMaster(cluster, timing.failoverWithin * 2, "the loss of the machine that was confirmed");
}

/// The first two machines pass the role back and forth, and are lost with the register. One is
/// reinstalled. Only the others know the newest term, and they reach the register late.
void restoreRegisterFromBackup(SimCluster &cluster)
{
    const election::Timing &timing = cluster.plan().timing;
    SimRegister &shared = *cluster.sharedRegister();
    const election::RegisterState backup = shared.state();
    for (int move = 0; move < 3; ++move) {
        const std::size_t master = cluster.master().value_or(0);
        cluster.machine(master).handOver(
            cluster.machine(master == 0 ? 1 : 0).id(), election::HandOverReason::Switchover);
        cluster.runFor(timing.failoverWithin * 2);
    }
    cluster.machine(0).powerOff();
    cluster.machine(1).powerOff();
    for (std::size_t machine = 2; machine < cluster.size(); ++machine)
        shared.cut(machine, true, true);
    cluster.runFor(timing.failoverWithin * 3);
    cluster.sayWorld("the register is restored from a backup");
    shared.replace(backup);
    if (cluster.random().chance(1, 2))
        shared.identity.store = "2";
    cluster.machine(0).loseFile();
    cluster.machine(0).powerOn();
    cluster.runFor(cluster.random().upTo(timing.failoverWithin));
    for (std::size_t machine = 2; machine < cluster.size(); ++machine)
        shared.heal(machine);
    expectMaster(cluster, timing.failoverWithin * 3, "the restore");
}

} // namespace

void runRegisterMove(SimCluster &cluster)
{
    const std::optional<std::size_t> master = electFirst(cluster);
    if (!master)
        return;
    cluster.runFor(cluster.plan().timing.failoverWithin);
    if (cluster.random().chance(1, 2))
        moveToAnotherRegister(cluster, *master);
    else
        restoreRegisterFromBackup(cluster);
}

} // namespace clustd::sim
