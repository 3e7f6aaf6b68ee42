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
    const QByteArray &vote, const StateOwner &owner)
{
    const std::optional<StateOwner> writer = ownerOf(vote);
    if (!writer || writer->cluster != owner.cluster
        || !parseState(*writer, vote)->set->contains(owner.machine))
        return std::nullopt;
    election::Commitment commitment;
    commitment.hasLeft = true;
    return commitment;
}

} // namespace clustd::storage
