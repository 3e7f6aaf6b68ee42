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

/// Reports on the state of the service on this machine. They are passed unchanged to the code that
/// decides on restarts and on stepping down (mastership/policy_events.h). That code does not use
/// Qt, so the reports contain no Qt types.
namespace clustd::drivers {

/// A driver has failed: its start failed, its process exited, or its check failed too often.
struct DriverFailed
{
    std::string driver;
    std::string why;
    bool hadStarted = false; ///< True if the driver started successfully and failed later.
    /// True if the failure may cause a failover; false if the driver has `on_failure: ignore`.
    bool movesRole = true;
    RestartLimit restarts;
    /// True if the driver also runs on followers (`run_on: all`) or only there (`run_on: others`).
    /// For a promotable driver, such as PostgreSQL, it is true unless this machine is master.
    bool isOutsideRole = false;
    /// How long the last start of the service on this machine took, from the start command until
    /// all drivers worked. 0 if unknown.
    Duration startTook{};
    /// True if a previous daemon has already ordered a restart of this driver. A replacement daemon
    /// then does not order a second restart.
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

/// Reports that the master's service is healthy: every driver is running and has passed its health
/// check, if it has one. ServiceStarted, in contrast, reports only the start.
struct ServiceChecked
{
    [[nodiscard]] static auto fields() { return std::tuple(); }
};

/// Reports that all of the master's drivers have started. `token` is the fencing token under which
/// they run.
struct ServiceStarted
{
    Term token;
    [[nodiscard]] auto fields() { return std::tie(token); }
};

/// Reports that all of the master's drivers have stopped. `token` is the fencing token under which
/// they ran.
struct ServiceEnded
{
    Term token;
    [[nodiscard]] auto fields() { return std::tie(token); }
};

/// Reports that the service may still be running, because even a forced stop failed. During a
/// handover, the master then keeps its lease (rule M5).
struct ServiceNotStopped
{
    Term token;
    [[nodiscard]] auto fields() { return std::tie(token); }
};

/// Reports the result of stopping any leftover parts of the service, as ServiceOrder::CleanUp
/// requested.
struct CleanUpEnded
{
    bool isClean = false;
    /// If `isClean` is false, this text says why the service may still be running. Otherwise the
    /// service is down, and the text only lists any stop commands that failed.
    std::string why;
    [[nodiscard]] auto fields() { return std::tie(isClean, why); }
};

/// Reports that the guard refused the fence plan, or did not confirm it in time. No driver starts
/// without that confirmation (rule M2).
struct PlanRefused
{
    std::string why;
    [[nodiscard]] auto fields() { return std::tie(why); }
};

/// Reports that the guard process has stopped answering pings, or answers them again. A guard that
/// does not answer might not fence the service in time.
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

/// The result of the preflight check, which tests whether this machine has what its drivers need,
/// without starting them. Sent at startup and whenever the result changes.
struct MachineExamined
{
    std::string lacks; ///< What is missing; empty if the check passed.
    std::string remedy = {}; ///< How to provide it; may be empty.
    std::vector<std::string> drivers = {}; ///< The drivers that `lacks` names.
    [[nodiscard]] auto fields() { return std::tie(lacks, remedy, drivers); }
};

/// Reports the replication position of the data on this machine. The election needs the position
/// before this machine votes (rule D2); no other component uses this report.
struct DataReported
{
    election::DataRead read;
    [[nodiscard]] auto fields()
    {
        return std::tie(read.position.token, read.position.offset, read.isWhole, read.askedAt,
            read.origin, read.isReplicating, read.generation, read.history, read.markedTenure);
    }
};

/// The master's report of which replicas have every committed write (rule D4). Only the election
/// uses it; see election::ReplicationSeen.
struct CopiesReported
{
    std::uint64_t number = 0;
    std::vector<std::string> whole;
    std::vector<std::string> ruleMembers = {};
    std::uint32_t ruleAcks = 0;
    [[nodiscard]] auto fields() { return std::tie(number, whole, ruleMembers, ruleAcks); }
};

/// Reports whether the service on this machine could be frozen, instead of killed, if the lease ran
/// out now (rule U1).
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
