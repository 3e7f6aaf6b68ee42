// Do the `type: check` drivers move the master only where that helps (R8), and does a redundancy
// check confirm only data that are redundant (R9)?

#include "mastership/check_back_off.h"
#include "mastership/check_rules.h"
#include "sim/families.h"

namespace clustd::sim {

using namespace std::chrono_literals;

namespace {

class CheckStory
{
public:
    CheckStory(SimCluster &cluster, std::size_t master)
        : m_cluster(cluster)
        , m_master(master)
        , m_retries(int(cluster.random().below(3)))
        , m_works(cluster.size(), true)
    {
        for (std::size_t machine = 0; machine < cluster.size(); ++machine) {
            m_results.push_back({cluster.machine(machine).id(), false, {{"check", true, true}}});
            m_dueAt.push_back(m_now + cluster.random().upTo(kInterval));
        }
    }

    void tell()
    {
        runFor(kSteady);
        const std::size_t other = anyServer(m_cluster);
        aSharedFaultMovesNothing();
        if (other == m_master)
            return;
        healingIsNotRedundant(other);
        theMasterHandsOverToTheMachineThatPasses(other);
        if (m_cluster.random().chance(1, 2))
            aFailingMachineStillCampaigns();
        else
            overloadMovesTheServiceRarely();
    }

private:
    static constexpr Duration kStep = 50ms;
    static constexpr Duration kInterval = 1s;
    static constexpr Duration kSteady = mastership::kProvenAfter + 2 * kInterval;

    void aSharedFaultMovesNothing()
    {
        m_cluster.judge().expectStable(m_master, 5);
        m_works.assign(m_works.size(), false);
        runFor(kSteady);
        m_cluster.machine(m_master).handOver({}, election::HandOverReason::Switchover);
        runFor(kSteady);
        m_works.assign(m_works.size(), true);
        m_works[m_master] = false;
        runFor(m_cluster.random().upTo(3s));
        m_works[m_master] = true;
        runFor(kSteady);
        expect(m_isRedundant, "redundancy is not confirmed although all checks pass");
    }

    /// A write arrives just before the repair, and only the master knows that it needs healing.
    void healingIsNotRedundant(std::size_t repaired)
    {
        m_works[repaired] = false;
        runFor(kSteady + m_cluster.random().upTo(kInterval));
        m_works[repaired] = true;
        m_works[m_master] = false;
        m_cluster.judge().expectNothing();
        for (Duration healed{}; healed < kSteady; healed += kStep) {
            runFor(kStep);
            expect(!m_isRedundant, "redundancy is confirmed during healing");
        }
        m_works[m_master] = true;
        runFor(kSteady + longestTry(m_cluster));
    }

    void theMasterHandsOverToTheMachineThatPasses(std::size_t passing)
    {
        m_works.assign(m_works.size(), false);
        m_works[passing] = true;
        runFor(kSteady + longestTry(m_cluster));
        expect(m_cluster.master() == passing, "the only machine that passes is not master");
        m_master = passing;
    }

    void aFailingMachineStillCampaigns()
    {
        m_cluster.machine(m_master).powerOff();
        expectMaster(
            m_cluster, longestSearch(m_cluster), "the loss of the only machine that passed");
    }

    /// The check fails on whichever machine has the clients.
    void overloadMovesTheServiceRarely()
    {
        const std::size_t before = m_cluster.judge().activations();
        for (Duration passed{}; passed < 1min; passed += kStep) {
            for (std::size_t machine = 0; machine < m_cluster.size(); ++machine)
                m_works[machine] = m_cluster.master() != machine;
            runFor(kStep);
        }
        // Each other machine is tried at once, and at most three of the delays fit into a minute.
        expect(m_cluster.judge().activations() - before <= m_cluster.size() - 1 + 3,
            "the moves for a failed check do not back off");
        m_works.assign(m_works.size(), false);
        m_works[m_master] = true;
        runFor(mastership::CheckBackOff::kDelayMax + kSteady + longestTry(m_cluster));
        expect(m_cluster.master() == m_master, "the back-off keeps a failing master for too long");
    }

    void runFor(Duration span)
    {
        for (const Instant end = m_now + span; m_now < end && !m_cluster.isBroken();) {
            m_cluster.runFor(kStep);
            m_now += kStep;
            for (std::size_t machine = 0; machine < m_cluster.size(); ++machine) {
                if (m_now < m_dueAt[machine])
                    continue;
                m_dueAt[machine] += kInterval;
                m_results[machine].checks.front().state.recordRun(
                    m_works[machine], m_retries, m_now, m_now);
            }
            for (std::size_t machine = 0; machine < m_cluster.size(); ++machine)
                m_cluster.machine(machine).setChecks(
                    mastership::judgeChecks(m_results[machine], m_results, m_now));
            m_isRedundant = !m_redundancy.update(m_results.front().checks, m_results, m_now);
        }
    }

    void expect(bool isSo, const std::string &fault)
    {
        if (!isSo && !m_cluster.isBroken())
            m_cluster.judge().report(5, m_cluster.now(), fault);
    }

    SimCluster &m_cluster;
    std::size_t m_master;
    const int m_retries;
    Instant m_now{}; ///< The clock of the checks; daemons exchange only ages.
    std::vector<bool> m_works;
    std::vector<Instant> m_dueAt;
    std::vector<mastership::MachineChecks> m_results;
    mastership::RedundancyWatch m_redundancy;
    bool m_isRedundant = false;
};

} // namespace

void runCheckStory(SimCluster &cluster, std::size_t master)
{
    CheckStory(cluster, master).tell();
}

} // namespace clustd::sim
