#pragma once

#include "election/voter_set.h"

#include <QByteArray>

#include <optional>
#include <string>
#include <vector>

/// Keeps the stored vote valid when operators rename machines (T5). The vote refers to machines by
/// id. Their addresses map the old ids to the new ones, so the vote is kept and terms keep rising.
namespace clustd::storage {

/// The file in the state directory that stores the MachineNames.
inline constexpr auto kNamesName = "machines";

struct MachineName
{
    NodeId id;
    std::string address; ///< The address as written in the configuration. It contains no spaces.

    friend bool operator==(const MachineName &, const MachineName &) = default;
};
/// This machine first, then the machines that have an id in its configuration, then machines that
/// were known earlier.
using MachineNames = std::vector<MachineName>;

/// The file format has one line per machine. parseNames() skips malformed lines.
[[nodiscard]] QByteArray formatNames(const MachineNames &names);
[[nodiscard]] MachineNames parseNames(const QByteArray &text);

/// Returns @p present, followed by the entries of @p before whose ids are not in @p present.
[[nodiscard]] MachineNames withEarlier(MachineNames present, const MachineNames &before);

/// Translates the machine ids in @p state from those in @p before to those in @p present. Returns
/// nothing if the state does not belong to this machine: its own address has changed, or the
/// configuration does not list a majority of the stored voters.
[[nodiscard]] std::optional<election::DurableState> underPresentNames(
    election::DurableState state, const MachineNames &before, const MachineNames &present);

} // namespace clustd::storage
