#pragma once

#include "guard/check_tag.h"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include <sys/types.h>

/// Finding and killing processes by way of /proc, without allocation. Linux.
namespace clustd::guard {

/// What /proc/<pid>/stat says.
struct ProcessStat
{
    pid_t pid = 0;
    pid_t parent = 0;
    pid_t group = 0;
    pid_t session = 0;
    char state = '?'; ///< Of the main thread
    int threads = 0; ///< Not yet ended; 0 or 1 of a dead process that waits to be reaped
    std::uint64_t start
        = 0; ///< Clock ticks after the boot; with the pid it names one process for ever
    CheckTag checkTag = 0; ///< 0 unless the process belongs to a health check.
    unsigned long long rssLimit = 0; ///< The soft limit, which may be a mark (limit_mark.h).
    bool isKilled = false; ///< The process has received a fatal signal.
    bool isEnding = false; ///< The process was killed or is exiting, and runs no more of its code.
    bool isExiting = false; ///< This thread has begun to exit. Others may go on.
    bool hasMemory = true; ///< An exiting thread detaches its address space before it frees it.

    /// A process whose main thread has ended alone (pthread_exit) shows 'Z' and goes on.
    [[nodiscard]] bool isDead() const { return (state == 'Z' || state == 'X') && threads <= 1; }
    /// The process runs, or would if a processor were free.
    [[nodiscard]] bool isRunnable() const { return state == 'R'; }
    /// The process waits in the kernel, usually for a page from disk or swap.
    [[nodiscard]] bool isWaitingForDisk() const { return state == 'D'; }
    /// G15: this thread has ended, or needs only CPU time to end.
    [[nodiscard]] bool isThreadFinished() const
    {
        return isExiting && !hasMemory && (isRunnable() || state == 'Z' || state == 'X');
    }
    /// G11: the process belongs to a killed check, and only the kernel keeps it from ending.
    [[nodiscard]] bool isHungCheck() const
    {
        return checkTag != 0 && isEnding && !isRunnable() && !isDead();
    }
};

/// Nothing if there is no such process (errno is ENOENT or ESRCH), or if it cannot be looked at
/// (any other errno).
[[nodiscard]] std::optional<ProcessStat> readProcessStat(pid_t pid);
/// Like readProcessStat(), with the ID, state and flags of one thread.
[[nodiscard]] std::optional<ProcessStat> readThreadStat(pid_t pid, pid_t thread);

/// The present time in the unit of ProcessStat::start.
[[nodiscard]] std::uint64_t clockTicksNow();

/// Reads as much of a file as fits. @return bytes read, -1 with errno if it cannot be read
ssize_t readWhole(const char *path, std::span<char> buffer);

/// Unlike the other functions here, it allocates memory.
[[nodiscard]] std::string readToEnd(int file);

/// Returns the rest of the line after @p key, or an empty text.
[[nodiscard]] std::string_view valueAfter(std::string_view text, std::string_view key);

// What cannot be looked at, as where a process has too many open files, is unknown and not gone: to
// the functions below it counts as alive. A hung check counts as gone.

/// With EndOfWork, a process that only returns its memory is treated like a hung check (G15).
enum class Awaited { Exit, EndOfWork };

/// The process groups of the fence's own commands, which are left alone and count as gone.
using SparedGroups = std::span<const pid_t>;

/// One pass that sends SIGKILL to every living descendant of a process. Those below a
/// process that is dying are found by a later pass, when they have come up to @p root (which must
/// be their subreaper).
/// @param root 0: this process
/// @return how many were signalled; none left of this process is known only from waitpid() saying
/// ECHILD
std::size_t killDescendantsOnce(
    pid_t root = 0, SparedGroups spared = {}, Awaited awaited = Awaited::Exit);

/// Returns true if every child of this process is a hung check or spared. A child that is not
/// reaped yet counts as another child, so that a process cannot escape the scan by forking.
[[nodiscard]] bool areAllChildrenHungChecks(
    SparedGroups spared = {}, Awaited awaited = Awaited::Exit);

/// Moves hung checks out of this process's systemd service, if permitted. systemd would otherwise
/// report them as left over, or wait for them if the unit lacks KillMode=process. A move takes
/// milliseconds.
void moveHungChecksOutOfUnit();

/// SIGKILL to the group of @p leader, if the leader is still the process that started at @p start.
/// @return true when that process is gone or dead
bool killGroupOnce(pid_t leader, std::uint64_t start, Awaited awaited = Awaited::Exit);

/// Whether @p process is @p ancestor, or descends from it or from a member of its session. The
/// session identifies the descendants of a command that were orphaned.
[[nodiscard]] bool isDescendant(const ProcessStat &process, pid_t ancestor);

/// Lets the calling thread of root access files as the owner of a process.
class ScopedProcessOwner
{
public:
    explicit ScopedProcessOwner(pid_t pid);
    ~ScopedProcessOwner();
    ScopedProcessOwner(const ScopedProcessOwner &) = delete;
    ScopedProcessOwner &operator=(const ScopedProcessOwner &) = delete;

private:
    int m_wasDumpable = -1; ///< Negative if the user was not changed.
};

/// Opens a file of a process that is for its user alone (proc(5)): "environ", or "root/var/lib", a
/// path as the process sees it. clustd's unit does not let root override file permissions, so
/// root opens it as that user.
/// @return -1 with errno. EACCES: it has changed its user without a new exec, or is not ours to see
[[nodiscard]] int openOfProcess(pid_t pid, const char *name, int flags);

/// SIGKILL to @p pid if it is still the process that started at @p start. @return true when it is
/// gone or dead
bool killProcessOnce(pid_t pid, std::uint64_t start, Awaited awaited = Awaited::Exit);

} // namespace clustd::guard
