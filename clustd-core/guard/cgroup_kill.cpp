#include "guard/cgroup_kill.h"

#include "guard/directory_entries.h"
#include "guard/memory_release.h"
#include "guard/process_scan.h"
#include "util/clock.h"
#include "util/descriptor.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <optional>
#include <string_view>

#include <fcntl.h>
#include <sched.h>
#include <sys/xattr.h>
#include <unistd.h>

namespace clustd::guard {
namespace {

/// G15: a few killed processes soon get a CPU and exit, so their cgroup need not be frozen first.
constexpr int kCrowdMin = 8;
constexpr Duration kFreezeTimeoutPerProcess = std::chrono::microseconds(25);
constexpr useconds_t kFreezePollMicroseconds = 500;
/// With more killed processes than this for each CPU, the fence would get less than half of one.
constexpr int kExitsPerCpuMax = 64;
/// A frozen cgroup blocks systemd, so a small service is frozen only if it outruns these passes.
constexpr int kPassesBeforeFreezing = 3;
constexpr int kCgroupPassesMax = 8;
/// The limit protects the stack.
constexpr int kCgroupDepthMax = 32;

Descriptor openCgroup(int parent, const char *name)
{
    return Descriptor(openat(parent, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC));
}

bool cgroupFileContains(const Descriptor &cgroup, const char *name, const char *text)
{
    const Descriptor file(openat(cgroup.get(), name, O_RDONLY | O_CLOEXEC));
    std::array<char, 256> content{};
    return file.isOpen() && read(file.get(), content.data(), content.size() - 1) > 0
        && std::strstr(content.data(), text) != nullptr;
}

bool setCgroupFlag(const Descriptor &cgroup, const char *name, bool isOn)
{
    const Descriptor file(openat(cgroup.get(), name, O_WRONLY | O_CLOEXEC));
    return file.isOpen() && write(file.get(), isOn ? "1" : "0", 1) == 1;
}

/// Calls @p visit with each process that the cgroup lists. Returns false if one may be missing.
template <typename Visit> bool forEachMember(const Descriptor &cgroup, Visit &visit)
{
    const Descriptor list(openat(cgroup.get(), "cgroup.procs", O_RDONLY | O_CLOEXEC));
    // ENODEV: the cgroup was removed. EOPNOTSUPP: it holds threads, which its parent lists.
    return (list.isOpen() && forEachListedId(list.get(), visit)) || errno == ENOENT
        || errno == ENODEV || errno == EOPNOTSUPP;
}

/// Like forEachMember(), including nested cgroups.
template <typename Visit>
bool forEachMemberOfTree(int parent, const char *name, Visit &visit, int depth = 0)
{
    const Descriptor cgroup = openCgroup(parent, name);
    if (!cgroup.isOpen())
        return errno == ENOENT;
    bool isComplete = forEachMember(cgroup, visit);
    const auto descend = [&](const char *child, int type) {
        const std::string_view entry = child;
        if (type == DT_DIR && entry != "." && entry != "..")
            isComplete = forEachMemberOfTree(cgroup.get(), child, visit, depth + 1) && isComplete;
    };
    return depth < kCgroupDepthMax && (forEachEntry(cgroup.get(), descend) || errno == ENOENT)
        && isComplete;
}

bool isLiveProcess(pid_t pid)
{
    const std::optional<ProcessStat> process = readProcessStat(pid);
    return process && !process->isEnding && !process->isDead();
}

bool belongsToCleanUp(const ProcessStat &process, SparedCleanUp spared)
{
    if (spared.since == 0)
        return false;
    // A unit has only one control process at a time.
    if (spared.controlProcess != 0 && isLiveProcess(spared.controlProcess))
        return isDescendant(process, spared.controlProcess);
    // A command is in systemd's own session at first, whose leader may be invisible. The leader of
    // an older session is killed, and its members follow in the next pass.
    return process.start >= spared.since
        && (process.session == 0 || isLiveProcess(process.session));
}

/// Kills the processes that it is called with, in one or more passes over a tree of cgroups.
struct CgroupKillPass
{
    SparedCleanUp spared{};
    bool hasMembers = false;
    bool mayHaveForked = false; ///< A process was not known to be dying before this pass.
    bool isIncomplete = false; ///< A process could not be listed or signalled.
    bool hadLiveProcess = false; ///< This covers all passes.
    /// These are not inspected again. If a process exits during a read of its stat file, the kernel
    /// makes the reader free its memory.
    std::array<pid_t, 64> killed{};
    std::size_t killedCount = 0;

