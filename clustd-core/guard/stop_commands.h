#pragma once

#include "guard/fence_plan.h"
#include "util/instant.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <span>

#include <sys/types.h>

namespace clustd::guard {

class PlanFile;
struct RunningStops;

/// G18: the longest time that one stop command delays the next. With the default timing, this is
/// the eighth of `failover_within` that the manual grants to all commands together.
/// @param fence D
[[nodiscard]] constexpr Duration turnMaxFor(Duration fence)
{
    return fence / 2;
}

/// G18: the time from which the next stop command no longer waits for one that starts at @p now.
/// The rest of the time is reserved for the later commands, in case this one hangs.
[[nodiscard]] constexpr Instant endOfTurn(Instant deadline, Instant now, Duration turnMax)
{
    if (deadline == kNever)
        return kNever;
    const Duration share = now < deadline ? (deadline - now) / 5 * 4 : std::chrono::seconds(1);
    return now + std::min(share, turnMax);
}

/// G17: the time from which an unmount kills the other stop commands that use the mount.
[[nodiscard]] constexpr Instant endOfSparing(Instant deadline, Duration turnMax)
{
    return deadline - turnMax / 5 * 2;
}

/// Whether the step is a driver's own stop command, rather than a call to a service manager.
[[nodiscard]] bool isStopCommand(const FencePlan &plan, const FencePlan::Step &step);

/// G18: runs the commands of a fence plan in their order, against one deadline.
///
/// Only its own timeout ends a required command. A stop command that has succeeded is not run
/// again. Calls to a service manager are repeated in each attempt, since it may have started
/// something meanwhile.
///
/// The class never blocks and allocates nothing on the heap. Its owner reaps the child processes.
class StopCommands
{
public:
    struct Failure
    {
        const char *driver = nullptr; ///< Null if no required command has failed.
        const char *how = "";
    };

    StopCommands();
    ~StopCommands();
    StopCommands(const StopCommands &) = delete;
    StopCommands &operator=(const StopCommands &) = delete;

    /// G17: the killed users of mounts are recorded there. @p plans outlives this object.
    void setPlanFile(const PlanFile &plans) { m_plans = &plans; }
    /// Estimates D from L, and assumes that the lease ends between D and L from @p now.
    void assumeLease(Duration lease, Instant now);
    /// See turnMaxFor(). Without this call, only the deadline limits a turn.
    void setTurnMax(Duration turnMax) { m_turnMax = turnMax; }
    /// Forgets which commands have succeeded. @p plan outlives the fence.
    void reset(const FencePlan &plan);
    /// Makes every command due that has not succeeded.
    /// @param hasSurvivors a process has survived SIGKILL. It may undo the work of a command, so a
    /// success then counts only until a round without survivors begins.
    void beginRound(Instant deadline, bool hasSurvivors);
    /// Starts and kills commands. Returns false once the round is over.
    bool advance(Instant now);
    void childReaped(pid_t pid, int status);
    /// Kills the running commands.
    void abandon();

    /// Call advance() no later than this, and after each SIGCHLD.
    [[nodiscard]] Instant nextStep() const { return m_nextStep; }
    [[nodiscard]] bool hasStartedAny() const { return m_hasStartedAny; }
    /// The first required command whose last run has failed.
    [[nodiscard]] Failure failure() const;
    /// The driver of the first running command, or null.
    [[nodiscard]] const char *runningDriver() const;

private:
    enum class State { Due, Running, Failed, SucceededInRound, SucceededBesideSurvivor, Succeeded };
    struct Entry
    {
        const FencePlan::Step *step = nullptr;
        const char *driver = "";
        State state = State::Due;
        bool isRetry = false; ///< The command has already failed in this round.
        bool isUnmount = false;
        bool wasKilled = false; ///< A run was killed, and its script may have gone with a mount.
        unsigned killsAtStart = 0; ///< RunningStops::kills when the latest run began.
        pid_t pid = 0;
        Instant startedAt{};
        Instant turnEndsAt{};
        Instant killAt{};
        std::array<char, 64> how{}; ///< How it has failed. Ends with a NUL.
    };

    [[nodiscard]] std::span<Entry> entries() { return std::span(m_entries).first(m_count); }
    [[nodiscard]] bool isDemoting(const char *driver);
    void start(Entry &entry, Instant now);
    void updateSparing();
    void recordSuccess(Entry &entry);
    static void recordFailure(Entry &entry, const char *how);

    const FencePlan *m_plan = nullptr;
    const PlanFile *m_plans = nullptr;
    RunningStops *m_stops; ///< Shared with the children, unless the kernel gave no shared memory.
    std::array<Entry, FencePlan::kMaxSteps> m_entries{};
    std::size_t m_count = 0;
    Instant m_deadline = kNever;
    Instant m_leaseEndMin = kNever;
    Instant m_leaseEndMax = kNever;
    Duration m_turnMax = Duration::max();
    Instant m_nextStep = kNever;
    bool m_hasSurvivors = false;
    bool m_hasStartedAny = false;
};

/// Describes a status of waitpid() other than success: "ended with exit code 1".
[[nodiscard]] std::array<char, 64> describeFailedExit(int status);

} // namespace clustd::guard
