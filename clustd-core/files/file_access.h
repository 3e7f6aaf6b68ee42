#pragma once

#include "util/descriptor.h"
#include "util/result.h"

#include <QByteArray>

#include <functional>

namespace clustd::files {

/// An entry of an open directory. No later change of a link can redirect what is done through it.
struct Location
{
    Descriptor directory; ///< Closed if the directory does not exist.
    QByteArray name;
    QByteArray resolvedPath = {};
};

/// Opens the directory that contains @p path, which is the listed path @p root or lies below it.
/// Above @p root, it follows the links that no other user could have placed. Below, it follows
/// none. Thread: any; blocks. Errors: Refused, System.
[[nodiscard]] Result<Location> locate(const QByteArray &root, const QByteArray &path);

/// Makes a system call that reads the open file or directory @p subject. If access is denied, it
/// repeats the call as the owner, because root lacks CAP_DAC_OVERRIDE in clustd's unit.
[[nodiscard]] int readAsPermitted(int subject, const std::function<int()> &call);
/// Opens an entry in that way, and never through a link.
[[nodiscard]] Descriptor openEntry(int directory, const QByteArray &name, int flags);
/// Returns a link's target, or an empty array.
[[nodiscard]] QByteArray linkTarget(int directory, const QByteArray &name);

/// Reads @p file to its end, and also writes it to @p copy unless that is -1. Returns its SHA-256
/// in hexadecimal, or an empty array with errno set.
[[nodiscard]] QByteArray hashAndCopy(int file, int copy = -1);

/// Describes errno. @p what is, for example, "cannot be read".
[[nodiscard]] std::unexpected<Error> fileFailure(const QByteArray &path, const char *what);

} // namespace clustd::files
