#pragma once

#include "storage/machine_names.h"
#include "storage/state_file.h"

namespace clustd::storage {

/// The contents of the files that hold the election's state. A missing file is empty.
struct StateFiles
{
    QByteArray vote;
    QByteArray commitment;
    QByteArray names;
};

/// Decodes @p files, and applies the renames that the configuration has made since (T5). Nothing
/// else may differ from what was stored (T6). The daemon and the simulator both start through this
/// function.
/// @param names the ids and addresses in the current configuration
/// Errors: Storage, if the vote is damaged or belongs to another machine.
[[nodiscard]] Result<election::DurableState> restoreState(
    const StateFiles &files, const StateOwner &owner, const MachineNames &names);

/// Returns the commitment with which @p owner starts after setting another machine's vote aside.
/// If the vote shows that @p owner is the name of a voter in the same cluster, that cluster may
/// still be running. The commitment then forbids a first start (T5). It also keeps the
/// previous elector and term, because a renamed cluster may still have a master there (E11).
[[nodiscard]] std::optional<election::Commitment> commitmentAfterForeignVote(
    const StateFiles &files, const StateOwner &owner);

} // namespace clustd::storage
