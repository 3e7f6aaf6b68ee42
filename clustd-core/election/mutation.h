#pragma once

/// Deviations from the rules of election and mastership that the simulator switches on, one at a
/// time, to show that it would notice them. In every program but the simulator mutated() is the
/// constant false and the compiler drops the branch.
namespace clustd::election {

enum class Mutation {
    None,
    NoStartUpPromise, ///< V3 dropped
    TwoVotersFromOne, ///< S7: a single voter takes a second one without a third
    NoTransition, ///< T4: who elects in another way than before waits for nobody
    PromiseShorterThanLease, ///< P < L
    PromiseOfOwnFile, ///< T3: a promise lasts as long as the voter's file says
    VoteMakesNoPromise, ///< V1
    EngagedMachineVotes, ///< V1
    OwnPromiseNotRechecked, ///< C2
    OldTermTakesPromise, ///< V5: a late heartbeat of the one voted for replaces a newer promise
    LeaseFromReceipt, ///< M1: q = time of receipt
    CachedNow, ///< T1
    ReleasedBeforeStopped, ///< V6
    ReleasedDuringRenewal, ///< M4
    ReleasedIgnoresTerm, ///< V6
    ReleasedIgnoresIncarnation, ///< V6
    WinAfterReleased, ///< C3
    NoGuard, ///< G3
    GuardLate, ///< G3
    NoLastResort, ///< G5, with a stop that overruns
    RunningServiceExcused, ///< G14
    VotesNotDurable, ///< V2
    NoRecovery, ///< V4
    RecoveryFromMajority, ///< V4
    RecoveryOfOwnFileOnly, ///< V4: asks only the voters of its file
    NobodyNamedIsNobodyThere, ///< V4 c: begins at once where the file names nobody else
    SetFromFiles, ///< S1
    SetFromFilesWithHash, ///< S1
    SeveralVotersAtOnce, ///< S2
    NextSetBeforeHeld, ///< S2
    HeartbeatsWhileFencing, ///< M3
    CampaignWithoutWrites, ///< C without 2 W
    OwnPromiseKept, ///< C3
    FenceOnAnyHigherTerm, ///< M4
    NoPreVote, ///< C2, and no refusal while promised
    HolderRefused, ///< V1: the holder of the promise is refused
    StrangersCount, ///< S5: what a stranger says counts like a member's word
    ForeignersCount, ///< S6: the state of another cluster is heard
    // An incarnation that goes on, G8
    PromiseForgotten, ///< V1, V3
    RememberedTooLate, ///< What must be remembered is remembered after the answer has left
    LeaseFromGoingOn, ///< M1: q = the time of going on
    RenewalWaits, ///< The next heartbeat is not sent as soon as a link is up
    TwoGoOn, ///< Two processes go on as one incarnation
    DataIgnored, ///< D1
    OldReadingCounts, ///< D2
    AloneBeforeHeld, ///< D4: the master writes alone before a majority knows
    AloneByFile, ///< D4: the configured voters are counted, not those of the set
    AloneEndsEarly, ///< D4, D16: the replicas become electable before they have caught up
    NewDataAwaitReplicas, ///< D16: commits wait for the first base backup
    NewDataStayNew, ///< D16: the primary commits alone again after its replicas have caught up
    RebuildBlocksCommits, ///< D17: every rebuild is approved
    RebuildsOverlap, ///< D17: a replica still counts after its rebuild was approved
    OutdatedCopyWins, ///< D18: nobody compares a new data directory with the commit marks
    OutdatedCopyVotesItselfIn, ///< D18: granting a vote makes an outdated copy count
    TooFewCopies, ///< D3: beside a witness, a commit waits for one machine less
    FewerCopiesAtOnce, ///< D3: a new master needs fewer copies before its set is stored
    ResizeWithFewerCopies, ///< D3: the set changes its size under the rule of the smaller quorum
    StandbyBesideWitness, ///< D4: a standby can be elected in every synchronous set
    LearnersHoldAllCopies, ///< J3: as many learners as a commit has copies may elect
    SoleCopyAwaitsLearners, ///< J3: learners keep the only electable member from being elected
    RestoredSoleCopyWins, ///< D16: the only copy is elected although it was restored
    TouchedCopyForgets, ///< D5
    ReplayedTokenCounts, ///< D1: the token is that of what was replayed, not of what was received
    DataUnderMandate, ///< D9: a master promotes data that came in after its election
    EmptyCopyWins, ///< D8: nobody looks at what the others have before the first master
    LagNotCommitted, ///< D12: the master never raises the floor
    SilentReplicaKeepsUp, ///< D12: a replica that has not reported in this tenure is overlooked
    StandbyMayLag, ///< D12: only voters are watched
    FloorBarsItsPrimary, ///< D12: a primary that has lost the end of its log is not electable
    TenureHasNoFloor, ///< D12: without a limit on the lag, a machine may miss a whole tenure
    FloorBeforeReplicas, ///< D12: the token becomes the floor before reachable replicas have it
    CleanStopForgotten, ///< D13: a machine campaigns at once after a clean stop
    LaterMasterOverlooked, ///< D13: the recorded master counts as the last one, whatever the terms
    WaitEndsAtFirstContact, ///< D13: the wait ends before the other machine's position is known
    // Membership, J1-J6
    SynchronousFromFile, ///< J1: the master's own configuration decides whether commits wait
    DefaultAppliesAtOnce, ///< J1: a file without the key counts before the set has recorded it
    LastByFile, ///< J1
    NoFloor, ///< J1: writes from the synchronous time may be lost after it
    ChangeWithoutData, ///< J2: the set changes whoever has the data
    LearnerVotes, ///< J3: the vote of a replacement counts at once
    BroughtDataCompete, ///< J3: the tokens in a replacement's data count
    OnlyVoterReplaced, ///< J3: without `adopt`
    AdoptedTermContinues, ///< J3: no jump of the term when the only voter is replaced
    LeavingForgotten, ///< J3: a machine that has left may start a cluster
    ApprovalsOverlap, ///< J4: the master approves commands without waiting for the previous one
    NewMasterApprovesAtOnce, ///< J4: a new master does not wait for its predecessor's approvals
    TwoVotersRemain, ///< J5
    OnlyWitnessesRemain, ///< S2
    RestartsAtOnce, ///< J6
    LeaveWithoutDaemon, ///< J7: without a daemon, the stored set decides who is the last machine
    PolicyNotLoaded, ///< T6: a restart drops the replication mode and the floor
    AddressCarriesVote, ///< T5: a machine that takes another's address takes its vote too
    RestoredMachineVotes, ///< J3: only an empty state directory makes a learner
    RestoredDataVote, ///< J3: a restored database makes no learner
    AbsentDataAreEmpty, ///< D10: a machine with absent data votes for any candidate
    DamagedLogVotes, ///< D15: a synchronous replica that cannot start votes with its own log
    OldBoundCounts, ///< D15: a replica keeps its bound after it has acknowledged more commits
    StoppedReplicaIsChosen, ///< D5: `--accept-loss` elects a replica whose server is down
    StandbyIsHeir, ///< J5: the only voter may leave although all others are configured as standbys
    HeirOutsidePair, ///< J5: a machine that waits for its vote cannot campaign in a transitional
                     ///< set
    LearnerMayLag, ///< J3: max_lag applies to a learner's barrier
    WitnessTakesNoData, ///< J2: a voter becomes a witness whoever has the data
    // Planned moves, M7 and M8
    RelayNamesNoSuccessor, ///< M6
    DistantSuccessorOvertaken, ///< M6
    SuccessorHeldBack, ///< M6: a successor keeps waiting for the master that has named it
    LateAnswersDropped, ///< C2
    ReleaseDropsAnswers, ///< C2: any release ends the open rounds of the pre-vote
    NobodyYields, ///< C5
    SplitVotesRepeat, ///< C5
    NoExtraHeartbeats, ///< M9
    MoveBeforeRestart, ///< M7: the service stops while the successor awaits its restart
    MoveDuringQuietStart, ///< M7: the service stops before the successor may campaign
    MoveWithoutBarrier, ///< M7: the service stops although the successor is behind
    MoveToUnlistedVoter, ///< M7: the successor is a machine that the replicas would not follow
    MoveWithoutFinalCheck, ///< M8
    // Suspension, U1-U6
    ResumeWithoutMajority, ///< U3: one acknowledgement is enough
    RenewalWhileSuspended, ///< U4: a higher term leads to M4, and not to a fence
    HeartbeatsWhileSuspended, ///< U2: they are sent whether the voters answer or not
    SuspendedForEver, ///< U4: no limit
    NoWaitForMaster, ///< U6
    ThawWithoutGuard, ///< G9: the service is thawed, and the guard keeps its lifted deadline
    // A register decides, E1-E11
    PatienceFromTakeOver, ///< E3: the others count from the holder's first write, not its last
    UnansweredWriteCounts, ///< E2: a write without an answer renews the lease
    TakeOverComparesNothing, ///< E5
    LateRenewalRevives, ///< E7: what is found in the register makes active again
    // The policy of the role, R1-R5
    NoRestartInPlace, ///< R1
    RestartsNotCounted, ///< R1: no limit
    RestartAwaited, ///< R1: however long it takes, though another machine could serve
    FailedTriedAgain, ///< R2, R3: how the service fared on a machine plays no part in the order
    UnhealthyLatelyLast, ///< R3: before everything else, not only among equals
    LackingOverlooked, ///< R3: what is missing on a machine plays no part in the order
    DoubtNotRanked, ///< R13: a doubted machine keeps its rank.
    MoveDespiteDoubt, ///< R13: a switchover goes to a doubted machine.
    DoubtBlocksFailover, ///< R13: a failing master does not hand over to a doubted machine.
    MoveBeforePreflight, ///< R13: a switchover goes to an unchecked machine.
    OldFailuresCount, ///< R3: also those from before it worked elsewhere
    NeverSettles, ///< R4
    NoTurnOfOthers, ///< R4
    TurnsInOrder, ///< R4: the first in order has its turn, not the one that tried longest ago
    RepairNotHeeded, ///< R4
    HandOversNeverBackOff, ///< R14
    RepairedReplicaWaits, ///< R14
    ReturnedVoterIgnored, ///< R14
    PausesForWhatWorked, ///< R4
    AnyStartIsProof, ///< R5
    IgnoredMovesRole, ///< on_failure: ignore
    RejectionNeverTolerated, ///< R7
    OldRejectionsCount, ///< R7
    FailedCheckOverlooked, ///< R8
    OldPassMovesRole, ///< R8
    BriefPassMovesRole, ///< R8
    CheckMovesNeverBackOff, ///< R8
    OldPassIsRedundant, ///< R9
    RecoveryCutShort, ///< R12
    RecoveryAwaitedForEver, ///< R12
    IgnoredLeftLying, ///< on_failure: ignore
    PauseUnheeded, ///< C4: what has stopped during a pause is started again
    AnyRegisterIsOwn, ///< E11: a machine campaigns in whichever register answers
    RestoreNeedsConfirmation, ///< E11: only the cluster ID identifies a register
    AnyMasterConfirms, ///< E11: a master that has not moved confirms the move of others
    UnnamedPromiseIsOwn, ///< T3: a value without a promise expires by the reader's own file
    LostTermUnpublished, ///< E9: a follower keeps silent when the register's term is lower
    ReleaseKeepsOldTerm, ///< E9: a restored value is released with the term of the backup
    NewcomerAwaitsNoTerms, ///< E9: a machine without state does not wait for the others' terms
    MoveDespiteLoss, ///< M10
    UncheckedLossPasses, ///< M10
    LossDelaysFailover, ///< M10
    FailbackAtOnce,
    FailbackToUnhealthy,
    SharedDiskFaultMovesRole, ///< R15
    BrokenLinkCounts, ///< H1: a forecast counts a vote that cannot arrive
    BlockingVoterCounts, ///< H1: it counts the vote of a replica in maintenance
    CopiesOverlooked, ///< H1: it does not ask whether commits would wait
    TurnHolderCounts, ///< H2: it counts on a host that has its turn
    RivalClaimOverlooked, ///< H3: a claim ignores the pending claims of others
    NoClaimYields, ///< H3: all rivals keep their claims
    CancelledClaimStays, ///< H3: a granted claim outlasts its command
    NewDriverMovesService, ///< R16
    TrialNeverEnds, ///< R16
    StoppedServiceProtected, ///< R16
    UnstatedRiskStarts, ///< R17
    ExistingClusterRefused, ///< R17
    SilentGuardKeepsRole ///< G4
};

#ifdef CLUSTD_MUTATIONS
/// One for all runs of a process: set before their threads begin.
inline Mutation g_mutation = Mutation::None;
[[nodiscard]] inline bool mutated(Mutation which)
{
    return g_mutation == which;
}
/// Whether any rule is changed.
[[nodiscard]] inline bool isAnyMutated()
{
    return g_mutation != Mutation::None;
}
#else
[[nodiscard]] constexpr bool mutated(Mutation)
{
    return false;
}
[[nodiscard]] constexpr bool isAnyMutated()
{
    return false;
}
#endif

} // namespace clustd::election
