#include "sim/families.h"
#include "sim/faults.h"
#include "sim/sim_register.h"

#include <algorithm>
#include <array>
#include <utility>

/// A register decides who is master (E1-E11): faults of machines, of the register and on the way
/// between them; or one of them in calm weather, and guarantees 3 and 4.
namespace clustd::sim {

using namespace std::chrono_literals;
using election::Timing;

namespace {

/// Faults at random, as Faults, where machines do not speak with each other.
class RegisterFaults
{
public:
    explicit RegisterFaults(SimCluster &cluster)
        : m_cluster(cluster)
        , m_register(*cluster.sharedRegister())
        , m_random(cluster.random())
        , m_within(cluster.plan().timing.failoverWithin)
        , m_machines(cluster)
    {
        cluster.onNotice = [this](std::size_t machine, const election::Notice &notice) {
            provoke(machine, notice);
        };
    }
    ~RegisterFaults() { m_cluster.onNotice = {}; }
    RegisterFaults(const RegisterFaults &) = delete;
    RegisterFaults &operator=(const RegisterFaults &) = delete;

    void strike()
    {
        const std::size_t machine = m_machines.anyMachine();
        switch (m_random.below(20)) {
        case 0:
            m_machines.changeWeather();
            return;
        case 1:
            m_machines.switchOver();
            return;
        case 2:
            m_machines.maintain(machine);
            return;
        case 3:
            m_machines.failService(machine);
            return;
        case 4:
            m_machines.overrunStop(machine);
            return;
        case 5:
            if (m_random.chance(1, 2))
                m_machines.pauseCluster();
            else
                m_machines.silenceGuard(machine);
            return;
        case 6:
            m_machines.raiseTerm(machine);
            return;
        case 7:
            m_machines.loseFile(machine);
            return;
        case 8:
        case 9:
            hangRegister();
            return;
        default:
            quickFault(machine);
            return;
        }
    }

    void changeTimes() { m_machines.changeTimes(); }

    void calm()
    {
        m_isCalm = true;
        m_register.refuse(false);
        m_register.resume();
        for (std::size_t machine = 0; machine < m_cluster.size(); ++machine)
            m_register.heal(machine);
        m_machines.calm();
    }

private:
    [[nodiscard]] Duration aWhile()
    {
        return m_random.upTo(m_random.chance(1, 2) ? m_within / 2 : m_within * 4);
    }

    void end(Duration after, std::function<void()> call)
    {
        m_cluster.after(after, [this, call = std::move(call)] {
            if (!m_isCalm)
                call();
        });
    }

    void cut(std::size_t machine, bool losesCalls, bool losesAnswers)
    {
        m_cluster.say(machine,
            std::string("loses its ") + (losesCalls ? "calls" : "")
                + (losesCalls && losesAnswers ? " and " : "") + (losesAnswers ? "answers" : ""));
        m_register.cut(machine, losesCalls, losesAnswers);
        end(aWhile(), [this, machine] {
            m_cluster.say(machine, "reaches the register again");
            m_register.heal(machine);
        });
    }

    void hangRegister()
    {
        if (m_random.chance(1, 3)) {
            m_cluster.sayWorld("the register refuses all calls");
            m_register.refuse(true);
            end(aWhile(), [this] { m_register.refuse(false); });
            return;
        }
        m_cluster.sayWorld("the register hangs");
        m_register.hang();
        end(aWhile(), [this] {
            m_cluster.sayWorld("the register goes on");
            m_register.resume();
        });
    }

    void quickFault(std::size_t machine)
    {
        Machine &target = m_cluster.machine(machine);
        switch (m_random.below(9)) {
        case 0:
            m_machines.losePower(machine);
            return;
        case 1:
            target.killDaemon(!m_random.chance(1, 8));
            return;
        case 2:
            target.killBoth();
            return;
        case 3:
            target.killGuard();
            return;
        case 4:
            m_machines.hang(machine);
            return;
        case 5:
            m_machines.freeze(machine);
            return;
        case 6:
            cut(machine, true, true);
            return;
        case 7:
            cut(machine, true, false);
            return;
        default:
            cut(machine, false, true);
            return;
        }
    }

    /// Now and then the worst moment for what was decided.
    void provoke(std::size_t machine, const election::Notice &notice)
    {
        using K = EventKind;
        constexpr std::array kDecisions{
            K::MasterElected, K::TermChanged, K::Released, K::Fencing, K::Active, K::Demoting};
        const bool isDecision
            = std::find(kDecisions.begin(), kDecisions.end(), notice.kind) != kDecisions.end();
        if (m_isCalm || !isDecision || !m_random.chance(1, 12))
            return;
        const Duration soon
            = m_random.upTo(m_random.chance(1, 2) ? 2ms : m_cluster.plan().timing.heartbeat * 2);
        end(soon, [this, machine] { quickFault(machine); });
    }

