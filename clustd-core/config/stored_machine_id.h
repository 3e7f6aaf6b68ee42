#pragma once

#include "config/config.h"

/// A machine whose id nobody has written down is called as its host. Where that gets another name,
/// the machine stays who it was: its vote and its maintenance are those of the former name, and the
/// other machines count on that one. Thread: any; reads the state folder.
namespace clustd::config {

inline constexpr auto kKeptName = "machine"; ///< In the state folder: its id and its address

/// What that file says of the machine of @p config.
[[nodiscard]] QByteArray keptNameText(const Config &config);

/// The id under which the machine of @p config, by its address, has run here before. Empty: none,
/// or its present one.
[[nodiscard]] QString keptName(const Config &config);

/// The state folder of this machine, by its address, from when it had another id; empty: it has one
/// under its present id, or the file names one for all ids.
[[nodiscard]] QString formerStateFolder(const Config &config);

} // namespace clustd::config
