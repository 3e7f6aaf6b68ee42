// The rules for a service that fails, one at a time: is each kept where nothing else is wrong?

#include "sim/families.h"

#include <algorithm>
#include <array>

namespace clustd::sim {

using namespace std::chrono_literals;

namespace {

/// Well beyond what proves a service (R5), on the slowest clock.
constexpr Duration kProven = mastership::kProvenAfter + 500ms;

class ServiceStory
{
public:
    ServiceStory(SimCluster &cluster, std::size_t master)
        : m_cluster(cluster)
        , m_random(cluster.random())
        , m_master(master)
    {
    }

    void tell()
    {
        using Sequence = void (ServiceStory::*)();
        constexpr std::array<Sequence, 14> kStories{&ServiceStory::restartsAreCounted,
            &ServiceStory::aRestartThatHangsIsGivenUp, &ServiceStory::whatWorkedIsBackAtOnce,
            &ServiceStory::anIgnoredDriverMovesNothing, &ServiceStory::whoLacksSomethingIsLast,
            &ServiceStory::whereAllLackSomethingOneTries, &ServiceStory::aPauseLeavesItLying,
            &ServiceStory::failbackWaits, &ServiceStory::failbackSparesTheUnhealthy,
            &ServiceStory::failbackLearns, &ServiceStory::aSilentGuardCostsTheRole,
            &ServiceStory::aWrongCheckIsTolerated, &ServiceStory::checksFail,
            &ServiceStory::aRepairedMachineTakesOverDuringTheBackOff};
        m_cluster.runFor(kProven + m_random.upTo(5s));
        if (!m_cluster.isBroken())
            (this->*kStories[m_random.below(kStories.size())])();
    }

private:
    /// R1: what has worked is restarted in place as often as `restarts` allows, then it moves.
    void restartsAreCounted()
    {
        const int count = mastership::RestartLimit{}.count;
        m_cluster.judge().expectStable(m_master, 5);
        for (int death = 0; death < count; ++death) {
            breakAndAwait();
            m_cluster.runFor(m_random.upTo(10s));
        }
        m_cluster.judge().expectNothing();
        if (!hasOther())
            return;
        master().breakService();
        expectAnother("the restarts in place are used up");
    }

    /// R1: nobody is served meanwhile, and others could.
    void aRestartThatHangsIsGivenUp()
    {
        if (!hasOther())
            return;
        master().setFitness(Fitness::Hangs);
        const Plan &plan = m_cluster.plan();
        const Duration patience
            = mastership::restartPatience(plan.serviceStartMax + plan.serviceStopMax);
        expectSoon([this] { return isServedElsewhere(); },
            patience * 102 / 100 + plan.serviceStopMax + restartTime() + plan.timing.failoverWithin,
            "the role stays where a restart hangs");
    }

    /// R7: a 404 on all machines is tolerated. After a repair, a 404 on the master alone is not.
    void aWrongCheckIsTolerated()
    {
        const auto setAll = [this](Fitness fitness) {
            for (std::size_t machine = 0; machine < m_cluster.size(); ++machine)
                m_cluster.machine(machine).setFitness(fitness);
        };
        setAll(Fitness::Rejects);
        m_cluster.runFor(longestSearch(m_cluster));
        if (!expectSoon([this] { return master().isServing() || isServedElsewhere(); }, 1s,
                "a check that all machines reject keeps the service down"))
            return;
        m_master = m_cluster.master().value_or(m_master);
        m_cluster.judge().expectStable(m_master, 5);
        m_cluster.runFor(kProven + m_random.upTo(6min));
        setAll(Fitness::Works);
        breakAndAwait();
        m_cluster.runFor(kProven);
        m_cluster.judge().expectNothing();
        if (!hasOther())
            return;
        master().setFitness(Fitness::Rejects);
        expectSoon([this] { return isServedElsewhere(); }, longestSearch(m_cluster),
            "a check that only the master rejects is tolerated");
    }

    void checksFail() { runCheckStory(m_cluster, m_master); }

    /// R3: what a machine lacks is known before it is master.
    void whoLacksSomethingIsLast()
    {
        std::vector<std::size_t> able;
        for (std::size_t machine = 0; machine < m_cluster.size(); ++machine) {
            if (machine != m_master && mayServe(m_cluster, machine))
                able.push_back(machine);
        }
        if (able.size() < 2)
            return;
        const std::size_t lacking = able[m_random.below(able.size())];
        m_cluster.machine(lacking).prefer(1000, {});
        m_cluster.machine(lacking).setLacking(true);
        m_cluster.machine(lacking).setAble(false);
        m_cluster.runFor(1s);
        // A switchover names its successor, so only a failover depends on the ranking alone.
        const bool isFailover = m_random.chance(1, 2);
        if (isFailover)
            master().powerOff();
        else
            master().handOver({}, election::HandOverReason::Switchover);
        const Duration detection = isFailover ? m_cluster.plan().timing.failoverWithin : Duration();
        if (expectSoon([this] { return isServedElsewhere(); }, longestTry(m_cluster) + detection,
                "nobody takes over")
            && m_cluster.machine(lacking).serviceRecord().lastRun != election::LastRun::Good)
            m_cluster.judge().report(5, m_cluster.now(),
                "n" + std::to_string(lacking + 1) + " had the role, though it lacks something");
    }

