#pragma once

#include "election/clean_stop.h"
#include "election/effects.h"
#include "election/timing.h"
#include "util/random.h"

#include <memory>

namespace clustd::election {

/// What changes from step to step; costs next to nothing.
struct Situation
{
    Role role = Role::Follower;
    Phase phase = Phase::None;
    Term term; ///< The highest decided (maybe not yet durable)
    Term token; ///< Of the present or last mandate that was won here; 0 if none
    std::optional<NodeId> master;
    bool isWriting = false; ///< A write is in flight, and messages wait for it
    Instant leaseUntil = kNever; ///< q + L; kNever: not master, or there is no lease
    /// D4: the ReplicationSeen after which the service may confirm writes alone; 0: it may not.
    std::uint64_t aloneSince = 0;
    /// The token of the master's mandate, where its service has data; 0: not known yet.
    Term masterToken = {};
    bool hasRivals = false; ///< D8: machines hold different databases, and a person must decide
    SharedCommitRule commitRule = {};
    /// J1: this machine is master, a majority has stored that replication is synchronous, and the
    /// server has confirmed that commits wait.
    bool areCommitsProtected = false;
    bool mayRestart = false; ///< J6: the restart that is due may begin.
    bool isGivingUpData = false; ///< J2: it is configured as a witness, but its data still count.
    /// D13: the caller stores each change, and passes it to the next daemon as Options::cleanStop.
    std::optional<CleanStop> cleanStop = {};
};

/// A machine that could take over at this moment.
struct Successor
{
    NodeId id;
    std::int64_t priority = 100;
    LastRun lastRun = LastRun::Good; ///< Since the service last worked anywhere
    Term failedIn; ///< Unless it was good
    bool wasUnhealthyLately = false;
    bool isUnlisted = false; ///< The local replica would not follow it (J1).
    bool isDoubted = false; ///< See ServiceRecord.
    /// Its data have reached this master's tenure. This is known while the service fails (R14).
    bool isReplicating = false;
    /// R14: the voters that could not vote for it, because they are unreachable or have just
    /// started (V3). Only a master knows them.
    std::vector<NodeId> missingVoters = {};

    /// Whether the service can be expected to work with that machine as master.
    [[nodiscard]] bool isSuitable() const { return lastRun == LastRun::Good && !isUnlisted; }
};

/// How one machine looks from inside the election; for status, metrics, invariants. Copied on
/// demand, not per step.
struct View
{
    Role role = Role::Follower;
    Phase phase = Phase::None;
    Term term; ///< The highest decided (maybe not yet durable)
    Term token; ///< Of the present or last mandate that was won here; 0 if none
    std::optional<NodeIncarnation>
        master; ///< Whose heartbeat was accepted last and is not released; self if Master
    std::optional<Instant> leaseUntil; ///< q + L, when Master
    std::optional<NodeIncarnation> votedFor;
    SharedVoterSet set; ///< In force; null under V4
    SharedVoterSet oldSet; ///< S3: the set that must also agree while a change is under way
    bool isEligible = false;
    std::string whyNotEligible; ///< "maintenance", "witness", "unhealthy", "hears 1 of 3 voters",
                                ///< ... ; empty if eligible
    std::string heldUpBy; ///< D1, D2: "cm-2 has newer data": without a master, why this machine was
                          ///< refused last; empty for other reasons
    std::optional<NodeIncarnation> promisedTo; ///< V1; nothing under V3's promise to nobody
    Instant promiseUntil;
    std::vector<NodeId> heardVoters; ///< Within 3 H, self included when it votes
    std::vector<NodeId> waitingFor; ///< V4: whose answer is missing; empty unless recovering
    bool isWriting = false; ///< A write is in flight, and messages wait for it
    bool isRecovering = false; ///< V4: no state file yet, or T4
    bool isMoving = false; ///< T4: others may hold the role by the former way of electing
    bool needsConfirmation = false; ///< E11: the state belongs to another register.
    bool hasJustStarted = false; ///< V3: it votes for nobody yet
    bool isPaused = false;
    std::vector<NodeId> learners; ///< J3: this machine too, if it is one.
    std::vector<NodeId> lagging; ///< D6, D12: the machines that are too far behind to be elected.
    /// The machines that have no database, or only an empty one. It is set while there is no
    /// master.
    std::vector<NodeId> withoutData;
    std::vector<NodeId> withOlderData; ///< The same for those whose data are behind another's.
    std::vector<NodeId> outdated; ///< D18: the machines whose database lacks committed writes.
    /// The voters in maintenance that refuse a candidate if their own data are newer (D1).
    std::vector<NodeId> blockingVoters;
    /// D13: the machines that this one waits for, if nothing else keeps it from campaigning.
    std::vector<NodeId> awaitedAfterCleanStop;
    std::vector<Notice> alarms; ///< Those that hold now
};

/// Starting values of one incarnation.
struct Options
{
    NodeIncarnation self;
    Timing timing;
    std::optional<DurableState> stored; ///< What the state file held; nothing: V4
    /// J3: the commitment that the state directory holds although it has no vote. It shows
    /// whether the machine has left, and whether its data belong to this cluster.
    std::optional<Commitment> leftover;
    std::optional<CleanStop> cleanStop; ///< D13: the last stored Situation::cleanStop.
    /// This process goes on as that incarnation, of which goOnRefusal() has nothing to say: a
    /// follower keeps its promise and may vote at once, a master is active with the lease that it
    /// had. A NaiveElection never goes on: it says nothing that is to be remembered, and ignores
    /// this.
    std::optional<IncarnationMemory> resumed;
    WantedChanged wanted;
    SelfChanged machine;
    Random random{1};
    bool isPaused = false;
    bool trace = false;
    std::string registerName = "the register"; ///< As people know it: "etcd"
    std::string registerKey; ///< T4: where in it this cluster's value is
    std::string registerEndpoints; ///< E11: the configured addresses of its servers, sorted.
};

/// One machine's part in an election: ElectionEngine (quorum), RegisterElection or NaiveElection.
/// Thread: whichever; no locking. Errors: none; input from peers is judged, never asserted.
class Election
{
public:
    virtual ~Election() = default;

    /// Acts first on every deadline that has passed by @p now (T2), then on the event.
    /// @p now never falls; for Received it was read after the bytes were (T1).
    [[nodiscard]] virtual Effects step(const Event &event, Instant now) = 0;

    [[nodiscard]] virtual Situation situation() const = 0;
    /// Who could take over at this moment, in order (C1): all that are eligible and in reach, this
    /// machine too unless it is master.
    [[nodiscard]] virtual std::vector<Successor> succession(Instant now) const = 0;
    [[nodiscard]] virtual View view(Instant now) const = 0;

    /// S5: whether what @p who says counts. Who is a stranger here is one in everything else that
    /// machines tell each other, too.
    [[nodiscard]] virtual bool counts(const NodeIncarnation &who) const = 0;
};

/// @param start the moment that V3 counts from. The first step() may be a Timeout at that moment.
[[nodiscard]] std::unique_ptr<Election> makeElectionEngine(Options options, Instant start);
[[nodiscard]] std::unique_ptr<Election> makeNaiveElection(Options options, Instant start);
[[nodiscard]] std::unique_ptr<Election> makeRegisterElection(Options options, Instant start);

} // namespace clustd::election
