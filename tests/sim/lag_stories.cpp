// Does max_lag bound the loss of asynchronous writes, without blocking a correct failover (D12)?

#include "election/lag_tracker.h"
#include "sim/families.h"
#include "sim/grown_cluster.h"

#include <array>

namespace clustd::sim {

namespace {

enum class Layout { Witness, Standby, ThreeVoters, WitnessAndStandby };

/// An asynchronous cluster whose first machine is master. Clients write 80 times per
/// failover_within.
class AsynchronousCluster : public GrownCluster
{
public:
    AsynchronousCluster(SimCluster &simulated, Layout layout, std::size_t lagMax)
        : GrownCluster(simulated, layout == Layout::ThreeVoters ? 3 : 2,
            election::DataRules{false, lagMax, kDataDirectory})
    {
        if (layout == Layout::Witness || layout == Layout::WitnessAndStandby)
            administrator.join(2, election::MachineRole::Witness);
        if (layout == Layout::WitnessAndStandby)
            administrator.join(3, election::MachineRole::Standby);
        settle("the last join");
        if (lagMax != election::kUnlimitedLag)
            cluster.data()->expectBoundedLoss(lagMax);
        ageWrites();
    }

    /// Waits until several hundred new writes are old enough for max_lag to apply.
    void ageWrites()
    {
        wait(5);
        cluster.runFor(std::chrono::seconds(3));
    }

    void expectMaster(std::size_t host, const std::string &what)
    {
        expect([this, host] { return cluster.master() == host; }, what);
    }