    void operator()(pid_t pid)
    {
        hasMembers = true;
        if (pid != 0 && std::ranges::find(killed, pid) != killed.end())
            return;
        const std::optional<ProcessStat> process = readProcessStat(pid);
        hadLiveProcess = hadLiveProcess || (process && !process->isKilled && !process->isExiting);
        if (pid == getpid() || (process && belongsToCleanUp(*process, spared)))
            return;
        // A process in another PID namespace is listed as 0.
        if (pid == 0 || (kill(pid, SIGKILL) != 0 && errno != ESRCH)) {
            isIncomplete = true;
        } else if (!process || !process->isKilled) {
            mayHaveForked = true;
            killed[killedCount++ % killed.size()] = pid;
        }
    }
};

/// Returns the number of members if the first of them show a crowd that is still to be killed, or
/// 0.
int countLiveCrowd(const Descriptor &cgroup, SparedCleanUp spared)
{
    int count = 0;
    int liveCount = 0;
    bool hasSelf = false;
    const auto inspect = [&](pid_t pid) {
        hasSelf = hasSelf || pid == getpid();
        const std::optional<ProcessStat> process
            = ++count <= 4 * kCrowdMin ? readProcessStat(pid) : std::nullopt;
        if (process && !process->isEnding && !belongsToCleanUp(*process, spared))
            ++liveCount;
    };
    return forEachMember(cgroup, inspect) && !hasSelf && liveCount > kCrowdMin ? count : 0;
}

/// Returns the CPUs on which @p count killed processes may exit, unless they may use all.
std::optional<cpu_set_t> findCpusForExits(int count)
{
    cpu_set_t cpus;
    if (sched_getaffinity(0, sizeof cpus, &cpus) != 0 || CPU_COUNT(&cpus) < 2
        || count <= kExitsPerCpuMax * CPU_COUNT(&cpus))
        return std::nullopt;
    CPU_CLR(std::size_t(sched_getcpu()), &cpus);
    return cpus;
}

/// G15: waits briefly for the kernel to report the @p count members as frozen, and kills them.
/// Returns true, and records it, if all of them were killed in that state.
bool killCrowdOnceFrozen(
    const Descriptor &cgroup, int count, SparedCleanUp spared, Duration timeout)
{
    const Instant end = clusterNow() + timeout + count * kFreezeTimeoutPerProcess;
    const auto isFrozen
        = [&cgroup] { return cgroupFileContains(cgroup, "cgroup.events", "frozen 1"); };
    while (!isFrozen() && clusterNow() < end)
        usleep(kFreezePollMicroseconds);
    const bool wasFrozen = isFrozen();
    const std::optional<cpu_set_t> cpus = findCpusForExits(count);
    bool areAllKilled = true;
    const auto killMember = [&](pid_t pid) {
        const std::optional<ProcessStat> process
            = spared.since != 0 ? readProcessStat(pid) : std::nullopt;
        if (pid == 0 || (process && belongsToCleanUp(*process, spared))) {
            areAllKilled = false;
            return;
        }
        if (cpus) {
            // One that is preempted with the lock of a shared mapping makes all others sleep.
            const sched_param batch{};
            sched_setscheduler(pid, SCHED_BATCH, &batch);
            sched_setaffinity(pid, sizeof *cpus, &*cpus);
        }
        areAllKilled = (kill(pid, SIGKILL) == 0 || errno == ESRCH) && areAllKilled;
    };
    const std::uint64_t now = clockTicksNow();
    return forEachMember(cgroup, killMember) && areAllKilled && wasFrozen
        && cgroupFileContains(cgroup, "cgroup.freeze", "1")
        && fsetxattr(cgroup.get(), kKilledFrozenAttribute, &now, sizeof now, 0) == 0;
}

UnitKillResult killAndThaw(
    const Descriptor &cgroup, SparedCleanUp spared, Duration freezeTimeout = kGuardFreezeTimeout)
{
    bool hadMembers = false;
    CgroupKillPass pass{spared};
    bool isFrozenHere = false;
    // The kernel may report a cgroup that has children as frozen while its processes still run.
    if (const int crowd = cgroupFileContains(cgroup, "cgroup.stat", "nr_descendants 0\n")
            ? countLiveCrowd(cgroup, spared)
            : 0) {
        hadMembers = pass.hadLiveProcess = true;
        isFrozenHere = cgroupFileContains(cgroup, "cgroup.freeze", "0")
            && setCgroupFlag(cgroup, "cgroup.freeze", true);
        if (killCrowdOnceFrozen(cgroup, crowd, spared, freezeTimeout)) {
            setCgroupFlag(cgroup, "cgroup.freeze", false);
            return {false, true, false, true};
        }
    }
    for (int count = 0; count < kCgroupPassesMax; ++count) {
        if (count == kPassesBeforeFreezing && cgroupFileContains(cgroup, "cgroup.freeze", "0"))
            isFrozenHere = setCgroupFlag(cgroup, "cgroup.freeze", true);
        pass.hasMembers = pass.mayHaveForked = pass.isIncomplete = false;
        if (!forEachMemberOfTree(cgroup.get(), ".", pass))
            pass.isIncomplete = true;
        hadMembers = hadMembers || pass.hasMembers;
        if (!pass.mayHaveForked)
            break;
    }
    if (pass.isIncomplete && spared.since == 0)
        setCgroupFlag(cgroup, "cgroup.kill", true);
    // A process with a pending SIGKILL runs none of its code when it is thawed.
    if ((isFrozenHere || (!pass.isIncomplete && !pass.mayHaveForked))
        && cgroupFileContains(cgroup, "cgroup.freeze", "1"))
        setCgroupFlag(cgroup, "cgroup.freeze", false);
    if (pass.hasMembers || pass.isIncomplete
        || cgroupFileContains(cgroup, "cgroup.events", "populated 1"))
        return {false, true, false, pass.hadLiveProcess};
    unlinkat(cgroup.get(), kFrozenChildCgroup, AT_REMOVEDIR);
    return {true, hadMembers, false, pass.hadLiveProcess};
}

} // namespace

bool killCgroupOnce(const char *directory, SparedCleanUp spared, Duration freezeTimeout)
{
    const Descriptor cgroup = openCgroup(AT_FDCWD, directory);
    return cgroup.isOpen() ? killAndThaw(cgroup, spared, freezeTimeout).isEmpty : errno == ENOENT;
}

UnitKillResult killUnitOnce(const char *directory, SparedCleanUp spared, bool sparesFrozen)
{
    const Descriptor cgroup = openCgroup(AT_FDCWD, directory);
    if (!cgroup.isOpen())
        return {errno == ENOENT, errno != ENOENT, errno == ENOENT};
    // The child's own freezer must be set. It also appears frozen while only its parent is.
    if (!cgroupFileContains(openCgroup(cgroup.get(), kFrozenChildCgroup), "cgroup.freeze", "1"))
        return killAndThaw(cgroup, spared);
    // A suspended unit has no other nested cgroups. systemd may have started a command beside it.
    CgroupKillPass beside;
    const bool isListed = forEachMember(cgroup, beside);
    setCgroupFlag(cgroup, "cgroup.freeze", false);
    return {!sparesFrozen && killAndThaw(cgroup, spared).isEmpty, beside.hasMembers || !isListed,
        false, beside.hadLiveProcess};
}

bool isCgroupOnlyReleasingMemory(const char *directory, const std::function<bool(pid_t)> &isExcused)
{
    // Only a cgroup without children has the attribute.
    const std::uint64_t killedFrozenAt = readKilledFrozenTime(directory);
    std::array<pid_t, 4096> inspected{};
    const auto isInspected
        = [&inspected](pid_t pid) { return inspected[std::size_t(pid) % inspected.size()] == pid; };
    bool isAnyFound = false;
    bool mayWork = false;
    const auto inspect = [&](pid_t pid) {
        isAnyFound = true;
        mayWork = mayWork || pid == 0
            || !(isExcused(pid) || isOnlyReleasingMemory(pid, killedFrozenAt));
        inspected[std::size_t(pid) % inspected.size()] = pid;
    };
    const auto isPopulated = [directory] {
        return cgroupFileContains(openCgroup(AT_FDCWD, directory), "cgroup.events", "populated 1");
    };
    if (!forEachMemberOfTree(AT_FDCWD, directory, inspect) || mayWork)
        return false;
    if (!isPopulated())
        return true;
    // With std::cref(), std::function does not allocate.
    return forEachExitingMember(directory, std::cref(isInspected), std::cref(inspect)) && !mayWork
        && (isAnyFound || !isPopulated());
}

bool isCgroupFrozen(const char *directory)
{
    return cgroupFileContains(openCgroup(AT_FDCWD, directory), "cgroup.events", "frozen 1");
}

} // namespace clustd::guard
