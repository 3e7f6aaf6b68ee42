#include "guard/mount_users.h"

#include "guard/directory_entries.h"
#include "guard/mount_lines.h"
#include "util/clock.h"
#include "util/descriptor.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <climits>
#include <cstdlib>
#include <optional>
#include <set>
#include <thread>
#include <utility>

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

namespace clustd::guard {
namespace {

using namespace std::chrono_literals;

constexpr Duration kUserExitPollInterval = 2ms;
constexpr Duration kNewUserPollInterval = 100ms;
constexpr const char *kEssentialMarker = "clustd-essential";

std::string procFile(pid_t pid, std::string_view name)
{
    return "/proc/" + std::to_string(pid) + '/' + std::string(name);
}

std::string readOfProcess(pid_t pid, const char *name)
{
    return readToEnd(Descriptor(openOfProcess(pid, name, O_RDONLY)).get());
}

/// Returns an empty text, and sets errno, if the link cannot be read.
std::string linkTarget(const std::string &path)
{
    std::array<char, PATH_MAX> target{};
    const ssize_t size = readlink(path.c_str(), target.data(), target.size());
    return {target.data(), std::size_t(std::max<ssize_t>(size, 0))};
}

std::string withoutOctalEscapes(std::string_view path)
{
    std::string plain;
    for (std::size_t at = 0; at < path.size(); ++at) {
        if (path[at] == '\\' && at + 3 < path.size()) {
            plain += char(std::strtol(std::string(path.substr(at + 1, 3)).c_str(), nullptr, 8));
            at += 3;
        } else {
            plain += path[at];
        }
    }
    return plain;
}

/// Converts the hexadecimal "MAJOR:MINOR" of /proc/PID/maps to the decimal form of mountinfo.
std::string decimalDevice(const std::string &device)
{
    const auto decimal = [&device](std::size_t at) {
        return std::to_string(std::strtoul(device.substr(at).c_str(), nullptr, 16));
    };
    return decimal(0) + ':' + decimal(device.find(':') + 1);
}

using LinkVisitor = std::function<void(const std::string &link, const std::string &target)>;

/// Visits the links in /proc/PID to the directories, the program and the open files of a process.
void forEachLink(pid_t pid, const LinkVisitor &visit)
{
    const std::string directory = procFile(pid, "fd");
    std::optional<ScopedProcessOwner> owner;
    if (faccessat(AT_FDCWD, directory.c_str(), R_OK, AT_EACCESS) != 0)
        owner.emplace(pid);
    const auto inspect
        = [&](const std::string &link) { visit(link, linkTarget(procFile(pid, link))); };
    for (const char *link : {"cwd", "root", "exe"})
        inspect(link);
    const Descriptor files(::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    forEachEntry(files.get(), [&inspect](const char *name, int type) {
        if (type == DT_LNK)
            inspect(std::string("fd/") + name);
    });
}

bool isMarkedEssential(pid_t pid)
{
    const std::string marker = std::string("/memfd:") + kEssentialMarker + " (deleted)";
    bool isMarked = false;
    forEachLink(pid, [&](const std::string &, const std::string &target) {
        isMarked = isMarked || target == marker;
    });
    return isMarked;
}

/// umount may open the mount point. The cgroup of a mount unit can also hold a FUSE client.
bool isUnmountOfSystemd(pid_t pid)
{
    const std::string cgroups = readOfProcess(pid, "cgroup");
    return cgroups.find(".mount\n") != std::string::npos
        && linkTarget(procFile(pid, "exe")).ends_with("/umount");
}

bool isNeverKilled(pid_t pid)
{
    // The runner and the guard are ancestors of the search, so they do not depend on the marker. An
    // administrator's shell may be an ancestor too, but runs another program.
    const std::optional<ProcessStat> self = readProcessStat(getpid());
    const bool isOwnAncestor = self && isDescendant(*self, pid)
        && linkTarget(procFile(pid, "exe")) == linkTarget(procFile(getpid(), "exe"));
    return pid == 1 || pid == getpid() || isOwnAncestor || isMarkedEssential(pid)
        || isUnmountOfSystemd(pid);
}

} // namespace

void markProcessEssential()
{
    // The descriptor stays open for the life of the process.
    [[maybe_unused]] static const int marker = memfd_create(kEssentialMarker, MFD_CLOEXEC);
}

MountUsers::MountUsers(std::string path)
    : m_path(std::move(path))
    , m_mounts(selectMounts())
{
    if (!m_mounts.empty())
        return;
    // The path may lead through a symbolic link. O_PATH sends no request to the file system.
    const Descriptor directory(::open(m_path.c_str(), O_PATH | O_CLOEXEC));
    m_path = linkTarget("/proc/self/fd/" + std::to_string(directory.get()));
    m_mounts = selectMounts();
}

std::vector<MountUsers::Mount> MountUsers::readMounts(pid_t pid)
{
    std::vector<Mount> mounts;
    forEachMountLine(pid, [&mounts](const MountLine &line) {
        mounts.push_back(
            {std::string(line.id), std::string(line.parentId), std::string(line.device),
                std::string(line.root), withoutOctalEscapes(line.mountPoint)});
    });
    return mounts;
}

/// clustd's sandbox may hide a mount that systemd has made, so PID 1's table counts too.
std::vector<MountUsers::Mount> MountUsers::selectMounts() const
{
    std::vector<Mount> selected;
    if (m_path == "/")
        return selected;
    for (const pid_t pid : {getpid(), pid_t{1}}) {
        const std::vector<Mount> table = readMounts(pid);
        const auto top = std::ranges::find_if(table, [&](const Mount &mount) {
            return mount.mountPoint == m_path
                && std::ranges::none_of(table, [&](const Mount &other) {
                       return other.parentId == mount.id && other.mountPoint == m_path;
                   });
        });
        if (top == table.end())
            continue;
        selected.push_back(*top);
        for (std::size_t parent = selected.size() - 1; parent < selected.size(); ++parent) {
            for (const Mount &mount : table) {
                if (mount.parentId == selected[parent].id)
                    selected.push_back(mount);
            }
        }
    }
    return selected;
}

bool MountUsers::isSelected(const Mount &mount) const
{
    return std::ranges::any_of(m_mounts, [&mount](const Mount &own) {
        return own.device == mount.device && own.root == mount.root
            && own.mountPoint == mount.mountPoint;
    });
}

bool MountUsers::isBelowPath(std::string_view file) const
{
    return file.starts_with(m_path) && (file.size() == m_path.size() || file[m_path.size()] == '/');
}

/// The path of a file proves nothing, because the mount may cover it, or a container may have a
/// directory of the same name. The table of a process in a chroot omits its mount, so other tables
/// are searched as well.
bool MountUsers::isOnMount(pid_t pid, const std::string &link) const
{
    const Descriptor file(openOfProcess(pid, link.c_str(), O_PATH));
    const std::string path = "/proc/self/fdinfo/" + std::to_string(file.get());
    const std::string info
        = readToEnd(Descriptor(::open(path.c_str(), O_RDONLY | O_CLOEXEC)).get());
    const std::string_view id = valueAfter(info, "mnt_id:\t");
    return std::ranges::any_of(std::array{pid, getpid(), pid_t{1}}, [&](pid_t owner) {
        return std::ranges::any_of(readMounts(owner),
            [&](const Mount &mount) { return mount.id == id && isSelected(mount); });
    });
}

bool MountUsers::hasFileOnMount(pid_t pid)
{
    std::vector<std::string> links;
    forEachLink(pid, [&](const std::string &link, const std::string &target) {
        m_wasDenied = m_wasDenied || (target.empty() && errno == EACCES);
        if (isBelowPath(target))
            links.push_back(link);
    });
    return std::ranges::any_of(
        links, [&](const std::string &link) { return isOnMount(pid, link); });
}

/// The kernel names no mount for a mapping, so its path and its device must both match a mount that
/// the process sees.
bool MountUsers::hasMappingOnMount(pid_t pid) const
{
    const std::string maps = readOfProcess(pid, "maps");
    const std::string prefix = ' ' + m_path + '/';
    std::set<std::string> devices;
    for (std::size_t at = maps.find(prefix); at != std::string::npos;
         at = maps.find(prefix, at + 1)) {
        // proc(5): addresses permissions offset major:minor inode path
        const std::size_t line = maps.rfind('\n', at) + 1;
        const std::size_t device = maps.rfind(' ', maps.find(':', line)) + 1;
        if (maps.find('/', line) == at + 1)
            devices.insert(decimalDevice(maps.substr(device, at - device)));
    }
    return !devices.empty() && std::ranges::any_of(readMounts(pid), [&](const Mount &mount) {
        return devices.contains(mount.device) && isSelected(mount);
    });
}

void MountUsers::forEachUser(Search search, const std::function<void(const User &)> &visit)
{
    if (m_mounts.empty())
        return;
    forEachNumberedEntry("/proc", [&](pid_t pid) {
        if (!(search == Search::Files ? hasFileOnMount(pid) : hasMappingOnMount(pid)))
            return;
        const std::optional<ProcessStat> process = readProcessStat(pid);
        std::string name = readOfProcess(pid, "comm");
        if (!process || name.empty())
            return;
        name.pop_back();
        if (!isNeverKilled(pid))
            visit({*process, name});
    });
}

std::vector<MountUsers::User> MountUsers::find(const std::function<bool(const User &)> &isCounted)
{
    std::vector<User> users;
    const auto add = [&](const User &user) {
        if (!isCounted || isCounted(user))
            users.push_back(user);
    };
    for (const Search search : {Search::Files, Search::Mappings}) {
        if (users.empty())
            forEachUser(search, add);
    }
    return users;
}

void MountUsers::killWhile(Spared spared, RunningStops &stops,
    const std::function<bool()> &isWanted, const std::function<void()> &reportFree,
    const std::function<void(const User &)> &reportKill)
{
    std::vector<ProcessStat> dying;
    std::vector<User> holding;
    const auto killUser = [&](const User &user) {
        const ProcessStat &process = user.process;
        const bool isSpared
            = process.start >= spared.since && isDescendant(process, spared.ancestor);
        // A search may have blocked until the next tenure.
        if (isSpared || process.isEnding || !isWanted())
            return;
        if (process.start >= stops.since) {
            if (const Instant now = clusterNow(); now < stops.sparedUntil.load()) {
                stops.heldAt = now;
                return holding.push_back(user);
            }
            ++stops.kills;
        }
        reportKill(user);
        killProcessOnce(process.pid, process.start);
        dying.push_back(process);
    };
    while (isWanted()) {
        forEachUser(Search::Files, killUser);
        forEachUser(Search::Mappings, killUser);
        const bool wasHeld = !holding.empty();
        while (!holding.empty()) {
            std::this_thread::sleep_for(kUserExitPollInterval);
            for (const User &user : std::exchange(holding, {})) {
                const std::optional<ProcessStat> process = readProcessStat(user.process.pid);
                if (process && process->start == user.process.start)
                    killUser({*process, user.name});
            }
        }
        if (wasHeld)
            continue;
        for (Duration waited{}; waited < kNewUserPollInterval; waited += kUserExitPollInterval) {
            std::erase_if(dying, [](const ProcessStat &process) {
                return killProcessOnce(process.pid, process.start);
            });
            if (dying.empty())
                break;
            std::this_thread::sleep_for(kUserExitPollInterval);
        }
        if (dying.empty())
            reportFree();
        std::this_thread::sleep_for(kNewUserPollInterval);
    }
}

} // namespace clustd::guard
