// Machines join, leave and are replaced in any order, among faults: J1 to J5.

#include "election/set_change.h"
#include "sim/administrator.h"
#include "sim/families.h"
#include "sim/faults.h"

#include <algorithm>

namespace clustd::sim {

using election::MachineRole;

namespace {

/// Picks commands at random. It keeps assumption A2, and never accepts a loss.
class RandomCommands
{
public:
    RandomCommands(SimCluster &cluster, Administrator &administrator, Faults &faults)
        : m_cluster(cluster)
        , m_random(cluster.random())
        , m_administrator(administrator)
        , m_faults(faults)
    {
    }

    void typeOne()
    {
        const std::size_t host = m_faults.anyMachine();
        if (!m_administrator.isMember(host))
            return join(host);
        switch (m_random.below(8)) {
        case 0:
        case 1:
            if (!m_administrator.isLeaving(host))
                m_administrator.leave(host);
            else if (m_cluster.machine(host).isDeparting() && m_random.chance(1, 3))
                m_cluster.machine(host).setDeparting(false);
            return;
        case 2:
        case 3:
            return replace(host);
        case 4:
            return m_administrator.setSynchronous(m_random.chance(2, 3));
        case 5:
            return m_administrator.putBackOldFile(
                host, m_faults.anyMachine(), m_random.chance(1, 2));
        default:
            return m_administrator.applyAll();
        }
    }

    void injectFault()
    {
        const std::size_t host = m_faults.anyMachine();
        switch (m_random.below(8)) {
        case 0:
        case 1:
            return m_faults.losePower(host);
        case 2:
            return m_faults.isolate(host);
        case 3:
            return m_faults.partition();
        case 4:
            return m_faults.switchOver();
        case 5:
            return m_cluster.machine(host).killDaemon();
        case 6:
            return m_faults.changeWeather();
        default:
            m_cluster.data()->setBlocked(host, true);
            m_cluster.after(m_random.upTo(m_cluster.plan().timing.failoverWithin * 6),
                [this, host] { m_cluster.data()->setBlocked(host, false); });
        }
    }

private:
    [[nodiscard]] std::optional<Term> broughtToken()
    {
        return m_random.chance(1, 2)
            ? std::optional(Term{m_random.below(m_cluster.judge().highestToken().value() + 5)})
            : std::nullopt;
    }

    void join(std::size_t host)
    {
        if (!m_cluster.master() || !m_administrator.newestSet()->identity().isSettled)
            return;
        const bool isWitness = m_random.chance(1, 4);
        m_administrator.join(
            host, isWitness ? MachineRole::Witness : MachineRole::Voter, broughtToken());
    }

    /// One state is lost at a time, and the new host gets a configuration that names all machines.
    void replace(std::size_t host)
    {
        std::optional<std::size_t> inviter;
        for (std::size_t other = 0; other < m_cluster.size(); ++other) {
            if (!m_administrator.isMember(other))
                continue;
            const Machine &machine = m_cluster.machine(other);
            if (!machine.hasFile() || machine.file()->commitment.isLearner
                || machine.file()->commitment.dataGeneration
                    != m_cluster.data()->read(other).generation
                || m_administrator.isLeaving(other))
                return;
            if (other != host && machine.configuration() == m_administrator.configuration())
                inviter = other;
        }
        if (!inviter)
            return;
        const election::SharedVoterSet set = m_administrator.newestSet();
        const bool isRedundant = set->isSynchronous()
            && election::countElectable(set->members()) >= std::min<std::size_t>(set->size(), 2);
        if (!isRedundant)
            m_cluster.data()->forgetCommitted();
        Machine &machine = m_cluster.machine(host);
        if (!machine.keepsData() || m_random.chance(1, 2))
            return m_administrator.replace(host, *inviter, broughtToken());
        machine.powerOff();
        machine.restoreBackup(m_random.chance(1, 2));
        machine.setFile(m_administrator.configuration());
        machine.powerOn();
    }

