#pragma once

#include "election/commit_rule.h"
#include "election/incarnation_memory.h"
#include "election/messages.h"
#include "election/register.h"
#include "util/event_kind.h"

#include <optional>
#include <string>
#include <variant>
#include <vector>

/// What goes into an election and what comes out of it. Time, chance, disk and network are handed
/// in or out: an election reads no clock, opens no file and arms no timer.
namespace clustd::election {

// ---- in
// ------------------------------------------------------------------------------------------------------------

/// The moment that was asked for with Effects::wakeAt has come (or an earlier one: harmless).
struct Timeout
{
};

/// A message came over an open link. `asked` is the incarnation of ours that the link joins: a
/// reply to a former incarnation of this machine is not for us. None: it came through the register.
struct Received
{
    NodeIncarnation from;
    Incarnation asked;
    Message message;
};

/// A link to this incarnation came up: it is told our status at once. Says nothing about the
/// machine's health.
struct PeerUp
{
    NodeIncarnation peer;
};

/// The write Effects::persist of that number is on disk. There is no event for a failed one: the
/// daemon ends.
struct Persisted
{
    std::uint64_t write = 0;
};

/// All drivers of this token have started.
struct ServiceStarted
{
    Term token;
};

/// Nothing of this token is left running: after Stop, Fence, or a start that was cut short.
struct ServiceStopped
{
    Term token;
};

/// Even force did not stop it (M5): the lease is kept and nothing is released.
struct StopFailed
{
    Term token;
};

/// What this machine's file, its operator and its drivers say of it.
struct SelfChanged
{
    bool maintenance = false;
    bool unhealthy
        = false; ///< A driver's check failed, and it is not to be trusted with the role now
    std::int64_t priority = 100;
    ServiceRecord service;
    std::string barred; ///< Another reason why it may not be master ("leaving"); empty: none
    std::optional<DataRules> data = {}; ///< Nothing: the service has no data, or none is kept here
    bool isDeparting = false; ///< J4: `clustd leave` has begun here. It implies `maintenance`.
    bool isRestartDue = false; ///< J6: a reload needs a restart of the database server.
    bool isSuspendable = false; ///< U1: the service runs here, and every driver can be suspended.
    bool isDataLate = false; ///< D6: the replica lags by more than max_lag.
    bool isReplicaRunning = false; ///< D5: the replica answers queries, so it can be promoted.

