#pragma once

#include "drivers/processes/account.h"
#include "util/result.h"

#include <QByteArray>
#include <QString>

#include <optional>

#include <sys/types.h>

/// Functions with which root safely inspects files and paths that the database's user controls.
/// Thread: any.
namespace clustd::drivers {

inline constexpr qsizetype kUntrustedFileBytesMax = qsizetype{1024} * 1024;

/// Reads a file with the privileges of @p user, so that this user's symbolic links lead nowhere
/// else than they would for the user. It never blocks on a pipe or a device. A missing file reads
/// as empty.
/// Errors: Malformed if it is not a regular file or exceeds @p bytesMax; System if it is
/// unreadable.
[[nodiscard]] Result<QByteArray> readUntrustedFile(const QString &path,
    const std::optional<Account> &user, qsizetype bytesMax = kUntrustedFileBytesMax);

enum class FileEnd { Head, Tail };

/// Like readUntrustedFile(), but returns up to @p bytes from one end of a file of any size.
[[nodiscard]] Result<QByteArray> readUntrustedFileEnd(
    const QString &path, const std::optional<Account> &user, FileEnd end, qsizetype bytes);

/// Returns the content of a file that only root can write, and otherwise an empty array.
[[nodiscard]] QByteArray readFileIfOnlyRootWrites(const QString &path);

/// Returns the user who controls @p path. The first case that applies decides:
/// 1. The path contains symbolic links that root does not own: the owner of the first such link.
/// 2. The file exists: its owner.
/// 3. The file is missing: the owner of its nearest existing parent directory.
[[nodiscard]] uid_t findUserControllingPath(const QString &path);

} // namespace clustd::drivers
