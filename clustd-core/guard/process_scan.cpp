#include "guard/process_scan.h"

#include "guard/directory_entries.h"
#include "guard/memory_release.h"
#include "util/descriptor.h"

#include <algorithm>
#include <array>
#include <cstdio>
#include <cstring>
#include <ctime>

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/fsuid.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace clustd::guard {
namespace {

/// Calls @p visit with each child of each thread of @p parent. Returns false if one may be missing.
template <typename Visit> bool forEachChild(pid_t parent, Visit &visit)
{
    std::array<char, 64> path{};
    std::snprintf(path.data(), path.size(), "/proc/%d/task", parent);
    bool isComplete = true;
    const bool isListed = forEachNumberedEntry(path.data(), [&](pid_t thread) {
        std::snprintf(path.data(), path.size(), "/proc/%d/task/%d/children", parent, thread);
        const Descriptor file(::open(path.data(), O_RDONLY | O_CLOEXEC));
        isComplete = ((file.isOpen() && forEachListedId(file.get(), visit)) || isGone(errno))
            && isComplete;
    });
    return (isListed || isGone(errno)) && isComplete;
}

/// G4: calls @p visit with each descendant of @p root, without inspecting any other process. On a
/// kernel without lists of children, it visits all processes. Returns false if one may be missing.
template <typename Visit> bool forEachPossibleDescendant(pid_t root, Visit visit)
{
    if (access("/proc/thread-self/children", F_OK) != 0)
        return forEachNumberedEntry("/proc", visit);
    static std::array<pid_t, 4096> tree;
    std::size_t count = 0;
    bool isComplete = true;
    const auto add = [&](pid_t pid) {
        if (count == tree.size())
            isComplete = false;
        else if (std::ranges::count(std::span(tree).first(count), pid) == 0)
            tree[count++] = pid;
    };
    // The second round finds a process whose parent has died during the first.
    std::size_t next = 0;
    for (int round = 0; round < 2; ++round) {
        isComplete = forEachChild(root, add) && isComplete;
        while (next < count)
            isComplete = forEachChild(tree[next++], add) && isComplete;
    }
    std::ranges::for_each(std::span(tree).first(count), visit);
    return isComplete;
}

bool isExcused(const ProcessStat &stat, Awaited awaited)
{
    return stat.isHungCheck()
        || (awaited == Awaited::EndOfWork && (stat.isExiting || stat.isKilled) && !stat.isDead()
            && isOnlyReleasingMemory(stat));
}

bool isInGroups(const ProcessStat &stat, SparedGroups groups)
{
    return stat.group != 0 && std::ranges::find(groups, stat.group) != groups.end();
}

/// SIGKILL to the very process that @p stat describes, even if its number is given to another in
/// between.
/// @return true when it is gone
bool killExactly(const ProcessStat &stat)
{
    const int handle = static_cast<int>(syscall(SYS_pidfd_open, stat.pid, 0));
    if (handle < 0) // Also where the kernel has none, or none to spare
        return errno == ESRCH || (kill(stat.pid, SIGKILL) != 0 && errno == ESRCH);
    // The handle may be of a process that came after the one described; then its start differs.
    const std::optional<ProcessStat> now = readProcessStat(stat.pid);
    const bool isOther = now ? now->start != stat.start : isGone(errno);
    if (now && !isOther)
        syscall(SYS_pidfd_send_signal, handle, SIGKILL, nullptr, 0);
    close(handle);
    return isOther;
}

/// As readWhole().
ssize_t readUntilEnd(int file, std::span<char> buffer)
{
    std::size_t size = 0;
    ssize_t got = 0;
    while (
        size < buffer.size() && (got = read(file, buffer.data() + size, buffer.size() - size)) > 0)
        size += static_cast<std::size_t>(got);
    return got < 0 ? -1 : static_cast<ssize_t>(size);
}

using PathBuffer = std::array<char, 4160>;

} // namespace

ssize_t readWhole(const char *path, std::span<char> buffer)
{
    const int file = ::open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (file < 0)
        return -1;
    const ssize_t size = readUntilEnd(file, buffer);
    const int error = errno;
    close(file);
    errno = error;
    return size;
}

std::string readToEnd(int file)
{
    std::string text;
    std::array<char, 4096> block{};
    for (ssize_t size = 0; (size = read(file, block.data(), block.size())) > 0;)
        text.append(block.data(), std::size_t(size));
    return text;
}

std::string_view valueAfter(std::string_view text, std::string_view key)
{
    const std::size_t at = text.find(key);
    text.remove_prefix(at == std::string_view::npos ? text.size() : at + key.size());
    return text.substr(0, text.find('\n'));
}

std::optional<ProcessStat> readProcessStat(pid_t pid)
{
    return readThreadStat(pid, pid);
}

std::optional<ProcessStat> readThreadStat(pid_t pid, pid_t thread)
{
    std::array<char, 64> path{};
    if (thread == pid)
        std::snprintf(path.data(), path.size(), "/proc/%d/stat", pid);
    else
        std::snprintf(path.data(), path.size(), "/proc/%d/task/%d/stat", pid, thread);
    std::array<char, 1024> buffer{};
    const ssize_t size = readWhole(path.data(), std::span(buffer).first(buffer.size() - 1));
    if (size == 0)
        errno = ESRCH;
    if (size <= 0)
        return {};
    // "pid (name) state ppid pgrp ...": the name may hold anything, so fields count from the last
    // parenthesis.
    const char *at = std::strrchr(buffer.data(), ')');
    if (!at)
        return {};
    ProcessStat stat;
    stat.pid = thread;
    unsigned long long start = 0;
    unsigned long long memory = 0;
    unsigned long long pending = 0;
    unsigned flags = 0;
    // NOLINTNEXTLINE(bugprone-unchecked-string-to-number-conversion): the kernel writes these
    const int fields = std::sscanf(at,
        ") %c %d %d %d %*d %*d %u %*u %*u %*u %*u %*u %*u %*d %*d %*d %*d %d %*d %llu "
        "%llu %*s %llu %*s %*s %*s %*s %*s %llu",
        &stat.state, &stat.parent, &stat.group, &stat.session, &flags, &stat.threads, &start,
        &memory, &stat.rssLimit, &pending);
    if (fields != 10)
        return {};
    stat.start = start;
    stat.checkTag = isCheckTag(stat.rssLimit) ? static_cast<CheckTag>(stat.rssLimit) : 0;
    constexpr unsigned kExiting = 0x4; // PF_EXITING
    constexpr unsigned kSignaled = 0x400; // PF_SIGNALED
    stat.isKilled = (pending & (1ULL << unsigned(SIGKILL - 1))) != 0 || (flags & kSignaled) != 0;
    stat.isExiting = (flags & kExiting) != 0;
    stat.hasMemory = memory != 0;
    stat.isEnding = stat.isKilled || (stat.isExiting && stat.threads <= 1);
    return stat;
}

std::uint64_t clockTicksNow()
{
    timespec now{};
    clock_gettime(CLOCK_BOOTTIME, &now);
    const auto perSecond = std::uint64_t(sysconf(_SC_CLK_TCK));
    return std::uint64_t(now.tv_sec) * perSecond
        + std::uint64_t(now.tv_nsec) * perSecond / 1'000'000'000;
}

std::size_t killDescendantsOnce(pid_t root, SparedGroups spared, Awaited awaited)
{
    // A process that does not fit, or that is visited before its parent, is found in a later pass.
    static std::array<pid_t, 4096> found;
    std::size_t count = 0;
    std::size_t unknown = 0;
    std::size_t alive = 0;
    if (root == 0)
        root = getpid();
    const bool areAllNamed = forEachPossibleDescendant(root, [&](pid_t pid) {
        const std::optional<ProcessStat> stat = readProcessStat(pid);
        if (!stat && isUnknown(errno))
            ++unknown;
        const auto known = std::span(found).first(count);
        const bool isOurs = stat
            && (stat->parent == root
                || std::find(known.begin(), known.end(), stat->parent) != known.end());
        if (!isOurs || stat->isDead() || isInGroups(*stat, spared))
            return;
        if (count < found.size())
            found[count++] = pid;
        if (!isExcused(*stat, awaited))
            ++alive;
        if (!stat->isExiting || stat->threads > 1)
            killExactly(*stat);
    });
    return alive + unknown + (areAllNamed ? 0 : 1);
}

bool areAllChildrenHungChecks(SparedGroups spared, Awaited awaited)
{
    bool hasHung = false;
    bool hasOther = false;
    const pid_t self = getpid();
    const bool areAllNamed = forEachPossibleDescendant(self, [&](pid_t pid) {
        const std::optional<ProcessStat> stat = readProcessStat(pid);
        if (stat ? stat->parent == self : isUnknown(errno))
            (stat && (isExcused(*stat, awaited) || isInGroups(*stat, spared)) ? hasHung : hasOther)
                = true;
    });
    return areAllNamed && hasHung && !hasOther;
}

void moveHungChecksOutOfUnit()
{
    std::array<char, 4096> own{};
    readWhole("/proc/self/cgroup", std::span(own).first(own.size() - 1));
    if (!std::string_view(own.data()).ends_with(".service\n"))
        return;
    forEachNumberedEntry("/proc", [&own](pid_t pid) {
        const std::optional<ProcessStat> stat = readProcessStat(pid);
        if (!stat || !stat->isHungCheck())
            return;
        std::array<char, 64> text{};
        std::snprintf(text.data(), text.size(), "/proc/%d/cgroup", pid);
        std::array<char, 4096> cgroup{};
        if (readWhole(text.data(), cgroup) <= 0 || cgroup != own)
            return;
        std::snprintf(text.data(), text.size(), "%d", pid);
        // The root cgroup of a container may accept no processes.
        for (const char *target : {"/sys/fs/cgroup/cgroup.procs",
                 "/sys/fs/cgroup/unified/cgroup.procs", "/sys/fs/cgroup/init.scope/cgroup.procs"}) {
            const Descriptor file(::open(target, O_WRONLY | O_CLOEXEC));
            if (file.isOpen() && write(file.get(), text.data(), std::strlen(text.data())) > 0)
                return;
        }
    });
}

bool killProcessOnce(pid_t pid, std::uint64_t start, Awaited awaited)
{
    const std::optional<ProcessStat> stat = readProcessStat(pid);
    if (!stat)
        return isGone(errno);
    return stat->start != start || stat->isDead() || isExcused(*stat, awaited)
        || killExactly(*stat);
}

bool killGroupOnce(pid_t leader, std::uint64_t start, Awaited awaited)
{
    const std::optional<ProcessStat> stat = readProcessStat(leader);
    if (!stat)
        return isGone(errno);
    if (stat->start != start)
        return true;
    // A dead leader that nobody has reaped still keeps the number from being given away, so the
    // group is meant.
    kill(-leader, SIGKILL);
    return stat->isDead() || isExcused(*stat, awaited);
}

int openOfProcess(pid_t pid, const char *name, int flags)
{
    PathBuffer path;
    const int size = std::snprintf(path.data(), path.size(), "/proc/%d/%s", pid, name);
    if (size < 0 || static_cast<std::size_t>(size) >= path.size()) {
        errno = ENAMETOOLONG;
        return -1;
    }
    const int file = ::open(path.data(), flags | O_CLOEXEC);
    if (file >= 0 || errno != EACCES)
        return file;
    const ScopedProcessOwner owner(pid);
    return ::open(path.data(), flags | O_CLOEXEC);
}

ScopedProcessOwner::ScopedProcessOwner(pid_t pid)
{
    // The files of a process that is not dumpable belong to root, unlike its directory.
    std::array<char, 64> path{};
    std::snprintf(path.data(), path.size(), "/proc/%d/stat", pid);
    struct stat info = {};
    if (geteuid() != 0 || stat(path.data(), &info) != 0 || info.st_uid == 0)
        return;
    m_wasDumpable = prctl(PR_GET_DUMPABLE); // A change of the user clears it.
    setfsgid(info.st_gid);
    setfsuid(info.st_uid);
}

ScopedProcessOwner::~ScopedProcessOwner()
{
    if (m_wasDumpable < 0)
        return;
    const int error = errno;
    setfsuid(0);
    setfsgid(getegid());
    prctl(PR_SET_DUMPABLE, m_wasDumpable);
    errno = error;
}

bool isDescendant(const ProcessStat &process, pid_t ancestor)
{
    constexpr int kGenerationsMax = 64;
    std::optional<ProcessStat> at = process;
    for (int depth = 0; at && ancestor != 0 && depth < kGenerationsMax; ++depth) {
        if (at->pid == ancestor || at->session == ancestor)
            return true;
        at = readProcessStat(at->parent);
    }
    return false;
}

} // namespace clustd::guard
