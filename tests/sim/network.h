#pragma once

#include "sim/plan.h"
#include "sim/scheduler.h"

#include <vector>

namespace clustd::sim {

/// The links between the machines. Each joins one incarnation of each; a cut drops what is sent
/// meanwhile, in one direction or both, and a link that was given up comes back after a while.
class Network
{
public:
    Network(std::size_t machines, Scheduler &scheduler, Random &random, const Plan &plan);

    void send(std::size_t from, const election::NodeIncarnation &sender, std::size_t to,
        Incarnation toIncarnation, election::Message &&message);

    /// An incarnation began: from now on the others can link it.
    void incarnationBegan(std::size_t machine, Incarnation incarnation);
    void incarnationEnded(std::size_t machine);

    /// What happens to what is sent into a cut: lost, or, as TCP does while a link is not given up,
    /// delivered when it heals.
    enum class Cut : char { None, Loses, Holds };
    void cut(std::size_t from, std::size_t to, Cut kind = Cut::Loses);
    void heal(std::size_t from, std::size_t to);
    void healAll();
    [[nodiscard]] bool isCut(std::size_t from, std::size_t to) const
    {
        return m_cuts[from * m_count + to] != Cut::None;
    }
    /// Both ends lose the link that joins them and must make a new one.
    void breakLink(std::size_t a, std::size_t b);
    [[nodiscard]] bool isLinked(std::size_t from, std::size_t to) const
    {
        return m_linked[from * m_count + to] != Incarnation{};
    }

    /// Adds @p oneWay to the delay of each message between two machines. As with TCP, their
    /// messages then keep their order.
    void setLatency(std::size_t a, std::size_t b, Duration oneWay);

    Weather weather;
    bool losesReleases = false; ///< Machines then learn of a release only through its relays.

    /// A link of these two incarnations came up: both are to be told.
    std::function<void(std::size_t machine, Incarnation incarnation, std::size_t peer,
        Incarnation peerIncarnation)>
        linkUp;

private:
    void dial(std::size_t a, std::size_t b);
    [[nodiscard]] Duration delay();
    [[nodiscard]] TrueTime arrival(std::size_t from, std::size_t to);
    void connect(
        std::size_t a, Incarnation incarnationOfA, std::size_t b, Incarnation incarnationOfB);

    std::size_t m_count;
    Scheduler &m_scheduler;
    Random &m_random;
    Duration m_dialMax;
    std::vector<Cut> m_cuts; ///< [from * count + to]
    struct Path
    {
        Duration latency{};
        TrueTime lastArrival{};
    };
    std::vector<Path> m_paths; ///< Indexed as m_cuts; empty unless a latency was set.
    struct Held
    {
        std::size_t from;
        std::size_t to;
        InFlight message;
    };
    std::vector<Held> m_held;
    std::vector<Incarnation>
        m_linked; ///< [from * count + to]: the incarnation of `to` that `from` links
    std::vector<Incarnation> m_incarnations;
};

} // namespace clustd::sim
