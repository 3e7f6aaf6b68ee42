// U1-U6: outages and stalls of a cluster whose service can be suspended, from a calm beginning.

#include "sim/families.h"

#include <array>

namespace clustd::sim {
namespace {

class SuspensionStories
{
public:
    SuspensionStories(SimCluster &cluster, std::size_t master)
        : m_cluster(cluster)
        , m_random(cluster.random())
        , m_timing(cluster.plan().timing)
        , m_master(master)
    {
    }

    void runOne()
    {
        static constexpr std::array kStories{&SuspensionStories::networkFails,
            &SuspensionStories::networkFails, &SuspensionStories::masterStalls,
            &SuspensionStories::masterIsDeaf, &SuspensionStories::outageOutlastsLimit,
            &SuspensionStories::masterDiesInOutage, &SuspensionStories::successorDies,
            &SuspensionStories::daemonHangsAfterResuming};
        (this->*kStories[m_random.below(kStories.size())])();
    }

private:
    /// U3, U6: no move and no restart, although the links return in any order.
    void networkFails()
    {
        m_cluster.judge().expectStable(m_master);
        for (int outage = 0; outage < 3; ++outage) {
            cutAll();
            m_cluster.runFor(m_random.upTo(m_timing.suspension - m_timing.failoverWithin));
            const Duration spread = m_random.upTo(m_timing.promise / 3);
            forEachLink([&](std::size_t a, std::size_t b) {
                m_cluster.after(m_random.upTo(spread), [this, a, b] { m_cluster.healBoth(a, b); });
            });
            m_cluster.runFor(spread);
            expectService(m_timing.heartbeat + 3 * m_timing.rtt, "the network's return");
            m_cluster.runFor(m_timing.failoverWithin * 2);
        }
    }

    /// The tolerated stall, less the delays that the simulator adds.
    void masterStalls()
    {
        m_cluster.judge().expectStable(m_master);
        const Duration stall = m_random.upTo(m_timing.toleratedStall(true) - 3 * m_timing.rtt);
        if (m_random.chance(1, 2)) {
            master().freeze();
            m_cluster.runFor(stall);
            master().thaw();
        } else {
            m_cluster.isolate(m_master, Network::Cut::Holds);
            m_cluster.runFor(stall);
            m_cluster.reconnect(m_master);
        }
        m_cluster.runFor(m_timing.failoverWithin * 2);
        expectService({}, "a short stall");
    }

    /// U2: a suspended master whose messages still arrive must not keep the promises alive.
    void masterIsDeaf()
    {
        for (std::size_t other = 0; other < m_cluster.size(); ++other) {
            if (other != m_master)
                m_cluster.network().cut(other, m_master);
        }
        expectSuccessor(m_timing.lease + m_timing.failoverWithin, "the master became deaf");
    }

    /// U4: frozen processes hold locks, so they do not stay for ever.
    void outageOutlastsLimit()
    {
        cutAll();
        m_cluster.runFor(m_timing.lease + m_timing.suspension + m_timing.suspension / 50);
        if (m_cluster.judge().isActive(m_master))
            m_cluster.judge().report(3, m_cluster.now(), "the service is still suspended");
        m_cluster.network().healAll();
        expectMaster(m_cluster, m_timing.failoverWithin * 2, "the network's return");
    }

    /// U6: the wait for the last master is bounded.
    void masterDiesInOutage()
    {
        cutAll();
        m_cluster.runFor(m_timing.promise + m_random.upTo(m_timing.failoverWithin));
        master().powerOff();
        m_cluster.network().healAll();
        expectSuccessor(m_timing.promise + m_timing.failoverWithin, "the network's return");
    }

    /// U4: another machine has served, so the suspended service must never run again.
    void successorDies()
    {
        m_cluster.isolate(m_master);
        expectSuccessor(m_timing.failoverWithin, "the master was cut off");
        if (const std::optional<std::size_t> successor = m_cluster.master())
            m_cluster.machine(*successor).powerOff();
        m_cluster.runFor(m_random.upTo(m_timing.promise));
        m_cluster.reconnect(m_master);
        m_cluster.runFor(m_timing.failoverWithin * 3);
        if (master().isSuspended())
            m_cluster.judge().report(3, m_cluster.now(), "the service is still suspended");
    }

    /// G9: after a thaw, the guard enforces the lease again.
    void daemonHangsAfterResuming()
    {
        cutAll();
        m_cluster.runFor(m_timing.promise);
        m_cluster.network().healAll();
        expectService(m_timing.failoverWithin, "the network's return");
        master().hang(false);
        expectSuccessor(m_timing.failoverWithin * 2, "the daemon hung");
    }

    void expectService(Duration within, const std::string &after)
    {
        if (!m_cluster.runUntil([this] { return master().isServing(); }, within))
            m_cluster.judge().report(
                3, m_cluster.now(), "no service within " + timeText(within) + " ms of " + after);
    }

    void expectSuccessor(Duration within, const std::string &after)
    {
        const auto isThere = [this] { return m_cluster.master().value_or(m_master) != m_master; };
        if (!m_cluster.runUntil(isThere, within))
            m_cluster.judge().report(3, m_cluster.now(),
                "no other master within " + timeText(within) + " ms after " + after);
    }

    template <typename Action> void forEachLink(Action action)
    {
        for (std::size_t a = 0; a < m_cluster.size(); ++a) {
            for (std::size_t b = 0; b < a; ++b)
                action(a, b);
        }
    }

    void cutAll()
    {
        m_cluster.sayWorld("the network fails");
        const Network::Cut kind = m_random.chance(1, 2) ? Network::Cut::Loses : Network::Cut::Holds;
        forEachLink([&](std::size_t a, std::size_t b) { m_cluster.cutBoth(a, b, kind); });
    }

    Machine &master() { return m_cluster.machine(m_master); }

    SimCluster &m_cluster;
    Random &m_random;
    const election::Timing &m_timing;
    const std::size_t m_master;
};

} // namespace

void runSuspension(SimCluster &cluster)
{
    if (!electFirst(cluster))
        return;
    const election::Timing &timing = cluster.plan().timing;
    cluster.runFor(timing.failoverWithin * 2 + cluster.random().upTo(timing.failoverWithin));
    if (const std::optional<std::size_t> master = cluster.master())
        SuspensionStories(cluster, *master).runOne();
}

} // namespace clustd::sim
