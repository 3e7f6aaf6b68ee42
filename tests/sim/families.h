#pragma once

#include "sim/sim_cluster.h"

#include <functional>
#include <string>

namespace clustd::sim {

/// What came of one run.
struct Outcome
{
    std::uint64_t seed = 0;
    Family family = Family::Chaos;
    std::uint64_t events = 0;
    TrueTime lasted{};
    std::size_t activations = 0;
    std::optional<Violation> violation;
};

/// The family that seed @p seed belongs to: a seed alone names a run.
[[nodiscard]] Family familyOf(std::uint64_t seed);

/// Runs @p seed to its end or to the first violation. @p sayTo receives the transcript, if given.
[[nodiscard]] Outcome runSeed(
    std::uint64_t seed, const std::function<void(const std::string &)> &sayTo = {});

// Each to the end of its story; the judge of @p cluster holds what was seen.
void runChaos(SimCluster &cluster);
void runSets(SimCluster &cluster);
void runSingle(SimCluster &cluster);
void runFlapping(SimCluster &cluster);
void runFailing(SimCluster &cluster);
void runRegister(SimCluster &cluster);
/// Moves the cluster to another register, or restores the register from a backup (E9, E11).
void runRegisterMove(SimCluster &cluster);
void runMembership(SimCluster &cluster);
void runSuspension(SimCluster &cluster);
void runSites(SimCluster &cluster);

/// One rule for a service that fails, from a calm beginning: half of the failing family.
void runServiceStory(SimCluster &cluster);
/// R8 and R9: checks fail on some machines or on all, from a calm beginning under @p master.
void runCheckStory(SimCluster &cluster, std::size_t master);
/// R13: all followers fail a preflight test.
void runDoubtStory(SimCluster &cluster, std::size_t master);
/// M10: a change of master would lose data that @p master does not replicate.
void runLossStory(SimCluster &cluster, std::size_t master);
/// R16: a reload adds a driver, which fails on @p master.
void runNewDriverStory(SimCluster &cluster, std::size_t master);

/// The number of stories that runMembershipStory() has.
[[nodiscard]] std::size_t membershipStoryCount();
/// One of the rules J1 to J6 at its worst moment: a part of the membership family.
void runMembershipStory(SimCluster &cluster, std::size_t story);
/// Runs one of the stories about restarts, restored data and planned moves; any number will do.
void runDataSafetyStory(SimCluster &cluster, std::uint64_t number);
/// Runs one of the stories about volumes that are late or empty (D10); any number will do.
void runAbsentDataStory(SimCluster &cluster, std::uint64_t number);
/// Lets the only voter try to leave beside a configured standby, which could never finish (J5).
void runNoHeirStory(SimCluster &cluster);
/// Lets the only voter leave while a witness joins its voter set (J5).
void runLeaveWhileGrowingStory(SimCluster &cluster);
/// Runs one of the stories about replicas that cannot start (D15); any number will do.
void runBrokenReplicaStory(SimCluster &cluster, std::uint64_t number);
/// Runs one of the stories about asynchronous replicas that fall behind (D12); any number will do.
void runLagStory(SimCluster &cluster, std::uint64_t number);
/// Runs one of the stories about a primary that crashes (R12); any number will do.
void runCrashStory(SimCluster &cluster, std::uint64_t number);
/// Runs one of the stories about clean shutdowns (D13); any number will do.
void runShutdownStory(SimCluster &cluster, std::uint64_t number);
/// Synchronous replication beside witnesses and standbys (D3, D4).
void runLayoutStory(SimCluster &cluster, std::uint64_t number);
void runSingleCopyStory(SimCluster &cluster, std::uint64_t number);

/// Removes machines whenever the rule for survival allows it (H1); any number will do.
void runSurvivalStory(SimCluster &cluster, std::uint64_t number);
/// All hosts ask for their turns, with and without faults (H2, H3); any number will do.
void runTurnStory(SimCluster &cluster, std::uint64_t number);

/// Starts a new cluster whose configuration has an unstated risk (R17).
void runFirstStartStory(SimCluster &cluster);

/// G8 at its worst moments, from a calm beginning under @p master: a part of the single family.
void runGoingOnStory(SimCluster &cluster, std::size_t master);

/// Whether @p machine is there and may be master, for those two.
[[nodiscard]] bool mayServe(const SimCluster &cluster, std::size_t machine);
[[nodiscard]] std::size_t anyServer(SimCluster &cluster);
/// Until a machine that cannot serve has given up: its restarts (R1) and a hand-over.
[[nodiscard]] Duration longestTry(const SimCluster &cluster);
/// R1 to R3: each machine is tried once before anything waits, so this is the longest that it may
/// take until it is the turn of one that can.
[[nodiscard]] Duration longestSearch(const SimCluster &cluster);

/// Powers everything on and waits for the first master; reports guarantee 3 if there is none.
/// @return the master, or nothing if the run is broken
[[nodiscard]] std::optional<std::size_t> electFirst(SimCluster &cluster);
/// Reports guarantee 3 unless there is an active master within @p span.
void expectMaster(SimCluster &cluster, Duration span, const std::string &after);

} // namespace clustd::sim
