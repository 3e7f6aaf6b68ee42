#pragma once

#include <QByteArray>
#include <QString>

#include <optional>
#include <vector>

#include <sys/types.h>

namespace clustd {

/// The fields of /proc/PID/stat that clustd uses (proc(5)).
struct Process
{
    pid_t pid = 0;
    pid_t parent = 0;
    pid_t group = 0;
    pid_t session = 0;
    char state = 0; ///< The state of the main thread
    bool isExiting = false;
    quint64 cpuTicks = 0; ///< User and system time, in clock ticks
    int threads = 0;
    quint64 startTicks = 0; ///< Clock ticks since boot. With the PID, it identifies the process.
    QString name;

    /// A process whose main thread has called pthread_exit() shows 'Z', but keeps running.
    [[nodiscard]] bool isDead() const { return (state == 'Z' || state == 'X') && threads <= 1; }
};

[[nodiscard]] std::optional<Process> parseProcessStat(pid_t pid, const QByteArray &text);
/// Returns std::nullopt if the process is gone.
[[nodiscard]] std::optional<Process> readProcess(pid_t pid);

[[nodiscard]] std::vector<pid_t> allProcessIds();
/// Returns the children of all threads, including zombies. It may miss one while a sibling exits.
[[nodiscard]] std::vector<pid_t> childrenOf(pid_t pid);

} // namespace clustd
