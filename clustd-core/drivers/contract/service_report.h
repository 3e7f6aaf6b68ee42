#pragma once

#include "drivers/contract/restart_limit.h"
#include "election/effects.h"
#include "util/instant.h"
#include "util/strong_id.h"

#include <cstdint>
#include <string>
#include <tuple>
#include <variant>
#include <vector>

/// Reports on the state of the service on this machine. They travel unchanged from their source to
/// the master's policy (mastership/policy_events.h), so they use no Qt types.
namespace clustd::drivers {

/// A driver has failed: its start failed, its process exited, or its check failed too often.
struct DriverFailed
{
    std::string driver;
    std::string why;
    bool hadStarted = false; ///< True if the driver started successfully and failed later.
    bool movesRole = true; ///< False if the driver has `on_failure: ignore`.
    RestartLimit restarts;
    /// True if `run_on` makes the driver run here regardless of which machine is master.
    bool isOutsideRole = false;
    /// How long the last start on this machine took, from the command until the whole service
    /// worked; 0 if unknown.
    Duration startTook{};
    /// True if the previous daemon process has already ordered the restart.
    bool isRestarting = false;
    [[nodiscard]] auto fields()
    {
        return std::tie(driver, why, hadStarted, movesRole, restarts.count, restarts.within,
            isOutsideRole, startTook, isRestarting);
    }
};

struct DriverRecovered
{
    std::string driver;
    [[nodiscard]] auto fields() { return std::tie(driver); }
};

/// Every driver is up, and each driver that has a check has passed it since its start.
struct ServiceChecked
{
    [[nodiscard]] static auto fields() { return std::tuple(); }
};

/// All drivers of the tenure with this token have started.
struct ServiceStarted
{
    Term token;
    [[nodiscard]] auto fields() { return std::tie(token); }
};

/// All drivers of the tenure with this token have stopped.
struct ServiceEnded
{
    Term token;
    [[nodiscard]] auto fields() { return std::tie(token); }
};

/// Even a forced stop did not stop the service (rule M5, handover).
struct ServiceNotStopped
{
    Term token;
    [[nodiscard]] auto fields() { return std::tie(token); }
};

/// The reply to ServiceOrder::CleanUp.
struct CleanUpEnded
{
    bool isClean = false;
    /// If `isClean` is false, why the service may still be running here. Otherwise, the stop
    /// commands that failed nevertheless.
    std::string why;
    [[nodiscard]] auto fields() { return std::tie(isClean, why); }
};

/// The guard did not confirm the fence plan in time, or refused it. No driver starts without that
/// confirmation (rule M2).
struct PlanRefused
{
    std::string why;
    [[nodiscard]] auto fields() { return std::tie(why); }
};

/// The guard process has stopped responding, so it might not fence in time, or it is responding
/// again.
struct GuardSilenceChanged
{
    bool isSilent = false;
    [[nodiscard]] auto fields() { return std::tie(isSilent); }
};

/// The guard process has exited. The daemon must stop all drivers at once and exit (rule G4).
struct GuardLost
{
    [[nodiscard]] static auto fields() { return std::tuple(); }
};

/// The result of the preflight check: whether this machine has what its drivers need, as far as
/// that shows without starting them. Sent at startup and whenever the result changes.
struct MachineExamined
{
    std::string lacks; ///< What is missing, with the remedy; empty if the check passed.
    [[nodiscard]] auto fields() { return std::tie(lacks); }
};

/// The position of the data on this machine, read for a vote (rule D2). Only the election uses this
/// report.
struct DataReported
{
    election::DataRead read;
    [[nodiscard]] auto fields()
    {
        return std::tie(read.position.token, read.position.offset, read.isWhole, read.askedAt,
            read.origin, read.isReplicating);
    }
};

/// Reports which machines have every committed write (rule D4); see election::ReplicationSeen. Only
/// the election uses this report.
struct CopiesReported
{
    std::uint64_t number = 0;
    std::vector<std::string> whole;
    std::vector<std::string> ruleMembers = {};
    std::uint32_t ruleAcks = 0;
    [[nodiscard]] auto fields() { return std::tie(number, whole, ruleMembers, ruleAcks); }
};

/// Whether the service on this machine could now be suspended instead of fenced (rule U1).
struct SuspendableChanged
{
    bool isSuspendable = false;
    [[nodiscard]] auto fields() { return std::tie(isSuspendable); }
};

/// The service could not be suspended, or did not stay suspended. It is being killed.
struct SuspensionFailed
{
    std::string why;
    [[nodiscard]] auto fields() { return std::tie(why); }
};

using ServiceReport = std::variant<DriverFailed, DriverRecovered, ServiceChecked, ServiceStarted,
    ServiceEnded, ServiceNotStopped, CleanUpEnded, PlanRefused, GuardSilenceChanged, GuardLost,
    MachineExamined, DataReported, CopiesReported, SuspendableChanged, SuspensionFailed>;

} // namespace clustd::drivers
