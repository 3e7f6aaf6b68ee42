#include "guard/memory_release.h"

#include "guard/directory_entries.h"
#include "guard/mount_lines.h"
#include "guard/process_scan.h"
#include "util/file_system_types.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <optional>
#include <span>

#include <unistd.h>

namespace clustd::guard {
namespace {

std::array<char, 64> procPath(pid_t pid, const char *name)
{
    std::array<char, 64> path{};
    std::snprintf(path.data(), path.size(), "/proc/%d/%s", pid, name);
    return path;
}

/// The first process of a PID namespace ends its exit by sleeping until all others are reaped. It
/// has closed its files by then, and has left its mount namespace, which EINVAL shows.
bool isInitAwaitingItsContainer(const ProcessStat &thread)
{
    std::array<char, 4096> text{};
    const auto buffer = std::span(text).first(text.size() - 1);
    return (thread.state == 'S' || thread.state == 'I')
        && readWhole(procPath(thread.pid, "status").data(), buffer) > 0
        && valueAfter(text.data(), "\nNStgid:").ends_with("\t1")
        && readWhole(procPath(thread.pid, "mounts").data(), buffer) < 0 && errno == EINVAL;
}

/// An exiting process closes its files after it has returned its memory, which flushes its cached
/// writes. /proc no longer shows all of these files, so every mount that it may use counts.
bool mayWriteToSharedMount(pid_t pid)
{
    bool isFound = false;
    const auto inspect = [&isFound](const MountLine &mount) {
        isFound = isFound || (mount.isWritable && isSharedType(mount.type));
    };
    // The process's table vanishes before its last flush, and clustd's sandbox hides some mounts.
    for (const pid_t owner : {pid, pid_t{1}})
        forEachMountLine(owner, std::cref(inspect));
    return !forEachMountLine(getpid(), std::cref(inspect)) || isFound;
}

/// Unlike its stat file, this does not wait for a process that hangs in exec (G4).
bool isKnownToHaveMemory(pid_t pid)
{
    std::array<char, 2> text{};
    return readWhole(procPath(pid, "statm").data(), text) > 0 && text[0] != '0';
}

/// @param path is relative to the mount point with which @p directory begins
bool isCgroupWithin(std::string_view path, std::string_view directory)
{
    while (path.starts_with('/') && !directory.ends_with(path))
        path = path.substr(0, path.rfind('/'));
    return !path.empty();
}

} // namespace

bool isOnlyReleasingMemory(pid_t pid)
{
    int finished = 0;
    bool mayWork = false;
    bool mayCloseFiles = false;
    forEachNumberedEntry(procPath(pid, "task").data(), [&](pid_t id) {
        if (mayWork)
            return;
        const std::optional<ProcessStat> thread = readThreadStat(pid, id);
        if (!thread)
            mayWork = !isGone(errno);
        else if (thread->isThreadFinished() || isInitAwaitingItsContainer(*thread))
            ++finished;
        else
            mayWork = true;
        mayCloseFiles = mayCloseFiles || (thread && thread->isRunnable());
    });
    if (mayWork || (mayCloseFiles && mayWriteToSharedMount(pid)))
        return false;
    // The count reveals a thread that the listing has missed.
    const std::optional<ProcessStat> process = readProcessStat(pid);
    return process ? process->threads <= finished : isGone(errno);
}

bool forEachExitingMember(std::string_view directory, const std::function<void(pid_t)> &visit)
{
    bool isComplete = true;
    const bool isListed = forEachNumberedEntry("/proc", [&](pid_t pid) {
        if (isKnownToHaveMemory(pid))
            return;
        const std::optional<ProcessStat> process = readProcessStat(pid);
        if (process && (!process->isExiting || process->isDead()))
            return;
        std::array<char, 8192> text{'\n'};
        const auto buffer = std::span(text).subspan(1, text.size() - 2);
        if (!process || readWhole(procPath(pid, "cgroup").data(), buffer) < 0)
            isComplete = isComplete && isGone(errno);
        else if (isCgroupWithin(valueAfter(text.data(), "\n0::"), directory))
            visit(pid);
    });
    return isListed && isComplete;
}

bool MemoryReleaseWatch::isSampleDue(Instant now)
{
    m_sampledAt = std::min(m_sampledAt, now);
    return now - m_sampledAt >= kSampleInterval;
}

void MemoryReleaseWatch::recordSample(bool isPositive, Instant now)
{
    if (isPositive)
        m_firstPositiveAt = std::min(m_firstPositiveAt, now);
    else if (m_isReleasing && !m_wasPositive)
        m_interruptions += now - m_sampledAt;
    m_isReleasing = (isPositive || (m_isReleasing && m_interruptions < kInterruptionsMax))
        && now - m_firstPositiveAt < kReleaseTimeout;
    m_wasPositive = isPositive;
    m_sampledAt = now;
}

} // namespace clustd::guard
