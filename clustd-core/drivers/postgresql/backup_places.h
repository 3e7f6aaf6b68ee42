#pragma once

#include <QStringList>

namespace clustd::drivers {

/// The local directories that pgBackRest or WAL-G write to when @p archiveCommand runs them,
/// according to their options and configuration files. Thread: any. Errors: unreadable files are
/// ignored.
/// @param home the home directory of the database's user
/// @param root a prefix for the paths of configuration files, for tests
[[nodiscard]] QStringList backupDirectories(
    const QString &archiveCommand, const QString &home, const QString &root = {});

} // namespace clustd::drivers
