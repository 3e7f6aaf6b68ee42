#pragma once

#include "config/config.h"

/// A machine without a configured id uses its host name. If the host is renamed, the machine keeps
/// its previous id, because its vote and maintenance state are stored under that id and the other
/// machines know it by that id. Thread: any; reads the state directory.
namespace clustd::config {

/// The file in the state directory that stores the machine's id and address.
inline constexpr auto kKeptName = "machine";

/// The contents of the file kKeptName for the machine of @p config.
[[nodiscard]] QByteArray keptNameText(const Config &config);

/// The id under which a machine with the address in @p config previously ran on this host. Empty if
/// there is none, or if it is the current id.
[[nodiscard]] QString keptName(const Config &config);

/// All directories `state-<id>` next to the configuration file, for any id.
[[nodiscard]] QStringList usualStateFolders(const Config &config);

/// Whether @p folder holds the state of a machine with the address in @p config.
[[nodiscard]] bool isStateFolderOf(const Config &config, const QString &folder);

} // namespace clustd::config
