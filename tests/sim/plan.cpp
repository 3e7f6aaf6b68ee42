#include "sim/plan.h"

namespace clustd::sim {

using namespace std::chrono_literals;
using election::MachineRole;

const char *toText(Family family)
{
    switch (family) {
    case Family::Chaos:
        return "chaos";
    case Family::Sets:
        return "sets";
    case Family::Single:
        return "single";
    case Family::Flapping:
        return "flapping";
    case Family::Failing:
        return "failing";
    case Family::Register:
        return "register";
    case Family::Data:
        return "data";
    case Family::Membership:
        return "membership";
    case Family::Suspension:
        return "suspension";
    case Family::Sites:
        return "sites";
    case Family::Hosts:
        return "hosts";
    }
    return "?";
}

MachineFile Plan::file() const
{
    MachineFile file;
    for (const MachinePlan &machine : machines)
        file.emplace_back(machine.id, machine.role);
    return file;
}

namespace {
constexpr int kSlowest = 4;
} // namespace

Duration Plan::longestWithin() const
{
    return timing.failoverWithin * (hasMixedTimes ? kSlowest : 1);
}

election::Timing slowed(const election::Timing &shortest, int factor)
{
    return factor == 1 ? shortest : election::Timing::derive(shortest.failoverWithin * factor);
}

Weather calmWeather(const election::Timing &timing)
{
    Weather weather;
    weather.delayMin = timing.rtt / 100;
    weather.delayMax = timing.rtt / 2;
    weather.writeMax = timing.write;
    return weather;
}

namespace {

MachinePlan machineNumber(std::size_t number, MachineRole role)
{
    MachinePlan machine;
    machine.id = NodeId("n" + std::to_string(number));
    machine.role = role;
    return machine;
}

/// A timing that a configuration could have: F, and rtt and W of a given network and disk.
election::Timing randomTiming(Random &random)
{
    static constexpr Duration kWithin[] = {300ms, 1s, 2s, 3s};
    const Duration within = kWithin[random.below(std::size(kWithin))];
    election::TimingOverrides overrides;
    if (random.chance(1, 3)) {
        overrides.rtt = std::max<Duration>(within / 400, 1ms);
        // A disk that is slow beside its network: a campaign must bear its writes as well.
        overrides.write = random.chance(1, 2) ? within / 18 : within / 400;
    }
    election::Timing timing = election::Timing::derive(within, overrides);
    if (!election::violations(timing).empty())
        timing = election::Timing::derive(within);
    return timing;
}

/// As the daemon derives it, with a suspension that runs out within a run.
election::Timing suspendableTiming(Random &random)
{
    static constexpr Duration kWithin[] = {500ms, 2s, 2s, 5s};
    const Duration within = kWithin[random.below(std::size(kWithin))];
    election::TimingOverrides overrides;
    overrides.suspension = within * 5;
    return election::Timing::deriveForQuorum(within, overrides);
}

/// Nothing anywhere, or a database that was there before, and perhaps copies of it.
void giveData(Plan &plan, Random &random)
{
    constexpr std::size_t kLengthMax = 100;
    const bool isUsed = random.chance(1, 2);
    const std::size_t holder = random.below(2); // At least two machines have data.
    const std::size_t length = 1 + random.below(kLengthMax);
    // A former cluster had a majority for all that it confirmed; nobody knows what others had.
    const Term token{plan.isFirstStart && random.chance(1, 2) ? 1 + random.below(100) : 0};
    Random late(plan.seed);
    for (std::size_t i = 0; i < plan.machines.size(); ++i) {
        if (plan.machines[i].role != MachineRole::Voter)
            continue;
        FirstData &data = plan.machines[i].data;
        data.length = random.below(kLengthMax);
        if (plan.seed % 4 == 3 && token == Term{})
            plan.machines[i].dataFrom = int(late.below(8));
        if (!isUsed || (i != holder && random.chance(1, 2)))
            continue;
        const bool isPart = i != holder && token == Term{};
        data = {1, isPart ? 1 + random.below(length) : length, token};
    }
}

} // namespace

Plan makePlan(Family family, std::uint64_t seed, Random &random)
{
    Plan plan;
    plan.family = family;
    plan.seed = seed;
    plan.isSuspendable = seed >= kSuspensionSeeds;
    plan.timing = plan.isSuspendable ? suspendableTiming(random) : randomTiming(random);
    if (family == Family::Sites) {
        plan.isSuspendable = random.chance(1, 3);
        plan.timing = election::Timing::deriveForQuorum(random.chance(3, 4) ? 2s : 8s);
    }

    std::size_t number = 1;
    const auto add = [&](std::size_t count, MachineRole role) {
        for (std::size_t i = 0; i < count; ++i)
            plan.machines.push_back(machineNumber(number++, role));
    };
    switch (family == Family::Sets ? 8
            : plan.isGrown()       ? 3
            : plan.hasData()       ? (random.chance(1, 3) ? 0 : 2 + random.below(4)) // D4, D3
                                   : random.below(8)) {
    case 8: // some of five, the rest waits to be let in
        add(2 + random.below(3), MachineRole::Voter);
        add(6 - number, MachineRole::Standby);
        break;
    case 0: // two voters and a witness
        add(2, MachineRole::Voter);
        add(1, MachineRole::Witness);
        break;
    case 1:
        add(3, MachineRole::Voter);
        add(1, MachineRole::Standby);
        break;
    case 2:
        add(4, MachineRole::Voter);
        break;
    case 3:
    case 4:
        add(5, MachineRole::Voter);
        break;
    default:
        add(3, MachineRole::Voter);
        break;
    }
    const bool hasPriorities = random.chance(1, 3);
    for (MachinePlan &machine : plan.machines) {
        machine.driftPpm = std::int64_t(random.below(20'001)) - 10'000;
        if (hasPriorities)
            machine.priority = 100 + std::int64_t(random.below(3)) * 50;
    }
    const bool isTimed = family == Family::Single || family == Family::Flapping || plan.isGrown()
        || family == Family::Suspension || family == Family::Sites
        || family == Family::Failing; // What they ask is reckoned by one F.
    plan.hasMixedTimes = !isTimed && seed / kFamilies % 3 == 2;
    Random mixed(seed ^ 0x71ed71e5ULL);
    static constexpr int kFactors[] = {1, 1, 2, kSlowest};
    for (MachinePlan &machine : plan.machines)
        machine.timing = slowed(
            plan.timing, plan.hasMixedTimes ? kFactors[mixed.below(std::size(kFactors))] : 1);
    plan.weather = calmWeather(plan.timing);
    plan.serviceStartMax = plan.timing.heartbeat * 2;
    plan.serviceStopMax = plan.timing.heartbeat * 3;
    plan.isFirstStart = random.chance(1, 5) || plan.isGrown();
    plan.beginsWithVotes = family == Family::Register && seed % 8 == 5 && !plan.isFirstStart;
    if (family == Family::Sites)
        plan.weather.delayMax = plan.timing.rtt / 20; // This is the jitter.
    if (plan.hasData())
        giveData(plan, random);
    return plan;
}

Plan makeQuietPlan(std::size_t voters, std::uint64_t seed)
{
    Plan plan;
    plan.seed = seed;
    plan.timing = election::Timing::derive(2s);
    for (std::size_t number = 1; number <= voters; ++number) {
        plan.machines.push_back(machineNumber(number, MachineRole::Voter));
        plan.machines.back().timing = plan.timing;
    }
    plan.weather.delayMin = 100us;
    plan.weather.delayMax = 300us;
    plan.weather.writeMax = 2ms;
    plan.serviceStartMax = 20ms;
    plan.serviceStopMax = 50ms;
    return plan;
}

} // namespace clustd::sim
