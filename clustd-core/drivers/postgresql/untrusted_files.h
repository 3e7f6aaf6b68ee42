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

/// Returns the user who controls @p path. The first case that applies decides:
/// 1. The path contains symbolic links that root does not own: the owner of the first such link.
/// 2. The file exists: its owner.
/// 3. The file is missing: the owner of its nearest existing parent directory.
[[nodiscard]] uid_t findUserControllingPath(const QString &path);

} // namespace clustd::drivers
