#pragma once

#include <QByteArray>
#include <QString>

#include <optional>

#include <sys/types.h>

/// Functions with which root safely inspects files and paths that the database's user controls.
/// Thread: any.
namespace clustd::drivers {

inline constexpr qsizetype kUntrustedFileBytesMax = qsizetype{1024} * 1024;

/// Reads a file that the database's user controls, without blocking on a pipe or a device. Returns
/// an empty array if the file cannot be opened. Returns std::nullopt if it is not a regular file,
/// or is larger than kUntrustedFileBytesMax.
[[nodiscard]] std::optional<QByteArray> readUntrustedFile(const QString &path);

/// Returns the owner of the first symbolic link in @p path that does not belong to root. That user
/// can redirect the path. If there is no such link, returns the owner of the file. For a missing
/// file, the owner of its nearest existing parent directory is used.
[[nodiscard]] uid_t findUserControllingPath(const QString &path);

} // namespace clustd::drivers
