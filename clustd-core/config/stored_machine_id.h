#pragma once

#include "config/config.h"

/// Keeps a machine's id stable when its host is renamed. The id defaults to the host name, but must
/// not change with it. The vote and the maintenance state are stored under the old id, and the
/// other machines know only that id. Thread: any; reads the state directory.
namespace clustd::config {

/// The name of the file in the state directory that stores this machine's id and address.
inline constexpr auto kKeptName = "machine";

/// Returns the content to write to the machine id file: "<id> <address>".
[[nodiscard]] QByteArray keptNameText(const Config &config);

/// Returns the id that this machine had before its host was renamed. The id is read from the state
/// directory whose stored address matches the configured address.
/// @return an empty string if any of these holds:
/// - The id does not come from the host name.
/// - No state directory matches.
/// - The host was not renamed.
[[nodiscard]] QString keptName(const Config &config);

/// All directories `state-<id>` next to the configuration file, for any id.
[[nodiscard]] QStringList defaultStateDirectories(const Config &config);

/// The state directories that this machine may have used under another id.
[[nodiscard]] QStringList possibleStateDirectories(const Config &config);

/// Whether the state directory @p directory belongs to this machine. It does if the address stored
/// in it matches the configured address.
[[nodiscard]] bool isThisMachinesStateDirectory(const Config &config, const QString &directory);

} // namespace clustd::config
