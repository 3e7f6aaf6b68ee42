#pragma once

#include <QByteArray>
#include <QString>

#include <sys/types.h>

namespace clustd {

/// Returns the content of a file, or an empty array if it cannot be read. It also works for the
/// kernel's files, which report no size. It checks neither owner nor type: see readTrustedFile().
[[nodiscard]] QByteArray readFileOrEmpty(const QString &path);

/// Returns the content of /proc/PID/NAME, or an empty array if the process is gone or hidden.
[[nodiscard]] QByteArray readProcFile(pid_t pid, const QByteArray &name);

} // namespace clustd
