// Does a clean shutdown of the site keep all asynchronous commits, without delaying other
// elections (D13)?

#include "sim/families.h"
#include "sim/grown_cluster.h"

#include <algorithm>
#include <array>
#include <numeric>
#include <utility>

namespace clustd::sim {

namespace {

using Hosts = std::vector<std::size_t>;

/// An asynchronous cluster whose max_lag never keeps a replica from being elected. Its first
/// machine is master, and its second has a replica.
class SiteCluster : public GrownCluster
{
public:
    SiteCluster(SimCluster &simulated, const std::vector<election::MachineRole> &furtherRoles)
        : GrownCluster(simulated, 2, election::DataRules{false, 1'000'000, kDataDirectory})
        , hosts(2 + furtherRoles.size())
    {
        std::iota(hosts.begin(), hosts.end(), std::size_t{0});
        for (std::size_t i = 0; i < furtherRoles.size(); ++i)
            administrator.join(2 + i, furtherRoles[i]);
        settle("the last join");
        wait(2);
    }

    /// Shuts the machines down with up to @p gapMax between them. Nothing may be lost afterwards.
    void shutDown(const Hosts &order, Duration gapMax)
    {
        for (const std::size_t host : order) {
            cluster.machine(host).shutDown();
            cluster.runFor(cluster.random().upTo(gapMax));
        }
        for (const std::size_t host : order)
            expect([this, host] { return !cluster.machine(host).isPowered(); }, "a shutdown");
        cluster.data()->expectNoLoss();
    }

    void boot(const Hosts &order, Duration gapMax)
    {
        for (const std::size_t host : order) {
            cluster.runFor(cluster.random().upTo(gapMax));
            powerOn({host});
        }
        expectMasterSoon("the boot");
        wait(2);
    }

    void expectMasterSoon(const std::string &after) { expectMaster(cluster, periods(4), after); }

    /// The result is capped, so that several such gaps stay within the two minutes.
    [[nodiscard]] Duration randomGapMax()
    {
        return std::min<Duration>(
            cluster.random().chance(1, 4) ? periods(1) / 4 : periods(4), std::chrono::seconds(25));
    }

    [[nodiscard]] Duration periods(int count) const
    {
        return cluster.plan().timing.failoverWithin * count;
    }

    /// Exchanges two machines in @p order, so that 0 stands for the current master.
    [[nodiscard]] Hosts relativeToMaster(Hosts order) const
    {
        std::iter_swap(std::ranges::find(order, std::size_t{0}),
            std::ranges::find(order, cluster.master().value_or(0)));
        return order;
    }

    [[nodiscard]] Hosts randomOrder()
    {
        Hosts order = hosts;
        for (std::size_t i = 1; i < order.size(); ++i)
            std::swap(order[i], order[cluster.random().below(i + 1)]);
        return order;
    }

    Hosts hosts;
};

/// Combines each of the six orders of shutdown with each of the six orders of boot.
template <election::MachineRole ThirdRole> void siteRestartsInEveryOrder(SimCluster &cluster)
{
    SiteCluster site(cluster, {ThirdRole});
    Hosts down = site.hosts;
    Hosts up = site.hosts;
    do {
        do {
            const Hosts bootOrder = site.relativeToMaster(up);
            site.shutDown(site.relativeToMaster(down), site.randomGapMax());
            site.boot(bootOrder, site.randomGapMax());
        } while (!cluster.isBroken() && std::ranges::next_permutation(up).found);
    } while (!cluster.isBroken() && std::ranges::next_permutation(down).found);
}

/// The cluster has two, four or five machines, and may include a standby.
void otherSiteRestarts(SimCluster &cluster)
{
    using election::MachineRole;
    const std::vector<std::vector<MachineRole>> layouts{{},
        {MachineRole::Witness, MachineRole::Standby},
        {MachineRole::Voter, MachineRole::Voter, MachineRole::Voter}};
    SiteCluster site(cluster, layouts[cluster.random().below(layouts.size())]);
    for (int round = 0; round < 6 && !cluster.isBroken(); ++round) {
        const Duration gapMax = site.randomGapMax();
        site.shutDown(site.randomOrder(), gapMax);
        site.boot(site.randomOrder(), gapMax);
    }
}

/// The wait survives a new daemon and a power cut, and ends by its timeout or by consent.
void primaryStaysOffAfterShutdown(SimCluster &cluster)
{
    SiteCluster site(cluster, {election::MachineRole::Witness});
    site.shutDown({1}, {});
    site.wait(1);
    site.shutDown({0, 2}, {});
    site.powerOn({1, 2});
    site.wait(2);
    site.powerOff({1});
    site.powerOn({1});
    site.wait(2);
    site[1].killDaemon();
    const bool acceptsLoss = cluster.random().chance(1, 2);
    cluster.runFor(acceptsLoss ? site.periods(2) : std::chrono::seconds(118));
    cluster.data()->forgetCommitted();
    if (acceptsLoss)
        site[1].acceptLoss();
    else
        cluster.runFor(std::chrono::seconds(4));
    site.expectMasterSoon("the end of the wait");
}

/// Neither the last primary nor a replica that has heard a master since its restart waits.
void cleanStopDelaysNoOtherElection(SimCluster &cluster)
{
    SiteCluster site(cluster, {election::MachineRole::Witness});
    site.shutDown({1, 2, 0}, site.periods(3));
    site.boot({0, 2}, {});
    site.boot({1}, {});
    cluster.data()->forgetCommitted();
    site.powerOff({0});
    if (cluster.random().chance(1, 2)) {
        site.powerOff({1, 2});
        site.powerOn({1, 2});
    }
    site.expectMasterSoon("a power cut");
    site.boot({0}, {});
    site.wait(4);
    for (const std::size_t host : site.randomOrder()) {
        site.shutDown({host}, {});
        site.expectMasterSoon("a step of a rolling restart");
        site.boot({host}, {});
    }
}

constexpr std::array kShutdownStories{&siteRestartsInEveryOrder<election::MachineRole::Witness>,
    &siteRestartsInEveryOrder<election::MachineRole::Voter>, &otherSiteRestarts,
    &primaryStaysOffAfterShutdown, &cleanStopDelaysNoOtherElection};

} // namespace

void runShutdownStory(SimCluster &cluster, std::uint64_t number)
{
    kShutdownStories.at(number % kShutdownStories.size())(cluster);
}

} // namespace clustd::sim
