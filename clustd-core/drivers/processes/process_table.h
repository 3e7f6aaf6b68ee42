#pragma once

#include "util/process_stat.h"

#include <QByteArray>
#include <QHash>
#include <QList>
#include <QSet>

#include <functional>

#include <sys/types.h>

/// What /proc says of processes (proc(5)). Thread: any.
namespace clustd::drivers {

using Processes = QHash<pid_t, Process>;

[[nodiscard]] Processes readAllProcesses();

struct ProcessTrees
{
    Processes all;
    /// False if the kernel has no lists of children, or if new orphans kept arriving.
    bool isComplete = false;
};

/// Limits the cost of readProcessTrees().
struct TreeSelection
{
    std::function<bool(pid_t)> skipsChild = {}; ///< Omits a child of this process with its tree.
    QList<pid_t> roots = {}; ///< These trees are read in any case, even if they are elsewhere.
    QSet<pid_t> omitted = {}; ///< Only the descendants of these processes are read.
};

/// Reads this process and its descendants from the kernel's lists of children, and inspects no
/// other process of the host.
[[nodiscard]] ProcessTrees readProcessTrees(const TreeSelection &selection);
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