    SimCluster &m_cluster;
    SimRegister &m_register;
    Random &m_random;
    const Duration m_within; ///< F
    Faults m_machines;
    bool m_isCalm = false;
};

/// T4: `election` is changed in one file after the other, each with a restart.
void runChangeToRegister(SimCluster &cluster)
{
    const Duration within = cluster.plan().longestWithin();
    Random &random = cluster.random();
    for (std::size_t i = 0; i < cluster.size(); ++i) {
        cluster.machine(i).powerOn();
        const Duration at = within * 2 + random.upTo(within * 12);
        cluster.after(at, [&cluster, i] {
            cluster.machine(i).nameRegister();
            cluster.machine(i).powerOff();
        });
        cluster.after(at + random.upTo(within), [&cluster, i] { cluster.machine(i).powerOn(); });
    }
    cluster.runFor(within * 20);
    expectMaster(cluster, within * 3, "the last restart");
}

void runRegisterChaos(SimCluster &cluster)
{
    const Duration within = cluster.plan().timing.failoverWithin;
    Random &random = cluster.random();
    RegisterFaults faults(cluster);
    bool &dropsPromises = cluster.sharedRegister()->dropsPromises;
    dropsPromises = cluster.plan().seed % 16 == 5;
    for (std::size_t i = 0; i < cluster.size(); ++i)
        cluster.after(random.upTo(within), [&cluster, i] { cluster.machine(i).powerOn(); });
    if (random.chance(1, 2))
        cluster.runFor(within * 2);
    const TrueTime end = cluster.now() + within * 20;
    const Duration pace = random.chance(1, 2) ? within : within / 4;
    while (!cluster.isBroken() && cluster.now() < end) {
        cluster.runFor(random.upTo(pace));
        faults.strike();
        faults.changeTimes();
    }
    if (cluster.isBroken())
        return;
    faults.calm();
    if (std::exchange(dropsPromises, false))
        cluster.runFor(election::kPromiseMax * 11 / 10);
    // A reset machine boots, and services that failed have their turns.
    cluster.runFor(cluster.plan().longestWithin() * 5);
    expectMaster(cluster, cluster.plan().longestWithin() * 3, "the end of all faults");
    const auto master = cluster.master();
    if (cluster.isBroken() || !master)
        return;
    cluster.judge().expectStable(*master);
    cluster.runFor(within * 3);
}

// ---- one fault in calm weather
// -------------------------------------------------------------------

enum class Story {
    PowerLost,
    DaemonKilled,
    DaemonKilledAgain,
    GuardKilled,
    BothKilled,
    CutOff,
    CallsLost,
    AnswersLost,
    ShortHang,
    LongHang,
    ValueLost,
    HandOver,
    SuccessorDies,
    kCount
};

const char *nameOf(Story story)
{
    switch (story) {
    case Story::PowerLost:
        return "the master loses power";
    case Story::DaemonKilled:
        return "the master's daemon is killed";
    case Story::DaemonKilledAgain:
        return "the master's daemon is killed for the third time";
    case Story::GuardKilled:
        return "the master's guard is killed";
    case Story::BothKilled:
        return "guard and daemon of the master are killed";
    case Story::CutOff:
        return "the master is cut from the register";
    case Story::CallsLost:
        return "the master's calls are lost";
    case Story::AnswersLost:
        return "the register's answers to the master are lost";
    case Story::ShortHang:
        return "the register hangs for a moment";
    case Story::LongHang:
        return "the register hangs for long";
    case Story::ValueLost:
        return "somebody deletes the register's value";
    case Story::HandOver:
        return "a switchover";
    case Story::SuccessorDies:
        return "a switchover's successor dies";
    case Story::kCount:
        break;
    }
    return "?";
}

class RegisterStory
{
public:
    RegisterStory(SimCluster &cluster, std::size_t master)
        : m_cluster(cluster)
        , m_register(*cluster.sharedRegister())
        , m_random(cluster.random())
        , m_timing(cluster.plan().timing)
        , m_master(master)
        , m_limit(m_timing.failoverWithin)
    {
    }
    ~RegisterStory() { m_cluster.onNotice = {}; }
    RegisterStory(const RegisterStory &) = delete;
    RegisterStory &operator=(const RegisterStory &) = delete;

