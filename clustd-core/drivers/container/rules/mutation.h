#pragma once

namespace clustd::drivers::container_rules {

/// Deliberate faults, each of which the model test must detect. The product cannot enable them.
enum class Mutation {
    None,
    ListOutlivesCommand,
    NoPolling,
    StartsBeforePlan,
    AdoptionRunsJobs,
    MissingIgnored,
    NeverStartedIgnored,
    CrashLoopIgnored,
    DependenciesIgnored,
    ProgressIgnored,
    EndlessUpdate,
    NewContainerOnlyKilled,
    UnlistedIgnored,
    NeverKills,
    StraysStoppedGracefully,
    StraysAwaitList,
    SuspensionIgnoresStrays,
    DeclaredPolicyIgnored,
    DeclaredJobIgnored,
    FinishIsRevoked,
    OneOffHealthCounts,
    HealingIsUpdate,
    HealingIgnored,
    UpdateIsHealing,
    RestartsCountedPerProject,
    FailedStartIgnored,
    kCount
};

#ifdef CLUSTD_MUTATIONS
inline Mutation g_mutation = Mutation::None;
#else
inline constexpr Mutation g_mutation = Mutation::None;
#endif

[[nodiscard]] inline bool mutated(Mutation which)
{
    return g_mutation == which;
}

} // namespace clustd::drivers::container_rules
