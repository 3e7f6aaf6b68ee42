#pragma once

#include "guard/fence_plan.h"
#include "guard/mark_scan.h"
#include "guard/memory_release.h"
#include "guard/process_scan.h"
#include "guard/stop_commands.h"
#include "guard/unit_batch.h"
#include "util/instant.h"

#include <array>
#include <cstddef>
#include <string_view>

#include <sys/types.h>

namespace clustd::guard {

/// What is to be killed and is no descendant of the process that fences: left behind by a killed
/// guard (its plan file names it), or below a guard that hangs.
struct Orphans
{
    pid_t runner = 0; ///< 0: none
    std::uint64_t start = 0; ///< Of the runner, in clock ticks
    std::string_view mark; ///< "CLUSTD_GUARD=...": in the environment of all that the runner
                           ///< started; empty: none
    pid_t guard = 0; ///< All below it is to be killed, but not itself; 0: it is dead
    std::uint64_t guardStart = 0;
};

/// One attempt to carry out a plan (G3): first kills, pass after pass, every descendant of this
/// process and what the plan says is to be killed; then runs the plan's commands (StopCommands);
/// then takes away its addresses that are still there; then kills what those have left. What bore
/// the first SIGKILL for a while may have undone what the commands did, so they run again once it
/// is gone. The plan's units are stopped beside all this, from the first pass on (UnitBatch).
///
/// A state machine that never blocks, so that the guard goes on looking at its deadline meanwhile.
/// Allocates nothing. Whoever drives it reaps the children of this process and tells it.
class FenceRun
{
public:
    enum class State { Idle, Running, Stopped, Failed };
    /// A retry does not repeat the stop commands that have succeeded since the first attempt.
    enum class Attempt { First, Retry };

    /// G16: each attempt deletes the file @p path before it kills anything.
    /// @param path outlives this object; empty if there is no start gate
    void setStartPermit(const char *path) { m_startPermit = path; }
    /// Sets the start permit, and where the killed users of mounts are recorded (G17).
    /// @param plans outlives this object
    void setPlanFile(const PlanFile &plans);
    /// For a fence that knows neither D nor the end of the lease. See StopCommands::assumeLease().
    void assumeLease(Duration lease, Instant now) { m_commands.assumeLease(lease, now); }
    /// G18: limits how long one command delays the next.
    void setTurnMax(Duration turnMax) { m_commands.setTurnMax(turnMax); }

    /// @param plan outlives the run
    /// @param deadline of the lease: commands share what is left of it; once passed only their own
    /// timeouts bind
    void begin(const FencePlan &plan, const Orphans &orphans, Instant deadline, Instant now,
        Attempt attempt = Attempt::First);

    /// G12: for an attempt that does not know when the lease ends. From @p time on, commands no
    /// longer wait for a process that survives SIGKILL, and addresses no longer wait for commands.
    /// Call it after begin(), and then poll advance().
    void hurryFrom(Instant time);

    /// A child of this process has ended, as waitpid() says.
    void childReaped(pid_t pid, int status);

    /// Reaps what children of this process have ended, for a caller that has none of its own.
    /// @return none is left, for advance()
    bool reapChildren();

    /// Does what can be done now. @param isChildless waitpid() has just said ECHILD: no descendant
    /// is left
    State advance(bool isChildless, Instant now);

    /// Call advance() no later than this, and after each SIGCHLD.
    [[nodiscard]] Instant nextStep() const { return m_nextStep; }
    [[nodiscard]] State state() const { return m_state; }
    void clear() { m_state = State::Idle; }
    /// Ends an attempt in the middle; a command that runs is killed.
    void abandon();

    /// Why an attempt has failed: the name of the first command that did, or "a process ...", "an
    /// address ...".
    [[nodiscard]] std::string_view culprit() const { return m_culprit; }
    /// How a command ended: "ended with exit code 1". Empty for other steps.
    [[nodiscard]] const char *how() const { return m_how.data(); }
    /// The driver, process or address that keeps the attempt from succeeding at present.
    [[nodiscard]] std::string_view obstacle() const;
    /// The last advance() found nothing running. The attempt only waits for an answer from systemd
    /// (G14), or for killed processes to return their memory (G15).
    [[nodiscard]] bool isNothingRunning() const;
    /// Like isNothingRunning(), and systemd will not restart anything either.
    [[nodiscard]] bool isServiceDownForGood() const;

private:
    enum class Phase { KillFirst, Commands, Addresses, KillLast };

    void closeStartGate() const;
    void enterKilling(Phase phase, Instant now);
    [[nodiscard]] bool killOnce(bool isChildless, Awaited awaited) const;
    [[nodiscard]] bool mayProcessesWork() const;
    void advanceKilling(Instant now);
    void removeAddressesEarly();
    [[nodiscard]] bool areUnitsStopping() const;
    void startRemoval(Instant now);
    void failRemoval(const char *how);
    void goOn(Instant now);
    void finish();
    void fail(std::string_view culprit, const char *how = "");

    const FencePlan *m_plan = nullptr;
    const char *m_startPermit = "";
    Orphans m_orphans;
    std::array<UnitBatch, 2> m_units; ///< One batch stops system units, the other user units.
    Instant m_deadline = kNever;
    State m_state = State::Idle;
    Phase m_phase = Phase::KillFirst;
    Instant m_nextStep = kNever;
    Instant m_killUntil{};
    Instant m_earlyRemovalAt = kNever;
    pid_t m_earlyRemoval = 0; ///< Running now, 0 if none
    bool m_areProcessesGone = false; ///< In this phase, and apart from those of the units
    MemoryReleaseWatch m_release; ///< Covers the same processes.
    Duration m_pause{};
    MarkScan m_marked;
    StopCommands m_commands;
    pid_t m_removal = 0; ///< The process that removes the addresses after the commands, or 0.
    Instant m_removalUntil{};
    bool m_wasStuck = false; ///< Something lived on while the commands ran
    bool m_isQuiet
        = false; ///< Nothing was left of all that is to be killed, nor has anything run since
    bool m_hasFailed = false;
    std::string_view m_culprit;
    std::array<char, 64> m_how{}; ///< Ends with a NUL
};

/// Notes for troubleOn() why @p run has failed. @param who is at it: "guard"
void noteFailure(const PlanFile &plans, const char *who, const FenceRun &run);

} // namespace clustd::guard
