#pragma once

#include <QByteArray>
#include <QList>

#include <chrono>

#include <sys/types.h>

/// G15: lets the runner's fence end while killed processes still return their memory. Thread: any.
namespace clustd::drivers {

/// Most processes are gone this long after SIGKILL, so a fence first waits for that.
inline constexpr std::chrono::milliseconds kDismissalDelay{20};

/// With more processes in a cgroup, a fence has no time to read the state of each repeatedly.
inline constexpr qsizetype kCrowdMin = 100;

/// Records that @p members were frozen, and thus in no system call, when they were killed just now.
/// For a crowd, that replaces a sample: some of them always sleep on each other's locks as they
/// exit.
void recordKilledWhileFrozen(const QList<pid_t> &members);
/// Whether that still holds for all of @p members, of which there is at least one.
[[nodiscard]] bool areKilledWhileFrozen(const QList<pid_t> &members);

/// Returns true if a fence need not wait for @p processes and the members of @p cgroups, and then
/// remembers them for isDismissedProcessLeft().
[[nodiscard]] bool dismissIfOnlyReleasingMemory(
    QList<pid_t> processes, const QList<QByteArray> &cgroups);

/// Whether a dismissed process may still hold ports and locks that a start needs. A process is
/// forgotten after a minute, so that the start can report what blocks it.
[[nodiscard]] bool isDismissedProcessLeft();

} // namespace clustd::drivers
