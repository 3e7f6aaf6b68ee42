#pragma once

#include "drivers/contract/service_report.h"
#include "election/election.h"

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

/// What goes into the policy of the role and what comes out of it. Time, guard, disk and drivers
/// are handed in or out, as with the election (election/effects.h).
namespace clustd::mastership {

// ---- in

/// The moment that was asked for with Actions::wakeAt has come, or something has changed in the
/// election. Harmless at any time.
struct TimePassed
{
};

using drivers::CleanUpEnded;
using drivers::CopiesReported;
using drivers::DataReported;
using drivers::DriverFailed;
using drivers::DriverRecovered;
using drivers::GuardLost;
using drivers::GuardSilenceChanged;
using drivers::MachineExamined;
using drivers::PlanRefused;
using drivers::RestartLimit;
using drivers::ServiceChecked;
using drivers::ServiceEnded;
using drivers::ServiceNotStopped;
using drivers::ServiceReport;
using drivers::ServiceStarted;

/// Whether the state folder takes what is written to it.
struct StorageChanged
{
    std::string trouble; ///< Why it does not; empty: it does
};

/// R15: whether the cluster would serve and commit without this machine (H1).
struct OtherVotersJudged
{
    bool canElect = true;
};

/// R15: within this time, every machine has tested its disk and reported the result.
inline constexpr Duration kStorageHandOverDelay = std::chrono::seconds(8);

/// This process or this machine stood still for longer than a heartbeat.
struct Stalled
{
};

/// M1: a majority has answered what was sent at @p q or later.
struct LeaseRenewed
{
    Instant q;
};

/// Enough voters are heard again.
struct QuorumRegained
{
};

/// R17: the cluster has existed before, although this machine may know no term of it. The machine
/// has lost only its vote, or an operator has declared other machines lost.
struct EarlierClusterKnown
{
};

/// The daemon ends.
struct Leaving
{
};

/// What file and operator say of this machine.
struct RoleSettings
{
    bool maintenance = false;
    std::int64_t priority = 100;
    std::optional<Duration> failback; ///< Nothing: never
    bool wasUnhealthyLately = false;
    bool isPaused = false; ///< C4: nothing is started, stopped or moved without a person's word
    std::optional<election::DataRules> data
        = {}; ///< Nothing: no copy of the service's data is here

    bool isDataLate = false; ///< D6: the copy here is further behind than may be lost
    bool isReplicaRunning = false; ///< See election::SelfChanged.
    bool isDataDue = false; ///< D9: the files of all machines name other data than are in force
    bool lacksDrivers = false; ///< It began as a witness, without those of its file
    bool isDeparting = false; ///< See election::SelfChanged, as for the next.
    bool isRestartDue = false;
    bool isMountPending = false; ///< R11: the service would have to wait for a mount here.
    std::string doubt = {}; ///< R13: the failed preflight tests.
    std::string doubtRemedy = {};
    bool isUnchecked = false; ///< See election::ServiceRecord.
    std::vector<std::string> doubtedDrivers = {}; ///< The drivers that `doubt` names.
    bool hasUnstatedRisk = false; ///< R17: the configuration makes no choice about a known risk.

    friend bool operator==(const RoleSettings &, const RoleSettings &) = default;
};

/// Answer to Actions::handOvers.
struct HandOverAnswered
{
    election::HandOverReason reason = election::HandOverReason::Unhealthy;
    std::optional<NodeId> to;
    bool isAccepted = false;
    std::string why; ///< Of a refusal
};

/// R8: what the `type: check` drivers with `on_failure: handover` say about this machine.
struct ChecksJudged
{
    bool arePassing = true;
    bool hasFailed = false; ///< Both are false while a check has no verdict yet.
    std::vector<NodeId> betterMachines = {}; ///< After a failure, those that keep passing.
    std::vector<NodeId> failedMachines = {}; ///< All machines on which such a check has failed.

    friend bool operator==(const ChecksJudged &, const ChecksJudged &) = default;
};

enum class CrashRecovery { None, AwaitingRestart, Progressing };

/// R12: the state of the master's database. A recovery that fails, stalls or loops is None.
struct CrashRecoveryReported
{
    CrashRecovery state = CrashRecovery::None;
    Duration timeout{}; ///< How long a state may delay a failover.
};

using PolicyEvent = std::variant<TimePassed, ServiceReport, StorageChanged, Stalled, LeaseRenewed,
    QuorumRegained, Leaving, RoleSettings, HandOverAnswered, ChecksJudged, CrashRecoveryReported,
    OtherVotersJudged, EarlierClusterKnown>;

/// What the election says at the moment of a step.
struct Outlook
{
    election::Situation situation;
    std::vector<election::Successor> successors; ///< Election::succession()
};

// ---- out

struct HandOverWanted
{
    election::HandOverReason reason = election::HandOverReason::Unhealthy;
    std::optional<NodeId> to; ///< Nothing: the first in order
};

struct ServiceOrder
{
    enum class Kind {
        CleanUp, ///< Verify that nothing runs here that must not; answered by CleanUpEnded
        Restart, ///< These drivers; answered for each by DriverRecovered or DriverFailed
        StopAgain ///< The stop that failed
    };
    Kind kind = Kind::CleanUp;
    std::vector<std::string> drivers;
};

/// Alarms of the policy; each is about this machine.
enum class PolicyAlarm {
    ServiceUnhealthy,
    ServiceIgnored, ///< A driver with `on_failure: ignore` is down
    GuardRefused,
    GuardSilent,
    StorageFails,
    NotCleanedUp,
    StopBroken, ///< A stop command fails although nothing runs
    CannotServe ///< What the drivers need is missing here
};

struct AlarmChange
{
    PolicyAlarm alarm = PolicyAlarm::ServiceUnhealthy;
    bool isRaised = false;
    std::string text; ///< The fact
    std::string remedy = {};
    std::vector<std::string> drivers = {}; ///< See control::AlarmMessage.

    friend bool operator==(const AlarmChange &, const AlarmChange &) = default;
};

/// What the caller must do after a step, in the order of the members.
struct Actions
{
    std::optional<election::SelfChanged> self; ///< Tell the election
    std::optional<election::FenceNow> fence; ///< Tell the election
    std::vector<AlarmChange> alarms;
    bool isUnhealthy = false; ///< Remember that this machine was unhealthy lately
    bool takesData = false; ///< D9: put the drivers in force that RoleSettings::isDataDue is about
    std::vector<ServiceOrder> orders;
    std::vector<HandOverWanted> handOvers; ///< Ask the election
    Instant wakeAt = kNever; ///< Step with TimePassed no later than this
};

} // namespace clustd::mastership