    /// An examination may be wrong, and nobody is worse than one that fails.
    void whereAllLackSomethingOneTries()
    {
        if (m_random.chance(2, 3))
            return runDoubtStory(m_cluster, m_master);
        if (!hasOther())
            return;
        for (std::size_t machine = 0; machine < m_cluster.size(); ++machine)
            m_cluster.machine(machine).setLacking(true);
        m_cluster.runFor(1s);
        master().powerOff();
        expectSoon([this] { return isServedElsewhere(); },
            longestTry(m_cluster) + m_cluster.plan().timing.failoverWithin,
            "nobody tries where all lack something");
    }

    /// C4: what a person stops stays stopped until the pause is over.
    void aPauseLeavesItLying()
    {
        const auto setPaused = [this](bool isPaused) {
            for (std::size_t machine = 0; machine < m_cluster.size(); ++machine)
                m_cluster.machine(machine).setPaused(isPaused);
            m_cluster.runFor(100ms);
        };
        m_cluster.judge().expectStable(m_master, 5);
        setPaused(true);
        master().breakService();
        m_cluster.runFor(m_random.upTo(2min) + 1s);
        if (master().isServing())
            m_cluster.judge().report(
                5, m_cluster.now(), "what was stopped during a pause was started again");
        setPaused(false);
        expectSoon([this] { return master().isServing(); }, 2s + restartTime(),
            "what was stopped during a pause is not started after it");
    }

    /// R4: pauses grow for what does not come up, not for what ran well in between.
    void whatWorkedIsBackAtOnce()
    {
        setOthersInMaintenance(true);
        m_cluster.judge().expectStable(m_master, 5);
        for (int death = 0; death < 12 && !m_cluster.isBroken(); ++death) {
            m_cluster.runFor(kProven + m_random.upTo(5s));
            breakAndAwait();
        }
    }

    /// R4: the handover does not wait for the master's next restart, which may be a minute away.
    void aRepairedMachineTakesOverDuringTheBackOff()
    {
        if (!hasOther())
            return;
        setOthersInMaintenance(true);
        master().setAble(false);
        m_cluster.runFor(1min + m_random.upTo(1min));
        setOthersInMaintenance(false);
        expectSoon([this] { return isServedElsewhere(); }, longestTry(m_cluster),
            "a repaired machine waits for the master's next restart");
    }

    void setOthersInMaintenance(bool isOn)
    {
        for (std::size_t other = 0; other < m_cluster.size(); ++other) {
            if (other != m_master)
                m_cluster.machine(other).setMaintenance(isOn);
        }
    }

    /// on_failure: ignore: the role stays, and the driver is started again.
    void anIgnoredDriverMovesNothing()
    {
        m_cluster.judge().expectStable(m_master, 5);
        master().breakHelper(true);
        expectSoon([this] { return master().isHelping(); }, restartTime(),
            "an ignored driver is not restarted");
        master().breakHelper(false);
        m_cluster.runFor(m_random.upTo(2min));
        master().repairHelper();
        expectSoon([this] { return master().isHelping(); },
            mastership::GrowingPause::kLongest * 102 / 100 + restartTime(),
            "an ignored driver is left lying");
        if (!m_cluster.isBroken() && hasOther())
            runNewDriverStory(m_cluster, m_master);
    }

    /// `failback`: a preferred machine has the role once it was there for so long, and not before.
    void failbackWaits()
    {
        if (!hasOther())
            return;
        std::size_t preferred = anyServer(m_cluster);
        while (preferred == m_master)
            preferred = anyServer(m_cluster);
        const Duration after = 5s + m_random.upTo(20s);
        m_cluster.machine(preferred).powerOff();
        m_cluster.runFor(m_cluster.plan().timing.failoverWithin * 2);
        for (std::size_t machine = 0; machine < m_cluster.size(); ++machine)
            m_cluster.machine(machine).prefer(machine == preferred ? 1000 : 100, after);
        m_cluster.judge().expectStable(m_master, 5);
        m_cluster.machine(preferred).powerOn();
        m_cluster.runFor(after * 98 / 100);
        m_cluster.judge().expectNothing();
        // It is looked at once a second, and the machine must be past V3 first.
        expectSoon([&] { return m_cluster.master() == preferred; },
            2s + 5 * m_cluster.plan().timing.failoverWithin, "the preferred machine has no role");
        if (!m_cluster.isBroken())
            runLossStory(m_cluster, preferred);
    }

