#pragma once

#include <QByteArray>
#include <QString>

#include <optional>

#include <sys/types.h>

/// Root's access to files and paths that the database's user controls. Thread: any.
namespace clustd::drivers {

inline constexpr qsizetype kOwnerFileBytesMax = qsizetype{1024} * 1024;

/// Never blocks on a pipe or a device. Returns an empty array if the file cannot be opened, and
/// nothing if it is not a regular file of at most kOwnerFileBytesMax.
[[nodiscard]] std::optional<QByteArray> readOwnerFile(const QString &path);

/// The user who decides what @p path leads to: the owner of the first symbolic link on the way that
/// is not root's, or else the owner of the file or of its nearest existing directory.
[[nodiscard]] uid_t controllerOf(const QString &path);

} // namespace clustd::drivers
