#pragma once

#include <QStringList>

namespace clustd::drivers {

/// Returns the local directories that pgBackRest or WAL-G write to when PostgreSQL archives WAL.
/// The directories are read from the options in @p archiveCommand and from the tool's configuration
/// files.
/// Thread: any. Errors: unreadable files are ignored.
/// @param home the home directory of the database's user
/// @param root a prefix for the paths of configuration files, for tests
[[nodiscard]] QStringList walArchiveDirectories(
    const QString &archiveCommand, const QString &home, const QString &root = {});

} // namespace clustd::drivers
