#pragma once

#include "drivers/contract/request_log.h"
#include "drivers/contract/restart_limit.h"
#include "util/instant.h"

#include <cstdint>
#include <optional>
#include <vector>

/// The decisions of the systemd driver, without Qt, D-Bus or a clock. This file defines their
/// input. decide.h derives the next action from it, and unit_rules.h keeps it up to date.
namespace clustd::drivers::unit_rules {

/// How a unit can be ended.
enum class EndsBy {
    Kill, ///< The unit has stopped when its processes are dead.
    ItsStop, ///< The unit has no process: a mount, or what only ExecStop= undoes (wg-quick@).
    Either ///< This is not known before the unit is up.
};

enum class Goal {
    None, ///< The driver has had no command yet, or the last one has failed.
    Start,
    KeepUp,
    AwaitRevival, ///< The unit's end was reported. Somebody may start it by hand.
    Stop,
    KeepDown
};

enum class StopCause {
    Command,
    EarlyFence, ///< G14: the stop has begun before the driver's turn.
    WrongStart ///< Somebody has started the unit while it had to stay down.
};

struct StopLimits
{
    Duration killAfter{};
    Duration killWithin{}; ///< The stop fails this long after SIGKILL.
};

struct Wanted
{
    Goal goal = Goal::None;
    Instant since{}; ///< When the latest start or stop began.
    StopCause cause = StopCause::Command;
    StopLimits limits = {};
};

enum class Activity {
    Down,
    TestingCondition, ///< ExecCondition= runs, so systemd may still skip the start.
    Activating,
    Up,
    RunningStopCommand, ///< ExecStop= runs.
    Deactivating,
    AwaitingRestart ///< The process has ended, and Restart= will start another.
};

enum class Job {
    None,
    Start, ///< A start or a restart. Only Goal::KeepUp needs it distinguished from Other.
    Other
};

struct UnitView
{
    Activity activity = Activity::Down;
    Job job = Job::None;
    bool hasFailedToStop = false; ///< See UnitState::hasFailedToStop().
};

/// The reply to one Action::Query.
struct Snapshot
{
    std::vector<UnitView> units; ///< The driver's unit, followed by the units that it triggers.
    std::uint64_t restarts = 0; ///< NRestarts of the driver's unit.
    bool hadProcesses = false;
    RequestId query = 0;
    Instant receivedAt{};

    [[nodiscard]] bool isUp() const { return units.front().activity == Activity::Up; }
};

/// What systemd has reported. A snapshot that was requested before the current start or stop is
/// never stored.
struct Observed
{
    std::optional<Snapshot> latest;
    std::optional<Snapshot> previous;
    bool isOutdated = false; ///< Something may have changed since the last query was sent.
    std::optional<Instant> interruptedAt; ///< When a unit that had to stay up was first seen down.
    std::uint64_t reportedRestarts = 0; ///< The value of NRestarts that is accounted for.
    std::vector<Instant> restartedAt; ///< Recent restarts by systemd.
    bool isWorking = false; ///< The unit has come up, and its last check, if any, has passed.
    /// The unit was stopped by a package installation, which may still be changing its files.
    bool awaitsPackage = false;
};

enum class Action {
    Wait,
    // These requests get a reply, unless it is lost.
    Query,
    Examine, ///< Find the unit's names and control groups, and whether clustd may start it.
    AnnouncePlan, ///< G1: tell the guard how to stop the unit.
    StartUnit,
    RunCheck,
    StopUnits,
    StopByCommand, ///< Run systemctl, which needs no message bus.
    // These get no reply.
    UnblockShutdown, ///< See unblockStopAtShutdown().
    TerminateLeftovers,
    Kill, ///< Queue stop jobs, and send SIGKILL.
    KillAgain, ///< Only send SIGKILL.
    BeginWrongStartStop,
    // Reports come last, see isReport().
    ReportStarted,
    ReportStartFailed,
    ReportAutomaticRestart,
    ReportManualRestart,
    ReportEnded,
    ReportRevived,
    ReportStopped,
    ReportStopFailed
};

[[nodiscard]] constexpr bool isReport(Action action)
{
    return action >= Action::ReportStarted;
}

enum class Failure {
    None,
    Refused, ///< A request has failed, and its reply gives the reason.
    PackageChanging,
    NoAnswer,
    PlanUnconfirmed,
    StartLate,
    CheckLate, ///< The unit is up, but its check has not passed in time.
    NotRunning,
    RestartLate,
    RestartLoop,
    ProcessesGone, ///< systemd is silent, and the control group is empty.
    ExecStopFailed,
    LeftoversSurvived,
    StopLate
};

struct State
{
    Wanted wanted;
    Observed observed;
    RequestLog<Action> requests; ///< The actions since the latest start or stop began.
    Failure failure = Failure::None; ///< The latest failure since then.
};

/// The driver reads these values before each decision. None of them needs a reply from systemd.
struct Facts
{
    bool isBusReady = false;
    bool hasProcesses = false; ///< According to the kernel.
    /// G15: there are processes, but none can do work. This matters only if isFenceAwaitingExit().
    bool isOnlyReleasingMemory = false;
    bool hasEssentialCleanUp = false; ///< A fence must wait for ExecStopPost=.
    bool isPlanCurrent = false; ///< The guard's plan covers the unit, or there is no guard.
    bool isPaused = false;
    bool killsWrongStart = false; ///< If false, a wrong start gets an ordinary stop.
    bool hasCheck = false;
    bool isMount = false;
    EndsBy endsBy = EndsBy::Either;
    Duration startTimeout{}; ///< timeouts.start
    Duration activationTimeout{}; ///< How long the unit may take to become active.
    bool isStartTimeGiven = false; ///< If true, the activation and the check share startTimeout.
    StopLimits ordinaryStop = {};
    RestartLimit restarts = {};
};

} // namespace clustd::drivers::unit_rules
