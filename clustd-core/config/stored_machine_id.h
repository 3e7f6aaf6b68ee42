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

/// The folders `state-<id>` beside the file, of whichever machines.
[[nodiscard]] QStringList usualStateFolders(const Config &config);

/// Whether the machine of @p config, by its address, has kept its state in @p folder.
[[nodiscard]] bool isStateFolderOf(const Config &config, const QString &folder);

} // namespace clustd::config
