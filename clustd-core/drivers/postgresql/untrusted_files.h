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

/// Returns the user who controls which file @p path resolves to. If the path passes through
/// symbolic links that root does not own, this is the owner of the first such link. Otherwise it is
/// the owner of the file, or of its nearest existing parent directory.
[[nodiscard]] uid_t untrustedLinkOrFileOwner(const QString &path);

} // namespace clustd::drivers