    void run()
    {
        m_story = Story(m_random.below(std::uint64_t(Story::kCount)));
        m_cluster.sayWorld(std::string("story: ") + nameOf(m_story));
        m_since = m_cluster.now();
        begin();
        if (m_mustStay) {
            m_cluster.judge().expectStable(m_master);
            m_cluster.runFor(m_timing.failoverWithin * 4);
            return;
        }
        await();
        if (m_cluster.isBroken())
            return;
        m_cluster.judge().expectStable(*m_cluster.master());
        m_cluster.runFor(m_timing.failoverWithin);
        m_register.heal(m_master);
        for (std::size_t machine = 0; machine < m_cluster.size(); ++machine)
            m_cluster.machine(machine).powerOn();
        m_cluster.runFor(m_timing.failoverWithin * 4);
    }

private:
    void begin()
    {
        Machine &master = m_cluster.machine(m_master);
        switch (m_story) {
        case Story::PowerLost:
            master.powerOff();
            return;
        case Story::DaemonKilled:
            // Slower than the guard where the lease is short: then its renewal may come too late to
            // help, and others count from it.
            m_mustStay = m_timing.failoverWithin >= 2s;
            m_limit += m_timing.lease - m_timing.fence / 2;
            master.killDaemon();
            return;
        case Story::DaemonKilledAgain:
            master.killDaemon(false);
            return;
        case Story::GuardKilled:
            master.killGuard();
            return;
        case Story::BothKilled:
            master.killBoth();
            return;
        case Story::CutOff:
            m_register.cut(m_master, true, true);
            return;
        case Story::CallsLost:
            m_register.cut(m_master, true, false);
            return;
        case Story::AnswersLost:
            // One more renewal is taken; after that the master compares an old revision.
            m_limit += m_timing.heartbeat;
            m_register.cut(m_master, false, true);
            return;
        case Story::ShortHang:
            m_mustStay = true;
            m_register.hang();
            m_cluster.after(
                m_random.upTo(m_timing.heartbeat * 3 / 2), [this] { m_register.resume(); });
            return;
        case Story::LongHang:
            m_register.hang();
            m_cluster.runFor(m_timing.failoverWithin + m_random.upTo(m_timing.failoverWithin * 3));
            m_register.resume();
            m_since = m_cluster.now();
            return;
        case Story::ValueLost:
            m_mustStay = true;
            m_register.lose();
            return;
        case Story::HandOver:
        case Story::SuccessorDies:
            beginHandOver();
            return;
        case Story::kCount:
            return;
        }
    }

    void beginHandOver()
    {
        do
            m_successor = m_random.below(m_cluster.size());
        while (m_successor == m_master);
        m_cluster.machine(m_master).handOver(
            m_cluster.machine(*m_successor).id(), election::HandOverReason::Switchover);
        if (m_story == Story::HandOver)
            return;
        m_cluster.onNotice = [this](std::size_t machine, const election::Notice &notice) {
            if (machine != m_master || notice.kind != EventKind::Released || m_hasDied)
                return;
            m_hasDied = true;
            m_cluster.after(m_random.upTo(m_timing.rtt), [this] {
                m_cluster.machine(*m_successor).powerOff();
                m_isStruck = true;
                m_since = m_cluster.now();
            });
        };
    }

    [[nodiscard]] bool isRefused() const
    {
        const auto &answers = m_cluster.machine(m_master).answers();
        return !answers.empty() && !answers.back().accepted;
    }

    [[nodiscard]] bool isServed() const
    {
        const auto active = m_cluster.master();
        if (m_story == Story::SuccessorDies && !m_isStruck)
            return false;
        return active
            && (*m_cluster.judge().activeSince(*active) >= m_since
                || (m_story == Story::DaemonKilled
                    && m_cluster.machine(*active).hasRenewedSince(m_since)));
    }

    void await()
    {
        while (!m_cluster.isBroken() && !isServed()) {
            if (isRefused()) // A witness was asked for, or the only other machine.
                return;
            if (m_cluster.now() > m_since + m_limit) {
                m_cluster.judge().report(3, m_cluster.now(),
                    std::string(nameOf(m_story)) + ": nobody is active within " + timeText(m_limit)
                        + " ms");
                return;
            }
            m_cluster.runFor(m_timing.rtt / 4);
        }
        if (m_story == Story::HandOver && !m_cluster.isBroken()
            && m_cluster.master() != m_successor)
            m_cluster.judge().report(
                3, m_cluster.now(), "a switchover: another machine than the successor is active");
    }

    SimCluster &m_cluster;
    SimRegister &m_register;
    Random &m_random;
    const Timing m_timing;
    const std::size_t m_master;
    Story m_story = Story::kCount;
    TrueTime m_since{}; ///< The last fault
    Duration m_limit;
    bool m_mustStay = false;
    std::optional<std::size_t> m_successor;
    bool m_hasDied = false; ///< Or will, in a moment
    bool m_isStruck = false;
};

} // namespace

void runRegister(SimCluster &cluster)
{
    if (cluster.plan().beginsWithVotes)
        return runChangeToRegister(cluster);
    if (cluster.plan().isFirstStart && cluster.plan().seed % 16 == 3
        && !cluster.plan().hasMixedTimes)
        return runFirstStartStory(cluster);
    if (cluster.plan().seed % 8 == 6 && !cluster.plan().hasMixedTimes)
        return runRegisterMove(cluster);
    if (cluster.random().chance(2, 3) || cluster.plan().hasMixedTimes) {
        runRegisterChaos(cluster);
        return;
    }
    const std::optional<std::size_t> master = electFirst(cluster);
    if (!master)
        return;
    const Timing &timing = cluster.plan().timing;
    cluster.runFor(timing.promise * 2 + cluster.random().upTo(timing.heartbeat));
    if (cluster.isBroken())
        return;
    if (cluster.master() != master)
        cluster.judge().report(
            4, cluster.now(), "the first master did not stay although nothing happened");
    else
        RegisterStory(cluster, *master).run();
}

} // namespace clustd::sim
