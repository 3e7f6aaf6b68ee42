#pragma once

#include "election/timing.h"
#include "election/voter_set.h"
#include "util/random.h"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

/// What one run of the simulator is made of; everything follows from its seed.
namespace clustd::sim {

/// What kind of trouble a run makes, and so what is asked of it.
enum class Family {
    Chaos, ///< Every fault at random: guarantees 1 and 2 always, a master once it is calm
    Sets, ///< Files edited in any order among faults: the same, and the set follows the files
    Single, ///< One fault in calm weather: guarantee 3 against failover_within
    Flapping, ///< A minority comes and goes: guarantee 4, the master stays
    Failing, ///< Services that fail here and there: guarantee 5, it runs where it can
    Register, ///< No mesh: a register decides (E1-E11). All of chaos and single
    Data, ///< Chaos, with a database: no confirmed write is lost (D1-D8)
    Membership, ///< Machines join, leave and are replaced among faults (J1-J6)
    Suspension, ///< Outages and stalls of every length, with a service that can be frozen (U1-U6)
    Sites, ///< Slow and uneven links: a master is elected and stays
    Hosts ///< Forecasts of survival come true, and hosts take turns (H1-H3)
};
/// Of those that share the seeds below kRegisterSeeds.
inline constexpr int kFamilies = 5;
/// From here on all seeds are of Family::Register.
inline constexpr std::uint64_t kRegisterSeeds = 1'000'000'000;
/// And from here on of Family::Data.
inline constexpr std::uint64_t kDataSeeds = 2'000'000'000;
/// And from here on of Family::Membership.
inline constexpr std::uint64_t kMembershipSeeds = 3'000'000'000;
/// From here on the service can be suspended. The seeds run Family::Suspension and repeat the
/// other families of the quorum election.
inline constexpr std::uint64_t kSuspensionSeeds = 4'000'000'000;
/// From here on all seeds are of Family::Sites.
inline constexpr std::uint64_t kSitesSeeds = 5'000'000'000;
/// From here on all seeds are of Family::Hosts.
inline constexpr std::uint64_t kHostsSeeds = 6'000'000'000;
[[nodiscard]] const char *toText(Family family);

/// How network, disks and daemons behave. Delays are one way.
struct Weather
{
    Duration delayMin{};
    Duration delayMax{};
    unsigned lossPermille = 0;
    unsigned duplicatePermille = 0;
    unsigned latePermille = 0; ///< Messages that take up to lateMax and overtake nobody
    Duration lateMax{};
    Duration writeMax{};
    unsigned slowWritePermille = 0;
    Duration slowWriteMax{};
    unsigned deathOneIn = 0; ///< Of so many steps of a daemon one is its last; 0: none
};

/// The configuration file of one machine: all machines that it names, itself included.
using MachineFile = std::vector<std::pair<NodeId, election::MachineRole>>;

/// Of Family::Data: what a machine has before the first master.
struct FirstData
{
    std::uint64_t database = 0; ///< 0: nothing, though its offset is `length`, too
    std::size_t length = 0;
    Term token; ///< Of a former cluster; 0: it was in none
};

struct MachinePlan
{
    NodeId id;
    election::MachineRole role = election::MachineRole::Voter;
    std::int64_t priority = 100;
    std::int64_t driftPpm = 0;
    FirstData data;
    /// D9: when its file gets the database, in failover_within; nothing: it has it from the start.
    std::optional<int> dataFrom = {};
    election::Timing timing; ///< Of its file; not shorter than Plan::timing
};

struct Plan
{
    std::uint64_t seed = 0;
    Family family = Family::Chaos;
    election::Timing timing; ///< The shortest that a machine has
    bool hasMixedTimes = false; ///< Each file says its own, and they change
    bool beginsWithVotes = false; ///< T4: the files name the register one after the other
    std::vector<MachinePlan> machines;
    Weather weather;
    Duration serviceStartMax{}; ///< Longest ordinary start
    Duration serviceStopMax{}; ///< Longest ordinary stop
    bool isFirstStart = false; ///< No machine has a state file yet (V4c)
    bool isSuspendable = false;
    bool isTracing = false;

    /// Whether the machines begin with a synchronous database.
    /// The cluster grows from one machine by `init` and `join`, with a database.
    [[nodiscard]] bool isGrown() const
    {
        return family == Family::Membership || family == Family::Hosts;
    }
    [[nodiscard]] bool hasData() const
    {
        return family == Family::Data || (family == Family::Sites && seed % 4 == 0);
    }
    [[nodiscard]] MachineFile file() const;
    /// The longest failover_within that a machine may have.
    [[nodiscard]] Duration longestWithin() const;
};

/// Of a file that allows for @p factor times what @p shortest does, on the same network and disk.
[[nodiscard]] election::Timing slowed(const election::Timing &shortest, int factor);

/// Calm weather by the timing's own figures: no round trip over rtt, no write over W.
[[nodiscard]] Weather calmWeather(const election::Timing &timing);

/// @p voters machines n1, n2, ...; drifts, spans and delays at random from @p random.
[[nodiscard]] Plan makePlan(Family family, std::uint64_t seed, Random &random);

/// For tests that tell one story: clocks without drift, calm weather, F = 2 s.
[[nodiscard]] Plan makeQuietPlan(std::size_t voters, std::uint64_t seed);

} // namespace clustd::sim
