// Does synchronous replication keep every commit, and keep committing, beside any number of
// witnesses and standbys (D3, D4)?

#include "sim/families.h"
#include "sim/layout_cluster.h"

#include <array>
#include <string_view>
#include <utility>

namespace clustd::sim {

namespace {

/// Machines fail one after another, while some replicas receive nothing.
void machinesFailInTurn(SimCluster &cluster, std::string_view layout, bool survivesOneLoss)
{
    LayoutCluster grown(cluster, layout);
    Random &random = cluster.random();
    for (int round = 0; round < 6 && !cluster.isBroken(); ++round) {
        const std::size_t master = cluster.master().value_or(0);
        const std::size_t victim = random.chance(1, 2) ? master : random.below(layout.size());
        const bool isBlocked = random.chance(1, 2);
        for (std::size_t host = 0; isBlocked && host < layout.size(); ++host)
            cluster.data()->setBlocked(host, host != master && random.chance(2, 3));
        cluster.runFor(random.upTo(cluster.plan().timing.failoverWithin * 3));
        grown.powerOff({victim});
        for (std::size_t host = 0; host < layout.size(); ++host)
            cluster.data()->setBlocked(host, false);
        // A primary that has committed alone has no successor.
        if (survivesOneLoss && !isBlocked)
            grown.expectCommits("the loss of one machine");
        grown.wait(4);
        grown.powerOn({victim});
        grown.expectCommits("the machine's return");
        grown.wait(4);
        grown.settle("the machine's return");
    }
}

void anyLayoutKeepsItsCommits(SimCluster &cluster, std::uint64_t number)
{
    static constexpr std::array<std::pair<std::string_view, bool>, 9> kLayouts{
        {{"vvvw", true}, {"vvvvw", true}, {"vvws", true}, {"vvvws", true}, {"vvww", true},
            {"vvwww", true}, {"vvvww", false}, {"vwws", false}, {"vvvs", true}}};
    const auto &[layout, survivesOneLoss] = kLayouts.at(number % kLayouts.size());
    machinesFailInTurn(cluster, layout, survivesOneLoss);
}

/// D3: of three voters beside a witness, one leaves. The primary fails just after the change.
void primaryFailsAfterADeparture(SimCluster &cluster)
{
    LayoutCluster grown(cluster, "vvvw");
    bool hasChanged = false;
    grown.onNextSet([&] {
        hasChanged = true;
        grown.blockReplicas(true);
    });
    grown.administrator.leave(1);
    grown.expect([&] { return hasChanged; }, "the departure");
    grown.expect([&] { return grown[3].file()->set->size() == 3; }, "the witness's new set");
    grown.powerOff({0});
    grown.blockReplicas(false);
    grown.wait(4);
    grown.powerOn({0});
    grown.expectCommits("the primary's return");
    cluster.onSetIssued = {};
}

/// D3: only a former master has stored a larger set. Its successor loses the witness at once.
void largerSetReturns(SimCluster &cluster)
{
    LayoutCluster grown(cluster, "vvvw");
    grown.onNextSet([&] {
        cluster.isolate(0);
        cluster.isolate(4);
    });
    bool isElected = false;
    cluster.onNotice = [&](std::size_t host, const election::Notice &notice) {
        const bool isSuccessor
            = (host == 1 || host == 2) && notice.kind == EventKind::MasterElected;
        if (isSuccessor && !std::exchange(isElected, true))
            cluster.isolate(3);
    };
    grown.administrator.join(4);
    grown.expect([&] { return isElected; }, "a failover");
    cluster.onNotice = {};
    cluster.onSetIssued = {};
    grown.wait(2);
    grown.powerOff({1, 2});
    for (const std::size_t host : {0U, 3U, 4U})
        cluster.reconnect(host);
    grown.wait(6);
    grown.powerOn({1, 2});
    grown.expectCommits("the return of all machines");
}

/// D4: the primary commits alone and fails. Neither its replica nor the standby may take over.
void standbyLacksTheLastCommits(SimCluster &cluster)
{
    LayoutCluster grown(cluster, "vvws");
    grown.powerOff({1});
    grown.wait(2);
    cluster.data()->setBlocked(3, true);
    grown.expectCommits("the loss of the replica");
    grown.powerOff({0});
    grown.powerOn({1});
    cluster.data()->setBlocked(3, false);
    grown.wait(6);
    grown.powerOn({0});
    grown.expectCommits("the primary's return");
}

/// J3: both machines that have the last commits are restored from backups.
void bothCopiesAreRestored(SimCluster &cluster)
{
    LayoutCluster grown(cluster, "vvvw");
    cluster.data()->setBlocked(2, true);
    grown.expectCommits("the loss of a replica");
    grown.wait(1);
    grown.powerOff({0, 1});
    for (const std::size_t host : {0U, 1U})
        cluster.data()->restore(host, true);
    grown.powerOn({0, 1});
    grown.wait(10);
}

/// J1: a replica is upgraded to the synchronous default while the site is shut down. It must still
/// wait for the primary (D13). Replication becomes synchronous once that is upgraded too.
void defaultChangesDuringAShutdown(SimCluster &cluster)
{
    LayoutCluster grown(cluster, "vvw", false);
    for (const std::size_t host : {1U, 0U, 2U}) {
        grown[host].shutDown();
        grown.expect([&] { return !grown[host].isPowered(); }, "a shutdown");
        grown.wait(1);
    }
    cluster.data()->expectNoLoss();
    election::DataRules byDefault = kSynchronous;
    byDefault.isModeImplied = true;
    grown[1].setDataRules(byDefault);
    grown.powerOn({1, 2});
    cluster.runFor(
        std::min<Duration>(cluster.plan().timing.failoverWithin * 5, std::chrono::seconds(100)));
    grown.powerOn({0});
    expectMaster(cluster, cluster.plan().timing.failoverWithin * 4, "the boot");
    grown.wait(4);
    if (grown.administrator.newestSet()->isSynchronous())
        cluster.judge().report(3, cluster.now(), "the default has overruled another file");
    grown[0].setDataRules(byDefault);
    grown.expect([&] { return grown.administrator.newestSet()->isSynchronous(); }, "the new mode");
}

constexpr std::array kLayoutStories{primaryFailsAfterADeparture, largerSetReturns,
    standbyLacksTheLastCommits, bothCopiesAreRestored, defaultChangesDuringAShutdown};

} // namespace

void runLayoutStory(SimCluster &cluster, std::uint64_t number)
{
    if (number % 2 == 0)
        anyLayoutKeepsItsCommits(cluster, number / 2);
    else
        kLayoutStories.at(number / 2 % kLayoutStories.size())(cluster);
}

} // namespace clustd::sim
