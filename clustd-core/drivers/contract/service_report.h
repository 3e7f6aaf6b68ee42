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

/// What becomes of the service on this machine. It goes as it is from who finds out to the policy
/// of the role (mastership/policy_events.h), so there is no Qt in it.
namespace clustd::drivers {

/// A driver does not work: its start failed, its process ended, or its check failed too often.
struct DriverFailed
{
    std::string driver;
    std::string why;
    bool hadStarted = false; ///< The driver came up and failed later
    bool movesRole = true; ///< False: `on_failure: ignore`
    RestartLimit restarts;
    bool isOutsideRole = false; ///< The driver runs here whoever is master: `run_on`
    /// What it last took here from the order to start until the whole service worked; 0: not known.
    Duration startTook{};
    bool isRestarting = false; ///< That was ordered already, by the daemon before this one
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

/// Every driver is up, and each that has a check has passed it since it was started.
struct ServiceChecked
{
    [[nodiscard]] static auto fields() { return std::tuple(); }
};

/// Every driver of the mandate was started.
struct ServiceStarted
{
    Term token;
    [[nodiscard]] auto fields() { return std::tie(token); }
};

/// Everything of the mandate has stopped.
struct ServiceEnded
{
    Term token;
    [[nodiscard]] auto fields() { return std::tie(token); }
};

/// Even force did not stop it (M5).
struct ServiceNotStopped
{
    Term token;
    [[nodiscard]] auto fields() { return std::tie(token); }
};

/// Answer to ServiceOrder::CleanUp.
struct CleanUpEnded
{
    bool isClean = false;
    /// Why it is not certain that nothing runs here; where it is: which stop commands fail all the
    /// same.
    std::string why;
    [[nodiscard]] auto fields() { return std::tie(isClean, why); }
};

/// M2: the guard does not take the fence plan, or not in time, so nothing starts.
struct PlanRefused
{
    std::string why;
    [[nodiscard]] auto fields() { return std::tie(why); }
};

/// The guard lives but does not answer, so it would not act in time either; or it does again.
struct GuardSilenceChanged
{
    bool isSilent = false;
    [[nodiscard]] auto fields() { return std::tie(isSilent); }
};

/// G4: the guard is gone: stop everything at once and end.
struct GuardLost
{
    [[nodiscard]] static auto fields() { return std::tuple(); }
};

/// Whether this machine has what its drivers need, as far as can be seen without starting them: at
/// the start, and when it changes.
struct MachineExamined
{
    std::string lacks; ///< With the remedy; empty: nothing
    [[nodiscard]] auto fields() { return std::tie(lacks); }
};

/// D2: how far the data reach here. The election's alone.
struct DataReported
{
    election::DataRead read;
    [[nodiscard]] auto fields()
    {
        return std::tie(read.position.token, read.position.offset, read.isWhole, read.askedAt,
            read.origin, read.isReplicating);
    }
};

/// D4: see election::ReplicationSeen. The election's alone.
struct CopiesReported
{
    std::uint64_t number = 0;
    std::vector<std::string> whole;
    std::vector<std::string> ruleMembers = {};
    std::uint32_t ruleAcks = 0;
    [[nodiscard]] auto fields() { return std::tie(number, whole, ruleMembers, ruleAcks); }
};

/// U1: whether the service that runs here could be suspended at this moment.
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
