#pragma once

#include "drivers/processes/account.h"

#include <QStringList>

namespace clustd::drivers {

/// Returns the local directories that pgBackRest or WAL-G write to when PostgreSQL archives WAL.
/// The directories are read from the options in @p archiveCommand and from the tool's configuration
/// files.
/// Thread: any. Errors: unreadable files are ignored.
/// @param user the database's user; std::nullopt means this process's
/// @param root a prefix for the paths of configuration files, for tests
[[nodiscard]] QStringList walArchiveDirectories(
    const QString &archiveCommand, const std::optional<Account> &user, const QString &root = {});

} // namespace clustd::drivers
