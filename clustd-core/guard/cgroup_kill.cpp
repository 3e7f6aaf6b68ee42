#include "guard/cgroup_kill.h"

#include "guard/directory_entries.h"
#include "guard/process_scan.h"
#include "util/descriptor.h"

#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <optional>
#include <string_view>
#include <utility>

#include <fcntl.h>
#include <unistd.h>

namespace clustd::guard {
namespace {

/// A frozen cgroup blocks systemd, so only a service that outruns these passes is frozen.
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

/// One pass over a tree of cgroups.
struct CgroupKillPass
{
    std::uint64_t sparedSince = 0;
    bool hasMembers = false;
    bool mayHaveForked = false; ///< A process was not known to be dying before this pass.
    bool isIncomplete = false; ///< A process could not be listed or signalled.

    [[nodiscard]] bool isSpared(const ProcessStat &process) const
    {
        if (sparedSince == 0 || process.start < sparedSince)
            return false;
        // A command is in systemd's own session at first, whose leader may be invisible.
        if (process.session == 0)
            return true;
        // The leader of an older session is killed, and its members follow in the next pass.
        const std::optional<ProcessStat> leader = readProcessStat(process.session);
        return leader && !leader->isEnding && !leader->isDead();
    }

    void killMember(pid_t pid)
    {
        hasMembers = true;
        const std::optional<ProcessStat> process = readProcessStat(pid);
        if (pid == getpid() || (process && isSpared(*process)))
            return;
        // A process in another PID namespace is listed as 0.
        if (pid == 0 || (kill(pid, SIGKILL) != 0 && errno != ESRCH))
            isIncomplete = true;
        else if (!process || !process->isKilled)
            mayHaveForked = true;
    }

    void killMembers(const Descriptor &cgroup)
    {
        const Descriptor list(openat(cgroup.get(), "cgroup.procs", O_RDONLY | O_CLOEXEC));
        std::array<char, 4096> text{};
        ssize_t size = -1;
        pid_t pid = 0;
        while (list.isOpen() && (size = read(list.get(), text.data(), text.size())) > 0) {
            for (const char digit : std::string_view(text.data(), std::size_t(size))) {
                if (digit == '\n')
                    killMember(std::exchange(pid, 0));
                else
                    pid = pid * 10 + (digit - '0');
            }
        }
        // ENODEV: the cgroup was removed. EOPNOTSUPP: it holds threads, which its parent lists.
        if (size < 0 && errno != ENOENT && errno != ENODEV && errno != EOPNOTSUPP)
            isIncomplete = true;
    }

    void killTree(int parent, const char *name, int depth)
    {
        const Descriptor cgroup = openCgroup(parent, name);
        const auto descend = [&](const char *child, int type) {
            const std::string_view entry = child;
            if (type == DT_DIR && entry != "." && entry != "..")
                killTree(cgroup.get(), child, depth + 1);
        };
        if (cgroup.isOpen())
            killMembers(cgroup);
        if (depth == kCgroupDepthMax
            || (!(cgroup.isOpen() && forEachEntry(cgroup.get(), descend)) && errno != ENOENT))
            isIncomplete = true;
    }
};

UnitKillResult killAndThaw(const Descriptor &cgroup, std::uint64_t sparedSince)
{
    bool hadMembers = false;
    bool isFrozenHere = false;
    CgroupKillPass pass;
    for (int count = 0; count < kCgroupPassesMax; ++count) {
        if (count == kPassesBeforeFreezing && cgroupFileContains(cgroup, "cgroup.freeze", "0"))
            isFrozenHere = setCgroupFlag(cgroup, "cgroup.freeze", true);
        pass = {sparedSince};
        pass.killTree(cgroup.get(), ".", 0);
        hadMembers = hadMembers || pass.hasMembers;
        if (!pass.mayHaveForked)
            break;
    }
    if (pass.isIncomplete && sparedSince == 0)
        setCgroupFlag(cgroup, "cgroup.kill", true);
    // A process with a pending SIGKILL runs none of its code when it is thawed.
    if ((isFrozenHere || (!pass.isIncomplete && !pass.mayHaveForked))
        && cgroupFileContains(cgroup, "cgroup.freeze", "1"))
        setCgroupFlag(cgroup, "cgroup.freeze", false);
    if (pass.hasMembers || pass.isIncomplete
        || cgroupFileContains(cgroup, "cgroup.events", "populated 1"))
        return {false, true};
    unlinkat(cgroup.get(), kFrozenChildCgroup, AT_REMOVEDIR);
    return {true, hadMembers};
}

} // namespace

bool killCgroupOnce(const char *directory, std::uint64_t sparedSince)
{
    const Descriptor cgroup = openCgroup(AT_FDCWD, directory);
    return cgroup.isOpen() ? killAndThaw(cgroup, sparedSince).isEmpty : errno == ENOENT;
}

UnitKillResult killUnitOnce(const char *directory, std::uint64_t sparedSince, bool sparesFrozen)
{
    const Descriptor cgroup = openCgroup(AT_FDCWD, directory);
    if (!cgroup.isOpen())
        return {errno == ENOENT, errno != ENOENT, errno == ENOENT};
    // The child's own freezer must be set. It also appears frozen while only its parent is.
    if (!cgroupFileContains(openCgroup(cgroup.get(), kFrozenChildCgroup), "cgroup.freeze", "1"))
        return killAndThaw(cgroup, sparedSince);
    // A suspended unit has no other nested cgroups. systemd may have started a command beside it.
    CgroupKillPass beside;
    beside.killMembers(cgroup);
    setCgroupFlag(cgroup, "cgroup.freeze", false);
    return {!sparesFrozen && killAndThaw(cgroup, sparedSince).isEmpty,
        beside.hasMembers || beside.isIncomplete};
}

bool isCgroupFrozen(const char *directory)
{
    return cgroupFileContains(openCgroup(AT_FDCWD, directory), "cgroup.events", "frozen 1");
}

} // namespace clustd::guard
