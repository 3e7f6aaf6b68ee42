#include "sim/sim_register.h"

#include "election/mutation.h"
#include "sim/sim_cluster.h"

#include <utility>

namespace clustd::sim {

SimRegister::SimRegister(SimCluster &cluster)
    : m_cluster(cluster)
    , m_seats(cluster.plan().machines.size())
{
    cluster.after(cluster.plan().timing.failoverWithin / 2, [this] { tellStatuses(); });
}

// ---- the way
// -------------------------------------------------------------------------------------

Duration SimRegister::delay()
{
    const Weather &weather = m_cluster.network().weather;
    Random &random = m_cluster.random();
    if (weather.latePermille != 0 && random.chance(weather.latePermille, 1000))
        return random.upTo(weather.lateMax);
    return weather.delayMin + random.upTo(weather.delayMax - weather.delayMin);
}

bool SimRegister::isLost()
{
    const unsigned permille = m_cluster.network().weather.lossPermille;
    return permille != 0 && m_cluster.random().chance(permille, 1000);
}

void SimRegister::call(
    std::size_t machine, std::uint64_t process, const election::RegisterCall &call)
{
    m_seats[machine].process = process;
    if (m_seats[machine].losesCalls || isLost())
        return;
    const unsigned twice = m_cluster.network().weather.duplicatePermille;
    const bool isTwice = twice != 0 && m_cluster.random().chance(twice, 1000);
    for (int i = 0; i < (isTwice ? 2 : 1); ++i)
        m_cluster.after(delay(), [this, machine, process, call] { take(machine, process, call); });
}

/// The answer of a call goes to the process that asked; a later one has other connections.
void SimRegister::answer(std::size_t machine, std::uint64_t process, const election::Event &event)
{
    if (m_seats[machine].losesAnswers || isLost())
        return;
    m_cluster.scheduler().postCall(m_cluster.now() + delay(), Level::Daemon, machine, process,
        [this, machine, event] { m_cluster.machine(machine).hear(event); });
}

// ---- the value
// -----------------------------------------------------------------------------------

void SimRegister::take(
    std::size_t machine, std::uint64_t process, const election::RegisterCall &call)
{
    if (m_isHung) {
        m_held.push_back({machine, process, call});
        return;
    }
    if (m_isRefusing) {
        answer(machine, process, election::RegisterFailed{call.number});
        return;
    }
    m_seats[machine].reachedAt = m_cluster.now();
    if (!call.write) {
        answer(machine, process, election::RegisterSeen{call.number, m_state, identity.store});
        return;
    }
    const bool isTakeOver = !call.write->record.isReleased && call.write->expected.record
        && call.write->record.term > call.write->expected.record->term;
    const bool isTaken = call.write->expected == m_state
        || (isTakeOver && election::mutated(election::Mutation::TakeOverComparesNothing));
    // On disk before anybody hears of it.
    const Duration span = isTaken ? m_cluster.random().upTo(m_cluster.network().weather.writeMax)
                                  : Duration::zero();
    if (isTaken) {
        m_state = {++m_revision, call.write->record};
        if (dropsPromises)
            m_state.record->promise = {};
        m_cluster.after(span, [this] { tellChange(); });
    }
    m_cluster.after(span,
        [this, machine, process,
            seen = election::RegisterSeen{call.number, m_state, identity.store}] {
            answer(machine, process, seen);
        });
}

void SimRegister::tellChange()
{
    if (m_isHung)
        return;
    for (std::size_t machine = 0; machine < m_seats.size(); ++machine) {
        if (!m_seats[machine].losesCalls)
            answer(machine, m_seats[machine].process,
                election::RegisterSeen{0, m_state, identity.store});
    }
}

void SimRegister::lose()
{
    m_cluster.sayWorld("the register's value is deleted");
    m_state = {};
    ++m_revision;
}

void SimRegister::replace(const election::RegisterState &state)
{
    m_state = state;
    m_revision = state.revision;
}

void SimRegister::resume()
{
    m_isHung = false;
    for (const Held &held : std::exchange(m_held, {}))
        take(held.machine, held.process, held.call);
}

void SimRegister::cut(std::size_t machine, bool losesCalls, bool losesAnswers)
{
    m_seats[machine].losesCalls = losesCalls;
    m_seats[machine].losesAnswers = losesAnswers;
}

// ---- what machines say of themselves
// -------------------------------------------------------------

void SimRegister::publish(
    std::size_t machine, const election::NodeIncarnation &node, const election::NodeStatus &status)
{
    m_seats[machine].node = node;
    m_seats[machine].status = status;
    m_seats[machine].reachedAt = m_cluster.now();
    for (std::size_t other = 0; other < m_seats.size(); ++other)
        tellStatus(machine, other);
}

void SimRegister::tellStatus(std::size_t of, std::size_t to)
{
    const Seat &seat = m_seats[of];
    const bool isReached = !seat.losesCalls && !m_isHung && !m_isRefusing;
    if (of == to || !seat.node || !isReached || seat.isExpired)
        return;
    answer(to, m_seats[to].process, election::Received{*seat.node, {}, seat.status});
}

void SimRegister::tellStatuses()
{
    const Duration within = m_cluster.plan().timing.failoverWithin;
    m_cluster.after(within / 2, [this] { tellStatuses(); });
    if (m_isHung || m_isRefusing)
        return;
    for (std::size_t machine = 0; machine < m_seats.size(); ++machine) {
        Seat &seat = m_seats[machine];
        if (m_cluster.machine(machine).isWell() && !seat.losesCalls)
            seat.reachedAt = m_cluster.now();
        seat.isExpired = m_cluster.now() > seat.reachedAt + 2 * within;
        for (std::size_t other = 0; other < m_seats.size(); ++other) {
            if (seat.isExpired && other != machine)
                answer(other, m_seats[other].process,
                    election::PeerExpired{m_cluster.machine(machine).id()});
            else
                tellStatus(machine, other);
        }
    }
}

} // namespace clustd::sim
