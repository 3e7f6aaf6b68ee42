#pragma once

#include "util/result.h"

#include <QByteArray>
#include <QString>

#include <sys/types.h>

namespace clustd {

/// What a new file inherits from the regular file that it replaces.
enum class Inherit {
    Nothing,
    Mode,
    ModeAndOwnerIfPermitted, ///< The mode is inherited even if the owner cannot be.
    ModeAndOwnerOrNothing, ///< If the owner cannot be inherited, the mode is 0600.
    ModeAndOwnerOrFail
};

enum class IfFileExists { Replace, KeepWithSuffixOld, Fail };

struct ReplaceOptions
{
    mode_t mode = 0600; ///< Applies, less the umask, unless the mode is inherited.
    Inherit inherit = Inherit::Nothing;
    IfFileExists ifExists = IfFileExists::Replace;
};

/// Creates or replaces a file atomically, and syncs it and its directory. If @p path is a symbolic
/// link, the link itself is replaced. Links to directories are followed, so root must switch to the
/// user who controls the path first. Thread: any; waits for the disk. Errors: System.
[[nodiscard]] Result<void> replaceFile(
    const QString &path, const QByteArray &bytes, const ReplaceOptions &options = {});

/// Does the same in an open directory. Returns 0 or an errno value.
[[nodiscard]] int replaceFileAt(
    int directory, const QString &fileName, const QByteArray &bytes, const ReplaceOptions &options);

/// Returns the target of @p path if it is a symbolic link, even a dangling one; otherwise @p path.
[[nodiscard]] QString followSymlink(const QString &path);

} // namespace clustd
