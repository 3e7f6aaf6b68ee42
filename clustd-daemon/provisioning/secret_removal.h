#pragma once

#include <QStringList>

/// Removes the cluster's secrets from the files that `clustd leave` keeps. Thread: main; blocks.
namespace clustd::provisioning {

/// Replaces the secret and the previous secrets in clustd's copies of the configuration @p file,
/// such as FILE.left, and deletes the temporary files of interrupted writes. A copy that cannot be
/// rewritten is deleted. It is safe to repeat after an interruption.
///
/// Returns a warning for each file that still has a secret, because it is the user's or read-only.
/// It looks at `secret_file`, at the targets of symbolic links, and at the files beside @p file and
/// in @p stateDir.
[[nodiscard]] QStringList removeKeptSecrets(const QString &file, const QString &stateDir);

} // namespace clustd::provisioning