    void expectNoNewSet(const std::string &when)
    {
        const election::Epoch epoch = administrator.newestSet()->epoch();
        ageWrites();
        if (administrator.newestSet()->epoch() != epoch)
            cluster.judge().report(4, cluster.now(), "a voter set was issued " + when);
    }
};

constexpr std::size_t kSmallLag = 100;

/// The replica is off, perhaps for a whole tenure. After a power failure, the primary boots last.
void replicaIsOff(SimCluster &cluster)
{
    AsynchronousCluster grown(cluster, Layout::Witness, kSmallLag);
    grown.expectNoNewSet("although the replica kept up");
    grown.powerOff({1});
    if (cluster.random().chance(1, 2)) {
        grown.powerOff({0});
        grown.powerOn({0});
        grown.expectMaster(0, "a new tenure");
    }
    grown.ageWrites();
    grown.powerOff({0, 2});
    grown.powerOn({1, 2});
    grown.wait(4);
    grown.powerOff({2});
    grown.powerOn({0});
    grown.expectMaster(0, "the former primary, elected by its lagging replica");
    grown.powerOn({2});
    grown.wait(3);
    grown.powerOff({0});
    grown.expectMaster(1, "a failover to the replica that has caught up");
}

/// A standby lags behind the only voter, or the only voter lags behind a standby.
void standbyIsInvolved(SimCluster &cluster)
{
    AsynchronousCluster grown(cluster, Layout::Standby, kSmallLag);
    const std::size_t lagging = cluster.random().below(2);
    if (lagging == 0) {
        grown[0].handOver(grown[1].id(), election::HandOverReason::Switchover);
        grown.expectMaster(1, "a switchover to the standby");
    }
    cluster.data()->setBlocked(lagging, true);
    grown.ageWrites();
    if (grown[lagging].view().isEligible)
        cluster.judge().report(6, cluster.now(), "a replica beyond max_lag is eligible");
    grown.powerOff({0, 1});
    grown.powerOn({lagging});
    grown.wait(4);
    grown.powerOn({1 - lagging});
    grown.expectMaster(1 - lagging, "the former primary");
}

/// Both replicas stall, perhaps before replication becomes synchronous. Only consent elects one.
void allReplicasStall(SimCluster &cluster)
{
    AsynchronousCluster grown(cluster, Layout::ThreeVoters, kSmallLag);
    grown.blockReplicas(true);
    grown.wait(3);
    if (cluster.random().chance(1, 2))
        grown.administrator.setSynchronous(true);
    cluster.data()->setIdle(true);
    grown.ageWrites();
    grown.expectNoNewSet("in an idle cluster");
    grown.powerOff({0, 1, 2});
    grown.powerOn({1, 2});
    grown.wait(4);
    cluster.data()->forgetCommitted();
    grown[1].acceptLoss();
    grown.expectMaster(1, "an election with --accept-loss");
}

/// The floor is at the very end of the primary's log, which a crash then shortens.
void primaryLosesAnIncompleteRecord(SimCluster &cluster)
{
    AsynchronousCluster grown(cluster, Layout::Witness, 0);
    grown.powerOff({1});
    grown.wait(1);
    cluster.data()->setIdle(true);
    grown.ageWrites();
    grown.powerOff({0});
    cluster.data()->dropLastWrite(0);
    cluster.data()->forgetCommitted();
    grown.powerOn({0});
    grown.expectMaster(0, "the former primary");
}

/// A replica that was off while little was written takes over by itself.
void replicaMissesLittle(SimCluster &cluster)
{
    AsynchronousCluster grown(cluster, Layout::Witness, kSmallLag);
    cluster.data()->setIdle(true);
    grown.powerOff({1});
    grown.ageWrites();
    grown.powerOff({0});
    grown.powerOn({1});
    grown.expectMaster(1, "a failover to a replica within max_lag");
}

/// Machines lose power, are partitioned or stall at random. The judge checks each promotion.
void disturbAtRandom(AsynchronousCluster &grown)
{
    SimCluster &cluster = grown.cluster;
    Random &random = cluster.random();
    const std::size_t size = grown.administrator.configuration().size();
    for (int step = 0; step < 10 && !cluster.isBroken(); ++step) {
        for (std::size_t host = 0; host < size; ++host)
            cluster.reconnect(host);
        for (std::size_t host = 0; host < size; ++host) {
            cluster.data()->setBlocked(host, random.chance(1, 3));
            if (random.chance(1, 4))
                grown.powerOff({host});
            else if (random.chance(1, 8))
                cluster.isolate(host);
            else
                grown.powerOn({host});
        }
        cluster.runFor(
            random.upTo(std::chrono::seconds(6) + cluster.plan().timing.failoverWithin * 6));
    }
    for (std::size_t host = 0; host < size; ++host) {
        cluster.reconnect(host);
        cluster.data()->setBlocked(host, false);
        grown.powerOn({host});
    }
    expectMaster(cluster, cluster.plan().timing.failoverWithin * 10, "the return of all machines");
}

void replicasLagAtRandom(SimCluster &cluster)
{
    Random &random = cluster.random();
    AsynchronousCluster grown(cluster, Layout(random.below(4)), random.below(5 * kSmallLag));
    disturbAtRandom(grown);
}

/// The service tolerates any lag within a tenure, as a replicated `exec` service does. A machine
/// that has missed a whole tenure needs consent.
void machineMissesTenure(SimCluster &cluster)
{
    AsynchronousCluster grown(cluster, Layout::Witness, election::kUnlimitedLag);
    grown.powerOff({1});
    grown.expectNoNewSet("for a lag within the tenure");
    grown.powerOff({0});
    grown.powerOn({1});
    grown.expectMaster(1, "a failover to a replica that has missed a part of the tenure");
    grown.wait(2);
    cluster.data()->expectNoLoss();
    grown.powerOff({1, 2});
    grown.powerOn({0, 2});
    grown.ageWrites();
    cluster.data()->forgetCommitted();
    const std::size_t master = cluster.random().below(2);
    if (master == 0)
        grown[0].acceptLoss();
    else
        grown.powerOn({1});
    grown.expectMaster(master, "the last primary, or an election with --accept-loss");
    grown.powerOn({1});
    grown.ageWrites();

    // The next master fails before its replica has followed.
    const std::size_t successor = 1 - master;
    grown[master].handOver(grown[successor].id(), election::HandOverReason::Switchover);
    cluster.data()->setBlocked(master, true);
    grown.expectMaster(successor, "a switchover");
    cluster.runFor(election::LagTracker::kGracePeriod / 2);
    grown.powerOff({successor});
    grown.expectMaster(master, "a failover to a replica that had no time to follow");
    disturbAtRandom(grown);
}

constexpr std::array kLagStories{replicaIsOff, standbyIsInvolved, allReplicasStall,
    primaryLosesAnIncompleteRecord, replicaMissesLittle, replicasLagAtRandom, machineMissesTenure};

} // namespace

void runLagStory(SimCluster &cluster, std::uint64_t number)
{
    kLagStories.at(number % kLagStories.size())(cluster);
}

} // namespace clustd::sim
