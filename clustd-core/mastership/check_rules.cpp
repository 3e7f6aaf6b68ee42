#include "mastership/check_rules.h"

#include "election/mutation.h"
#include "mastership/service_watch.h"

#include <algorithm>

namespace clustd::mastership {

using drivers::CheckState;
using election::mutated;
using election::Mutation;

namespace {

CheckState stateOfCheck(const MachineChecks &machine, const std::string &name)
{
    const auto found = std::ranges::find(machine.checks, name, &CheckReport::name);
    return found == machine.checks.end() ? CheckState() : found->state;
}

/// A fault that all machines share reaches their checks at different times, and so does its end.
/// Neither the last machine to fail nor the first to recover is a better master.
bool keepsPassing(const CheckState &other, const CheckState &own, Instant now)
{
    const bool needsNewPass = own.hasFailed() && !mutated(Mutation::OldPassMovesRole);
    return other.hasPassedSince(needsNewPass ? own.since : Instant::min())
        && (now - other.since >= kProvenAfter || mutated(Mutation::BriefPassMovesRole));
}

} // namespace

ChecksJudged judgeChecks(
    const MachineChecks &own, std::span<const MachineChecks> machines, Instant now)
{
    ChecksJudged judged;
    std::vector<CheckReport> deciding = own.checks;
    std::erase_if(deciding, [](const CheckReport &check) { return !check.decidesMaster; });
    judged.arePassing = std::ranges::all_of(deciding, &CheckState::isPassing, &CheckReport::state);
    judged.hasFailed = std::ranges::any_of(deciding, &CheckState::hasFailed, &CheckReport::state);
    for (const MachineChecks &machine : machines) {
        const auto passesThere = [&](const CheckReport &check) {
            return keepsPassing(stateOfCheck(machine, check.name), check.state, now);
        };
        if (judged.hasFailed && std::ranges::all_of(deciding, passesThere))
            judged.betterMachines.push_back(machine.id);
        if (std::ranges::any_of(deciding, [&machine](const CheckReport &check) {
                return stateOfCheck(machine, check.name).hasFailed();
            }))
            judged.failedMachines.push_back(machine.id);
    }
    return judged;
}

std::optional<RedundancyGap> RedundancyWatch::update(
    std::span<const CheckReport> expected, std::span<const MachineChecks> machines, Instant now)
{
    using Kind = RedundancyGap::Kind;
    std::optional<RedundancyGap> gap;
    for (const CheckReport &check : expected) {
        for (const MachineChecks &machine : machines) {
            if (!check.isRedundancy || (machine.isWitness && !check.runsOnWitness))
                continue;
            const CheckState state = stateOfCheck(machine, check.name);
            if (m_isConfirmed || mutated(Mutation::OldPassIsRedundant)
                    ? state.isPassing()
                    : state.hasPassedSince(m_allPassingSince))
                continue;
            const Kind kind = state.hasFailed() ? Kind::Failed
                : state.isPassing()             ? Kind::Outdated
                                                : Kind::Missing;
            if (!gap || kind < gap->kind)
                gap = RedundancyGap{kind, check.name, machine.id};
        }
    }
    m_isConfirmed = !gap;
    m_allPassingSince
        = gap && gap->kind == Kind::Outdated ? std::min(m_allPassingSince, now) : kNever;
    return gap;
}

} // namespace clustd::mastership
