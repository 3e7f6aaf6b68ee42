#include "storage/stored_state.h"

namespace clustd::storage {

Result<election::DurableState> restoreState(
    const StateFiles &files, const StateOwner &owner, const MachineNames &names)
{
    const StateOwner writer = ownerOf(files.vote).value_or(owner);
    Result<election::DurableState> state = parseState(writer, files.vote);
    if (!state)
        return state;
    state->commitment = parseCommitment(files.commitment);
    if (auto renamed = underPresentNames(*state, writer.machine, parseNames(files.names), names))
        return std::move(*renamed);
    // For another machine's vote, parseState() returns the error that names that machine.
    return writer == owner ? state : parseState(owner, files.vote);
}

std::optional<election::Commitment> commitmentAfterForeignVote(
    const StateFiles &files, const StateOwner &owner)
{
    const std::optional<StateOwner> writer = ownerOf(files.vote);
    if (!writer)
        return std::nullopt;
    const election::DurableState state = *parseState(*writer, files.vote);
    const election::Commitment former = parseCommitment(files.commitment);
    election::Commitment commitment;
    commitment.hasLeft = writer->cluster == owner.cluster && state.set->contains(owner.machine);
    if (!commitment.hasLeft && former.elector.empty())
        return std::nullopt;
    commitment.isLearner = true; // J3: this commitment says nothing about the machine's data.
    commitment.elector = former.elector;
    commitment.endpoints = former.endpoints;
    commitment.formerTerm = state.term;
    return commitment;
}

} // namespace clustd::storage