    /// The role does not go back to where the service has just failed.
    void failbackSparesTheUnhealthy()
    {
        if (!hasOther())
            return;
        for (std::size_t machine = 0; machine < m_cluster.size(); ++machine)
            m_cluster.machine(machine).prefer(machine == m_master ? 1000 : 100, 5s);
        m_cluster.runFor(1s);
        master().setAble(false);
        if (!expectAnother("the service cannot run here"))
            return;
        m_cluster.judge().expectStable(*m_cluster.master(), 5);
        m_cluster.runFor(45s); // For a minute it counts as unhealthy lately.
    }

    /// Where the service fails each time that it is back, the role goes ever more rarely.
    void failbackLearns()
    {
        if (!hasOther())
            return;
        for (std::size_t machine = 0; machine < m_cluster.size(); ++machine)
            m_cluster.machine(machine).prefer(machine == m_master ? 1000 : 100, 1s);
        m_cluster.runFor(1s);
        master().setFitness(Fitness::Dies);
        int returns = 0;
        for (int i = 0; i < 2 && expectAnother("the service does not last here"); ++i) {
            if (m_cluster.runUntil([this] { return m_cluster.master() == m_master; }, 4min))
                ++returns;
        }
        if (returns > 1)
            m_cluster.judge().report(5, m_cluster.now(),
                "the role was back twice within minutes where the service does not last");
    }

    /// G4: without a guard that answers nothing here would be stopped in time, so the role goes.
    void aSilentGuardCostsTheRole()
    {
        if (!hasOther())
            return;
        master().setGuardSilent(true);
        if (!expectAnother("its guard does not answer"))
            return;
        m_cluster.judge().expectStable(*m_cluster.master());
        master().setGuardSilent(false);
        m_cluster.runFor(10s);
        onlyItsOwnDiskCostsTheRole();
    }

    /// R15: all disks fail and recover together. Then only the master's fails.
    void onlyItsOwnDiskCostsTheRole()
    {
        m_master = m_cluster.master().value_or(m_master);
        m_cluster.judge().expectStable(m_master, 5);
        for (const bool isFailing : {true, false}) {
            for (std::size_t machine = 0; machine < m_cluster.size(); ++machine)
                m_cluster.machine(machine).setDiskFailing(isFailing);
            m_cluster.runFor(20s);
        }
        m_cluster.judge().expectNothing();
        master().setDiskFailing(true);
        m_cluster.runFor(6s + mastership::kStorageHandOverDelay);
        expectAnother("its disk has failed");
        master().setDiskFailing(false);
        m_cluster.runFor(10s);
    }

    [[nodiscard]] Machine &master() { return m_cluster.machine(m_master); }

    /// Somebody else may be master.
    [[nodiscard]] bool hasOther() const
    {
        for (std::size_t machine = 0; machine < m_cluster.size(); ++machine) {
            if (machine != m_master && mayServe(m_cluster, machine))
                return true;
        }
        return false;
    }

    [[nodiscard]] Duration restartTime() const
    {
        const Plan &plan = m_cluster.plan();
        return plan.serviceStartMax + plan.serviceStopMax + 10ms;
    }

    void breakAndAwait()
    {
        master().breakService();
        m_cluster.runFor(1ms);
        expectSoon([this] { return master().isServing(); }, restartTime(),
            "what had worked is not restarted at once");
    }

    [[nodiscard]] bool isServedElsewhere() const
    {
        const auto now = m_cluster.master();
        return now && now != m_master && m_cluster.machine(*now).isServing();
    }

    bool expectAnother(const std::string &why)
    {
        return expectSoon([this] { return isServedElsewhere(); }, longestTry(m_cluster) + 2s,
            "the role has not moved, though " + why);
    }

    bool expectSoon(const std::function<bool()> &isSo, Duration within, const std::string &fault)
    {
        const bool isReached = m_cluster.runUntil(isSo, within);
        if (!isReached)
            m_cluster.judge().report(5, m_cluster.now(),
                "n" + std::to_string(m_master + 1) + ": " + fault + " within " + timeText(within)
                    + " ms");
        return isReached;
    }

    SimCluster &m_cluster;
    Random &m_random;
    std::size_t m_master;
};

} // namespace

void runServiceStory(SimCluster &cluster)
{
    if (const auto master = cluster.master())
        ServiceStory(cluster, *master).tell();
}

} // namespace clustd::sim