    SimCluster &m_cluster;
    Random &m_random;
    Administrator &m_administrator;
    Faults &m_faults;
};

void runRandomCommands(SimCluster &cluster)
{
    Random &random = cluster.random();
    const Duration within = cluster.plan().timing.failoverWithin;
    std::optional<election::DataRules> rules;
    if (!random.chance(1, 5))
        rules = {random.chance(3, 4), random.chance(1, 2) ? 0U : 1'000'000U, kDataDirectory};
    Administrator administrator(cluster, rules);
    Faults faults(cluster);
    RandomCommands commands(cluster, administrator, faults);
    cluster.runFor(within * 2);
    cluster.onSetIssued = [&faults](std::size_t) { faults.provokeSetChange(); };
    if (random.chance(1, 2))
        cluster.onSetIssued = {};
    const Duration pace = random.chance(1, 2) ? within * 2 : within;
    const TrueTime end = cluster.now() + within * 40;
    while (!cluster.isBroken() && cluster.now() < end) {
        cluster.runFor(random.upTo(pace));
        if (random.chance(1, 3))
            commands.injectFault();
        else
            commands.typeOne();
    }
    // The administrator cancels what is unfinished.
    cluster.runFor(within * 2);
    for (std::size_t host = 0; host < cluster.size(); ++host) {
        if (cluster.machine(host).isDeparting())
            cluster.machine(host).setDeparting(false);
    }
    faults.calm();
    administrator.applyAll();
    cluster.runFor(within * 8);
    for (std::size_t host = 0; host < cluster.size(); ++host) {
        const Machine &machine = cluster.machine(host);
        if (machine.isWell() && std::ranges::count(machine.view().waitingFor, machine.id()) > 0)
            administrator.adopt(host);
    }
    expectMaster(cluster, within * 4, "the end of all faults");
    if (!cluster.isBroken() && cluster.master()
        && !cluster.runUntil([&] { return administrator.isSettled(); }, within * 20))
        cluster.judge().report(3, cluster.now(), "the voter set does not follow the configuration");
}

} // namespace

void runMembership(SimCluster &cluster)
{
    constexpr std::uint64_t kSeedsPerStory = 4;
    constexpr std::uint64_t kSeedsPerLagStory = 8;
    const std::uint64_t seed = cluster.plan().seed;
    constexpr std::uint64_t kSeedsPerAbsentDataStory = 16;
    constexpr std::uint64_t kSeedsPerShutdownStory = 16;
    constexpr std::uint64_t kSeedsPerBrokenReplicaStory = 32;
    constexpr std::uint64_t kSeedsPerCrashStory = 32;
    constexpr std::uint64_t kSeedsPerNoHeirStory = 256;
    constexpr std::uint64_t kSeedsPerGrowingStory = 64;
    constexpr std::uint64_t kSeedsPerLayoutStory = 16;
    constexpr std::uint64_t kSeedsPerSingleCopyStory = 16;
    if (seed % kSeedsPerAbsentDataStory == 15)
        runAbsentDataStory(cluster, seed / kSeedsPerAbsentDataStory);
    else if (seed % kSeedsPerStory == 0)
        runMembershipStory(cluster, seed / kSeedsPerStory % membershipStoryCount());
    else if (seed % kSeedsPerStory == 2)
        runDataSafetyStory(cluster, seed / kSeedsPerStory);
    else if (seed % kSeedsPerLagStory == 5)
        runLagStory(cluster, seed / kSeedsPerLagStory);
    else if (seed % kSeedsPerShutdownStory == 11)
        runShutdownStory(cluster, seed / kSeedsPerShutdownStory);
    else if (seed % kSeedsPerBrokenReplicaStory == 3)
        runBrokenReplicaStory(cluster, seed / kSeedsPerBrokenReplicaStory);
    else if (seed % kSeedsPerCrashStory == 19)
        runCrashStory(cluster, seed / kSeedsPerCrashStory);
    else if (seed % kSeedsPerNoHeirStory == 33)
        runNoHeirStory(cluster);
    else if (seed % kSeedsPerGrowingStory == 49)
        runLeaveWhileGrowingStory(cluster);
    else if (seed % kSeedsPerLayoutStory == 7)
        runLayoutStory(cluster, seed / kSeedsPerLayoutStory);
    else if (seed % kSeedsPerSingleCopyStory == 9)
        runSingleCopyStory(cluster, seed / kSeedsPerSingleCopyStory);
    else
        runRandomCommands(cluster);
}

} // namespace clustd::sim
