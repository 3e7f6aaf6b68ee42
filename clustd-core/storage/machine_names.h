#pragma once

#include "election/voter_set.h"

#include <QByteArray>

#include <optional>
#include <string>
#include <vector>

/// Keeps the vote that is stored on disk valid when operators rename machines (T5). The stored vote
/// refers to machines by id. These functions match old ids to new ids by address, so that the vote
/// and the term survive the renaming.
namespace clustd::storage {

/// The file in the state directory that stores the MachineNames.
inline constexpr auto kNamesName = "machines";

struct MachineName
{
    NodeId id;
    std::string
        configuredAddress; ///< The address as written in the configuration. It contains no spaces.

    friend bool operator==(const MachineName &, const MachineName &) = default;
};
/// A list of machine ids with their addresses. This machine comes first, then the machines that
/// have an id in the configuration, then machines that are known only from earlier configurations.
using MachineNames = std::vector<MachineName>;

/// Formats the list for the state file, with one line per machine. parseNames() reads that format
/// and skips malformed lines.
[[nodiscard]] QByteArray formatNames(const MachineNames &names);
[[nodiscard]] MachineNames parseNames(const QByteArray &text);

/// Merges two lists of machines. Returns @p present, followed by the machines of @p before whose
/// ids are not in @p present. It leaves out a machine whose address another known machine has taken
/// over, because a later start would mistake that for a rename.
[[nodiscard]] MachineNames withEarlier(MachineNames present, const MachineNames &before);

/// Returns @p state with each old machine id replaced by that machine's current id.
/// Returns std::nullopt if @p state may belong to another machine or cluster:
/// - This machine's address has changed.
/// - Half or more of the voters in @p state are missing from @p present.
/// - Two voters would get the same id.
/// - This machine would get the id of another voter.
/// @param writer this machine's id at the time when the state was stored
/// @param before the ids and addresses at the time when the state was stored
/// @param present the ids and addresses in the current configuration
[[nodiscard]] std::optional<election::DurableState> underPresentNames(election::DurableState state,
    const NodeId &writer, const MachineNames &before, const MachineNames &present);

} // namespace clustd::storage
