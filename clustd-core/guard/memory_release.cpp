#include "guard/memory_release.h"

#include "guard/directory_entries.h"
#include "guard/mount_lines.h"
#include "guard/process_scan.h"
#include "util/clock.h"
#include "util/file_system_types.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <climits>
#include <cstdio>
#include <optional>
#include <span>

#include <sys/stat.h>
#include <sys/xattr.h>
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

/// What all processes of a sample have in common. Thousands of them may have to be inspected.
struct MountFacts
{
    Instant readAt = Instant::min();
    bool isAnyShared = true; ///< This process or PID 1 sees a writable shared mount.
    ino_t localNamespace = 0; ///< A mount namespace that has no such mount.
    std::array<char, 256> cgroupRoot{};
};

bool isWritableSharedMount(const MountLine &mount)
{
    return mount.isWritable && isSharedType(mount.type);
}

MountFacts &currentMountFacts()
{
    thread_local MountFacts facts;
    if (clusterNow() < facts.readAt + MemoryReleaseWatch::kSampleInterval)
        return facts;
    facts = {clusterNow(), false};
    const auto inspect = [](const MountLine &mount) {
        facts.isAnyShared = facts.isAnyShared || isWritableSharedMount(mount);
    };
    const auto inspectOwn = [&inspect](const MountLine &mount) {
        inspect(mount);
        if (mount.type == "cgroup2" && mount.root == "/" && facts.cgroupRoot[0] == '\0')
            mount.mountPoint.copy(facts.cgroupRoot.data(), facts.cgroupRoot.size() - 1);
    };
    // A process's table vanishes before its last flush, and clustd's sandbox hides some mounts.
    forEachMountLine(1, std::cref(inspect));
    if (!forEachMountLine(getpid(), std::cref(inspectOwn)))
        facts.isAnyShared = true;
    return facts;
}

using CgroupText = std::array<char, 4096>;

/// Returns the process's cgroup (v2) as a part of @p text, or nothing with errno.
std::optional<std::string_view> readCgroupOf(pid_t pid, CgroupText &text)
{
    text = {'\n'};
    if (readWhole(procPath(pid, "cgroup").data(), std::span(text).subspan(1, text.size() - 2)) < 0)
        return std::nullopt;
    return valueAfter(text.data(), "\n0::");
}

/// Such a process was in no system call, and enters none again.
bool wasKilledWhileFrozen(const ProcessStat &process)
{
    CgroupText text;
    const std::string_view cgroup = readCgroupOf(process.pid, text).value_or("");
    std::array<char, PATH_MAX> directory{};
    std::snprintf(directory.data(), directory.size(), "%s%.*s",
        currentMountFacts().cgroupRoot.data(), static_cast<int>(cgroup.size()), cgroup.data());
    return process.start < readKilledFrozenTime(directory.data());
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

/// An exiting process closes its files after it has returned its memory, which flushes its cached
/// writes. /proc no longer shows all of these files, so every mount that it may use counts.
bool mayWriteToSharedMount(pid_t pid)
{
    MountFacts &facts = currentMountFacts();
    struct stat mounts = {};
    if (facts.isAnyShared
        || (stat(procPath(pid, "ns/mnt").data(), &mounts) == 0
            && mounts.st_ino == facts.localNamespace))
        return facts.isAnyShared;
    bool isFound = false;
    const auto inspect
        = [&isFound](const MountLine &mount) { isFound = isFound || isWritableSharedMount(mount); };
    if (forEachMountLine(pid, std::cref(inspect)) && !isFound)
        facts.localNamespace = mounts.st_ino;
    return isFound;
}

std::uint64_t readKilledFrozenTime(const char *directory)
{
    std::uint64_t time = 0;
    return getxattr(directory, kKilledFrozenAttribute, &time, sizeof time) == sizeof time ? time
                                                                                          : 0;
}

bool isOnlyReleasingMemory(pid_t pid, std::uint64_t killedFrozenAt)
{
    const std::optional<ProcessStat> process = readProcessStat(pid);
    return process ? isOnlyReleasingMemory(*process, killedFrozenAt) : isGone(errno);
}

bool isOnlyReleasingMemory(const ProcessStat &process, std::uint64_t killedFrozenAt)
{
    const pid_t pid = process.pid;
    int finished = 0;
    bool mayWork = false;
    bool mayCloseFiles = false;
    bool mustHaveBeenFrozen = false;
    const auto inspect = [&](const ProcessStat &thread) {
        mayCloseFiles = mayCloseFiles || thread.isRunnable();
        if (thread.isThreadFinished() || isInitAwaitingItsContainer(thread)) {
            ++finished;
        } else if (thread.isRunnable() && (thread.isKilled || thread.isExiting)) {
            ++finished;
            mustHaveBeenFrozen = true;
        } else {
            mayWork = true;
        }
    };
    // A single thread that is ending starts no other.
    if (process.threads <= 1)
        inspect(process);
    else
        forEachNumberedEntry(procPath(pid, "task").data(), [&](pid_t id) {
            if (mayWork)
                return;
            if (const std::optional<ProcessStat> thread = readThreadStat(pid, id))
                inspect(*thread);
            else
                mayWork = !isGone(errno);
        });
    mayWork = mayWork
        || (mustHaveBeenFrozen && process.start >= killedFrozenAt && !wasKilledWhileFrozen(process))
        || (mayCloseFiles && mayWriteToSharedMount(pid));
    if (!mayWork && process.threads <= 1)
        return true;
    // The process may have ended meanwhile. The count reveals a thread that the listing has missed.
    const std::optional<ProcessStat> again = readProcessStat(pid);
    return again ? again->isDead() || (!mayWork && again->threads <= finished) : isGone(errno);
}

bool forEachExitingMember(std::string_view directory, const std::function<bool(pid_t)> &isKnown,
    const std::function<void(pid_t)> &visit)
{
    bool isComplete = true;
    const bool isListed = forEachNumberedEntry("/proc", [&](pid_t pid) {
        if (isKnown(pid) || isKnownToHaveMemory(pid))
            return;
        const std::optional<ProcessStat> process = readProcessStat(pid);
        if (process && (!process->isExiting || process->isDead()))
            return;
        CgroupText text;
        const std::optional<std::string_view> cgroup
            = process ? readCgroupOf(pid, text) : std::nullopt;
        if (!cgroup)
            isComplete = isComplete && isGone(errno);
        else if (isCgroupWithin(*cgroup, directory))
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