    friend bool operator==(const SelfChanged &, const SelfChanged &) = default;
};

/// Answer to Effects::isDataWanted.
struct DataRead
{
    DataPosition position; ///< Of a copy that was touched: as it was before that (D5)
    bool isWhole = true; ///< D5: false while it is being rewound or fetched
    Instant askedAt; ///< Reading began no earlier
    std::uint64_t origin = 0; ///< See ServiceRecord::origin
    /// J2: the server is the primary, or has received data from the present master since it
    /// started. Other data may carry the master's token by coincidence.
    bool isReplicating = true;
    /// J3: changes whenever the database is replaced or restored by anybody but clustd.
    std::uint64_t generation = 0;
    /// D18: the tenures whose writes the data contain. It is empty if the driver keeps no history.
    std::vector<Tenure> history = {};
    /// D18: the newest tenure in this machine's commit mark, whichever database that describes.
    Tenure markedTenure = {};
};

/// D4: the master's service names the machines that have every write it has ever confirmed.
struct ReplicationSeen
{
    std::uint64_t number = 0; ///< Of this report, from 1 on
    std::vector<NodeId> whole;
    CommitRule rule = {}; ///< J2: every commit from now on obeys this rule.
};

/// D6: until then this machine may become master without the newest data, as a person has said.
struct LossAccepted
{
    Instant until;
};

/// What people are shown of this machine has changed. The next status carries it, and is due.
struct DetailChanged
{
};

/// Stop by force now and follow, as M3 does at q + L - D: the guard is gone (G4), or a person said
/// so. Does nothing where nothing is active.
struct FenceNow
{
    std::string reason;
};

/// The machines of the configuration file.
struct WantedChanged
{
    std::vector<NodeId> others; ///< Other machines of the file whose ids are known
    bool complete = true; ///< False while an id is not yet learnt, or two entries contradict
    std::vector<std::string> unmet; ///< Addresses of the file whose ids are not learnt; for texts
    WantedMembers wanted; ///< This machine included; nothing unless complete
    MachineRole role = MachineRole::Voter; ///< This machine's own
};

/// C4: whether the cluster is paused.
struct PauseChanged
{
    bool paused = false;
};

enum class HandOverReason {
    Switchover,
    Maintenance,
    Unhealthy,
    Shutdown,
    Failback,
    SetChange,
    Unguarded, ///< The guard does not answer
    Storage, ///< The state folder takes no writes
    NewData, ///< D9: other data come in, with an election
    FailedCheck ///< R8
};
[[nodiscard]] const char *toText(HandOverReason reason);
/// M5: the mandate ends whether another machine can take over or not.
[[nodiscard]] constexpr bool needsSuccessor(HandOverReason reason)
{
    return reason != HandOverReason::Shutdown && reason != HandOverReason::NewData;
}

/// M5: what works here is given up only for a machine that can run it. Where it ends here anyway,
/// any other may try.
[[nodiscard]] constexpr bool needsAbleSuccessor(HandOverReason reason)
{
    return needsSuccessor(reason) && reason != HandOverReason::Unhealthy;
}

/// M7: whether the service could just as well stay, so that the master can insist on a successor
/// that is ready.
[[nodiscard]] constexpr bool isPlanned(HandOverReason reason)
{
    return reason == HandOverReason::Switchover || reason == HandOverReason::Maintenance
        || reason == HandOverReason::Failback || reason == HandOverReason::SetChange
        || reason == HandOverReason::FailedCheck;
}

/// Whether clustd has decided on the move by itself, because of a fault or for a failback.
[[nodiscard]] constexpr bool isAutomatic(HandOverReason reason)
{
    return reason == HandOverReason::Unhealthy || reason == HandOverReason::FailedCheck
        || reason == HandOverReason::Unguarded || reason == HandOverReason::Storage
        || reason == HandOverReason::Failback;
}

/// Whether the move has a cause other than a fault of this machine.
[[nodiscard]] constexpr bool isVoluntary(HandOverReason reason)
{
    return reason == HandOverReason::Shutdown
        || (isPlanned(reason) && reason != HandOverReason::FailedCheck);
}

/// M5: the role is to move. Answered in Effects::answers under the same number. The answer to a
/// planned move may come in a later step (M7).
struct HandOverAsked
{
    std::uint64_t request = 0;
    HandOverReason reason = HandOverReason::Switchover;
    std::optional<NodeId> to;
    bool byPerson = false; ///< C4: a pause lets nothing else through
    bool isTrial = false; ///< Only to be answered
    bool acceptsLoss = false; ///< M7: `to` takes over even if it lacks writes.
    /// M7: the master refuses if no successor is ready by this time.
    Instant waitUntil = Instant::min();
    bool ignoresPreflight = false; ///< R13: an operator overrules the evidence against a successor.
};

/// J4: an administrator's command needs the master's approval. Effects::approval answers it.
struct ApprovalAsked
{
    enum class Command { Maintenance, Leave, Rebuild };
    Command command = Command::Maintenance;
    NodeId machine;
    bool isTrial = false; ///< The command will not be carried out.
};

/// G3: this former incarnation of our machine is dead and everything that it had started is
/// stopped.
struct FormerIncarnationDead
{
    Incarnation incarnation;
};

/// V4: a person's word that these machines are gone for good and need not be asked.
/// E11: the confirmation that no machine uses the previous register any more.
struct Adopted
{
    std::vector<NodeId> gone;
};

/// What the register holds: the answer to a call, or a change that was watched (E1).
struct RegisterSeen
{
    std::uint64_t call = 0; ///< 0: nobody asked
    RegisterState state;
    std::string store = {}; ///< Which one has answered, whatever its address; empty: not known
};

/// No answer to that call will come. Whether the register has taken it is not known.
struct RegisterFailed
{
    std::uint64_t call = 0;
};

/// The machine has not reached the register's servers for a while, so what it said of itself there
/// has expired (E4).
struct PeerExpired
{
    NodeId machine;
};

using Event = std::variant<Timeout, Received, PeerUp, Persisted, ServiceStarted, ServiceStopped,
    StopFailed, SelfChanged, WantedChanged, PauseChanged, HandOverAsked, FormerIncarnationDead,
    Adopted, FenceNow, DataRead, ReplicationSeen, LossAccepted, DetailChanged, RegisterSeen,
    RegisterFailed, PeerExpired, ApprovalAsked>;

// ---- out
// -----------------------------------------------------------------------------------------------------------

/// To be on disk before anything that depends on it leaves; the election itself holds those
/// messages back until Persisted{write}. Writes are carried out in order; only the newest of
/// several waiting ones need be written.
struct DurableWrite
{
    std::uint64_t write = 0;
    DurableState state;
};

/// What a master goes through, in order: None -> Starting -> Active -> Stopping or Fencing -> None.
/// Suspended lies between Active and either Active again or Fencing.
enum class Phase { None, Starting, Active, Stopping, Fencing, Suspended };
/// NodeStatus::state of a machine in @p phase; of Phase::None that of one with nothing to do.
[[nodiscard]] const char *stateText(Phase phase);
/// Whether a machine that says so has a mandate: from before the first start until the last stop.
[[nodiscard]] bool saysEngaged(const NodeStatus &status);

enum class Role { Follower, PreCandidate, Candidate, Master };

/// What the guard and the drivers must do. `token` is the fencing token: the term that was won.
struct ServiceCommand
{
    enum class Kind {
        /// M2: start the drivers as soon as the guard holds plan and deadline; answer
        /// ServiceStarted,
        /// or FenceNow where it does not take them in time
        Start,
        Reassert, ///< The master stays master after a heal: announce again, check
        Stop, ///< Stop by the ordinary path, then by force; answer ServiceStopped or StopFailed
        Fence, ///< Stop by force, SIGKILL at the latest after D/4; answer ServiceStopped
        /// U1: freeze the processes and remove the virtual IPs; answer FenceNow if that fails.
        /// Stop and Fence kill a suspended service without thawing it.
        Suspend,
        Resume ///< U3: undo Suspend as soon as the guard holds the deadline again.
    };
    Kind kind = Kind::Start;
    Term token;
    Instant deadline; ///< q + L when the command was given
    std::string reason;
    bool isLossAccepted = false; ///< For Start: an operator chose this master with `--accept-loss`.
    /// For Stop: this machine may be master again at once, because the move can still be cancelled
    /// (M8), or because the election only compares new data (D9). It decides nothing here.
    bool mayStayHere = false;
    bool isAutomatic = false; ///< For Stop: see election::isAutomatic().
    bool isVoluntary = false; ///< For Stop: see election::isVoluntary(). It decides nothing here.
};

/// G2: the lease of `token` now ends at `deadline` (q + L). Never falls for one token.
struct DeadlineMoved
{
    Term token;
    Instant deadline;
};

/// R13: how the successor's preflight checks stand in the way of a handover.
enum class PreflightObstacle { None, Pending, Failed };

/// What was decided about a HandOverAsked: accepted (it is under way), or refused with the reason.
struct Answer
{
    std::uint64_t request = 0;
    bool accepted = false;
    std::string why; ///< The reason for no, for people
    std::optional<NodeId> successor = {}; ///< Who would take over at this moment
    PreflightObstacle preflight = PreflightObstacle::None; ///< Set if `why` describes one.
};

/// J4: the master's answer to ApprovalAsked.
struct Approval
{
    enum class Verdict {
        Approved,
        Refused,
        Pending ///< The master cannot decide yet. Ask again shortly.
    };
    Verdict verdict = Verdict::Pending;
    /// The reason for Refused and Pending. For a departure under way, what it waits for.
    std::string why;
    // The rest describes a departure.
    std::vector<NodeId> voters = {}; ///< The voters that will remain.
    bool endsSynchronous = false;
    bool isDone = false; ///< A majority has stored the final voter set.
};

/// Alarms of the election: docs/ALARMS.md.
enum class ElectionAlarm {
    Recovering,
    VoterSetMismatch,
    TimingMismatch,
    TwoMasters,
    StopFailed,
    InvalidTerm,
    ForeignState,
    NaiveElection,
    NaiveMachines,
    BothActive,
    RegisterChanged
};
/// How long TwoMasters is shown: the older one has stopped before anybody has seen the alarm.
inline constexpr Duration kTwoMastersShown = std::chrono::minutes(1);
/// "voter-set-differs", ...: as it stands on the wire.
[[nodiscard]] const char *toText(ElectionAlarm alarm);

/// A fact for the journal and the log.
struct Notice
{
    EventKind kind = EventKind::Other;
    std::optional<ElectionAlarm> alarm; ///< Of EventKind::Alarm and AlarmCleared
    NodeId node; ///< Whom it is about
    Term term;
    std::string text; ///< For people alone: "seen: facts -> decision"
};

/// One line per decision, for who looks for a fault.
struct TraceLine
{
    std::string text;
    bool isNotice = false; ///< The text of one of the notices, at its place among the others
};

/// What the caller must do after a step, in the order of the members.
struct Effects
{
    /// To be in the memory that outlives this process before anything below is begun: a process
    /// that goes on as this incarnation knows no more than that. Nothing: it has not changed.
    std::optional<IncarnationMemory> remember;
    std::optional<DurableWrite>
        persist; ///< Start writing; do not wait (Ongaro 2014, §3.8, by held-back messages)
    std::vector<DeadlineMoved> deadlines; ///< Tell the guard
    std::vector<Envelope> send; ///< Only what may leave now
    std::optional<RegisterCall> call; ///< To the register, at once
    /// What all others are to know of this machine, through the register's servers: kept there
    /// until the next one, as long as this machine reaches them (E4).
    std::optional<NodeStatus> publish;
    std::vector<ServiceCommand> service;
    bool isDataWanted = false; ///< D2: find out how far the data reach by now; answer DataRead
    std::vector<Answer> answers;
    std::optional<Approval> approval;
    /// M8: why the master has called off a planned move after stopping its service. The caller ends
    /// the machine's maintenance, so that it can serve again.
    std::optional<std::string> moveCancelled;
    std::vector<Notice> notices;
    /// S6: the stored state is not this cluster's, and why. Nothing is active here: the state is to
    /// be set aside, and this incarnation to end; the next one goes on as after a lost file (V4).
    std::optional<std::string> foreignState;
    std::vector<TraceLine> trace; ///< Empty unless tracing is on
    Instant wakeAt = kNever; ///< Step with Timeout no later than this
};

} // namespace clustd::election
