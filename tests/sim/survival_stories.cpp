// Does the rule for survival (H1) predict what the election then does, in every layout?

#include "sim/families.h"
#include "sim/layout_cluster.h"

#include <array>
#include <string>
#include <string_view>
#include <vector>

namespace clustd::sim {

namespace {

using namespace std::chrono_literals;

struct Layout
{
    std::string_view roles;
    bool survivesOneLoss = true; ///< With synchronous replication, whichever machine is lost.
};

constexpr std::array kLayouts{Layout{"vvv"}, Layout{"vvw"}, Layout{"vvvw"}, Layout{"vvvv"},
    Layout{"vvvvv"}, Layout{"vvvvw"}, Layout{"vvws"}, Layout{"vvvws"}, Layout{"vvww"},
    Layout{"vvwww"}, Layout{"vvvs"}, Layout{"vvvww", false}, Layout{"vwws", false}};

class SurvivalStory
{
public:
    SurvivalStory(SimCluster &cluster, const Layout &layout)
        : m_cluster(cluster)
        , m_layout(layout)
        , m_grown(cluster, layout.roles)
    {
    }

    void run()
    {
        for (int round = 0; round < 6 && !m_cluster.isBroken(); ++round) {
            const std::size_t master = m_cluster.master().value_or(0);
            m_impaired.clear();
            for (auto count = random().below(3); count > 0; --count)
                impair(master);
            m_grown.wait(6);
            if (m_cluster.master() == master && m_grown[master].isServing())
                loseOne(master);
            repair();
        }
    }

private:
    [[nodiscard]] Random &random() { return m_cluster.random(); }

    [[nodiscard]] std::size_t anyOther(std::size_t machine)
    {
        return (machine + 1 + random().below(m_layout.roles.size() - 1)) % m_layout.roles.size();
    }

    void impair(std::size_t master)
    {
        const std::size_t host = anyOther(master);
        const std::size_t peer = anyOther(host);
        m_impaired.push_back(m_grown[host].id());
        switch (random().below(5)) {
        case 0:
            return m_grown.powerOff({host});
        case 1:
            return m_grown[host].setMaintenance(true);
        case 2:
            return m_cluster.data()->setBlocked(host, m_grown[host].keepsData());
        case 3:
            return m_cluster.data()->setBroken(host, m_grown[host].keepsData());
        default:
            if (peer != master)
                m_cluster.cutBoth(host, peer);
        }
    }

    void loseOne(std::size_t master)
    {
        const std::size_t victim = random().chance(2, 3) ? master : anyOther(master);
        const bool isPlanned = random().chance(1, 2);
        const std::string obstacle = survivalWithout(
            m_grown[master].facts(), {m_grown[victim].id()}, {.isPlanned = isPlanned})
                                         .obstacle();
        m_cluster.say(victim, "without it: " + (obstacle.empty() ? "yes" : obstacle));
        if (!obstacle.empty())
            return checkRefusal(obstacle);
        if (isPlanned && m_grown[victim].isWell()) {
            m_grown[victim].shutDown();
            m_grown.expect([&] { return !m_grown[victim].isPowered(); }, "the shutdown");
        } else {
            cutPowerWhileAReplicaIsBehind(victim, anyOther(master));
        }
        m_grown.expectCommits("a loss that the forecast has allowed");
    }

    /// The forecast must hold whichever replica happens to be ahead.
    void cutPowerWhileAReplicaIsBehind(std::size_t victim, std::size_t replica)
    {
        const bool wasBlocked = m_cluster.data()->isBlocked(replica);
        m_cluster.data()->setBlocked(replica, true);
        m_cluster.runFor(m_cluster.plan().timing.heartbeat);
        m_grown.powerOff({victim});
        m_cluster.data()->setBlocked(replica, wasBlocked);
    }

    void checkRefusal(const std::string &obstacle)
    {
        const bool isNamed = std::ranges::any_of(
            m_impaired, [&obstacle](const NodeId &id) { return obstacle.contains(id.value()); });
        if (!isNamed && m_layout.survivesOneLoss)
            m_cluster.judge().report(3, m_cluster.now(), "a refusal without a cause: " + obstacle);
    }

    void repair()
    {
        m_cluster.network().healAll();
        for (std::size_t host = 0; host < m_layout.roles.size(); ++host) {
            m_cluster.data()->setBlocked(host, false);
            m_cluster.data()->setBroken(host, false);
            if (m_grown[host].isInMaintenance())
                m_grown[host].setMaintenance(false);
            m_grown.powerOn({host});
        }
        m_grown.expectCommits("the repairs");
        m_grown.wait(4);
        m_grown.settle("the repairs");
        m_grown.wait(4);
    }

    SimCluster &m_cluster;
    const Layout m_layout;
    LayoutCluster m_grown;
    std::vector<NodeId> m_impaired;
};

/// R15: the master's disk fails while its followers cannot reach each other.
void diskFailsBesideABrokenLink(SimCluster &cluster)
{
    LayoutCluster grown(cluster, "vvv");
    cluster.cutBoth(1, 2);
    grown.wait(2);
    cluster.judge().expectStable(0, 3);
    grown[0].setDiskFailing(true);
    cluster.runFor(10s + 2 * mastership::kStorageHandOverDelay);
    cluster.judge().expectNothing();
    cluster.healBoth(1, 2);
    cluster.runFor(2 * mastership::kStorageHandOverDelay);
    grown.expect([&] { return cluster.master().value_or(0) != 0; }, "the link's repair");
}

} // namespace

void runSurvivalStory(SimCluster &cluster, std::uint64_t number)
{
    if (const std::size_t index = number % (kLayouts.size() + 1); index < kLayouts.size())
        SurvivalStory(cluster, kLayouts.at(index)).run();
    else
        diskFailsBesideABrokenLink(cluster);
}

} // namespace clustd::sim
