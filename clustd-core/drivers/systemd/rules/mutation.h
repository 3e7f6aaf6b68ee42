#pragma once

namespace clustd::drivers::unit_rules {

/// Deliberate faults, each of which the model test must detect. The product cannot enable them.
enum class Mutation {
    None,
    OutdatedReplyCounts,
    SnapshotOutlivesCommand,
    LostRequestAwaited,
    NoPolling,
    StartsBeforePlan,
    SkippedStartCounts,
    CheckIgnored,
    LateStartContinues,
    EndUnnoticed,
    LeftoversIgnored,
    QueuedJobIgnored,
    TriggeredUnitIgnored,
    FailedExecStopIgnored,
    StopNotRepeated,
    CleanUpNotAwaited,
    SurvivorDismissed,
    NeverKills,
    KillsExecStop,
    NoStopWithoutBus,
    WrongStartIgnored,
    WrongStartGetsTime,
    ConditionIsWrongStart,
    PauseIgnored,
    kCount
};

#ifdef CLUSTD_MUTATIONS
inline Mutation g_mutation = Mutation::None;
[[nodiscard]] inline bool mutated(Mutation which)
{
    return g_mutation == which;
}
#else
[[nodiscard]] constexpr bool mutated(Mutation)
{
    return false;
}
#endif

} // namespace clustd::drivers::unit_rules
