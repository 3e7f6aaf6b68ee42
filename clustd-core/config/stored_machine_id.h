#pragma once

#include "config/config.h"

/// A machine without a configured id uses its host name. If the host is renamed, the machine keeps
/// its previous id, because its vote and maintenance state are stored under that id and the other
/// machines know it by that id. Thread: any; reads the state directory.
namespace clustd::config {

/// The file in the state directory that stores the machine's id and address.
inline constexpr auto kKeptName = "machine";

/// Returns the text to write to the file that stores this machine's id and address (kKeptName).
[[nodiscard]] QByteArray keptNameText(const Config &config);

/// Returns the id that this machine had when it last ran, as stored in a state directory on this
/// host. The stored address must match the configured address. The result is empty if no such id is
/// stored, or if the id has not changed.
[[nodiscard]] QString keptName(const Config &config);

/// All directories `state-<id>` next to the configuration file, for any id.
[[nodiscard]] QStringList defaultStateDirectories(const Config &config);

/// Whether the state directory @p folder belongs to this machine. It does if the address stored in
/// it matches the configured address.
[[nodiscard]] bool isStateFolderOf(const Config &config, const QString &folder);

} // namespace clustd::config
