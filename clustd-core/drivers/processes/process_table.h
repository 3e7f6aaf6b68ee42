#pragma once

#include "util/process_stat.h"

#include <QByteArray>
#include <QHash>

#include <sys/types.h>

/// What /proc says of processes (proc(5)). Thread: any.
namespace clustd::drivers {

using Processes = QHash<pid_t, Process>;

[[nodiscard]] Processes readAllProcesses();

/// This process and its descendants, from the kernel's lists of children: far cheaper on a busy
/// host. May miss one while its sibling ends (proc(5)), so "none" must be confirmed.
[[nodiscard]] Processes readDescendants();

/// Whether SIGKILL is pending for the process: it may still wait in the kernel, but never runs an
/// instruction of its own again.
[[nodiscard]] bool isKilled(pid_t pid);

/// Whether its environment has an entry that begins with @p mark.
[[nodiscard]] bool hasMark(pid_t pid, const QByteArray &mark);

/// Whether @p folder, an absolute path, leads that process to another one than this process: it is
/// in a container or a mount namespace that has its own. False where that cannot be told.
[[nodiscard]] bool seesOtherFolder(pid_t pid, const QByteArray &folder);

/// Where it is in the tree of control groups (version 2): "/system.slice/clustd.service".
[[nodiscard]] QByteArray controlGroupOf(pid_t pid);

/// Now, as Process::startTicks counts.
[[nodiscard]] quint64 ticksNow();

} // namespace clustd::drivers
