#pragma once

#include <QByteArray>
#include <QHash>
#include <QString>

#include <optional>

#include <sys/types.h>

/// What /proc says of processes (proc(5)). Thread: any.
namespace clustd::drivers {

struct Process
{
    pid_t pid = 0;
    pid_t parent = 0;
    pid_t group = 0;
    pid_t session = 0;
    char state = 0; ///< Of the main thread
    int threads = 0;
    quint64 startTicks = 0; ///< In clock ticks since boot; with pid it names one process for ever
    QString name;

    /// A process whose main thread has ended alone (pthread_exit) shows 'Z' and goes on.
    [[nodiscard]] bool isDead() const { return (state == 'Z' || state == 'X') && threads <= 1; }
};
using Processes = QHash<pid_t, Process>;

/// Nothing when the process is gone.
[[nodiscard]] std::optional<Process> readProcess(pid_t pid);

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
