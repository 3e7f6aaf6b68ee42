#pragma once

#include "util/result.h"
#include "util/trusted_path.h"

#include <QByteArray>

namespace clustd {

/// The fault in words: where is @p asked, and what names the path that is wrong if that is another.
[[nodiscard]] Error toError(const PathFault &fault, const QString &asked, ErrorCode code);

/// Whole contents of a file that passes the gate (util/trusted_path.h), at most @p bytesMax bytes
/// of it. Thread: any; waits for the disk.
[[nodiscard]] std::expected<QByteArray, PathFault> readTrustedFile(
    const QString &path, qsizetype bytesMax);

/// Puts a file with @p bytes in the place of the one that @p path leads to, with its owner and
/// mode; a new one is for its owner alone. All of it or nothing, and on disk. Errors: System.
[[nodiscard]] Result<void> replaceTrustedFile(const QString &path, const QByteArray &bytes);

/// All bytes from an open file.
[[nodiscard]] std::expected<QByteArray, PathFault> readAll(
    const Descriptor &file, const QString &path, qsizetype bytesMax);

} // namespace clustd
