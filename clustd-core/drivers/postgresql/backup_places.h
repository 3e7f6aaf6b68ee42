#pragma once

#include <QStringList>

namespace clustd::drivers {

/// The folders of this machine into which pgBackRest or WAL-G write when @p archiveCommand runs
/// them, by its options and their own files. Thread: any. Errors: a file that cannot be read names
/// none.
/// @param home of the database's user; @param root that of the file system; tests have their own
[[nodiscard]] QStringList backupDirectories(
    const QString &archiveCommand, const QString &home, const QString &root = {});

} // namespace clustd::drivers
