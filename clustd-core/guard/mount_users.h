#pragma once

#include "guard/process_scan.h"
#include "util/instant.h"

#include <atomic>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include <sys/types.h>

/// G17: finds and kills the processes that keep a mount busy. The functions allocate and may block,
/// so the guard calls them only in a child process. Thread: any.
namespace clustd::guard {

/// A fence command with this entry in its environment unmounts the path that follows.
inline constexpr std::string_view kFenceMountEntry = "CLUSTD_FENCE_MOUNT=";
/// An unmount waits no longer than this for the end of the mount's users.
inline constexpr Duration kMountFreeTimeout = std::chrono::milliseconds(200);

/// Keeps the fences of all instances from killing this process and its forks. A program that one of
/// them executes is not protected.
void markProcessEssential();

/// G17: what the owner of a fence's stop commands shares with the threads or processes that free
/// mounts. A service manager may run such a command, so every process that has started during the
/// fence counts as a possible part of one.
struct RunningStops
{
    std::atomic<std::uint64_t> since = 0; ///< The start of the fence, in clock ticks.
    /// The end of the fence's fourth fifth while a stop command other than an unmount runs.
    std::atomic<Instant> sparedUntil = Instant::min();
    std::atomic<Instant> heldAt = Instant::min(); ///< When a spared process last used a mount.
    std::atomic<unsigned> kills = 0; ///< Counts the kills that may have hit a stop command.
};

/// The mount at a path, and the mounts below it, as they were when the object was created.
///
/// A process uses them if its working directory, root directory, program, an open file or a mapped
/// file is on one of them, or on its copy in another mount namespace. Other mounts of the same
/// device do not count. The root file system and a path that is not a mount point have no users.
class MountUsers
{
public:
    struct User
    {
        ProcessStat process;
        std::string name;
    };
    /// Identifies the processes of a stop command: the descendants of a process that have started
    /// at or after a time, in clock ticks.
    struct Spared
    {
        pid_t ancestor = 0;
        std::uint64_t since = 0;
    };

    explicit MountUsers(std::string path);

    /// Returns the users other than PID 1, this process and its parents in clustd, essential
    /// processes and systemd's unmount command. Mapped files are searched only if nothing else is
    /// found, because any process can block that search.
    /// @param isCounted if set, selects the users
    [[nodiscard]] std::vector<User> find(const std::function<bool(const User &)> &isCounted = {});
    /// Whether a search has met a process that it lacked the privilege to inspect.
    [[nodiscard]] bool wasDenied() const { return m_wasDenied; }

    /// Kills the users again and again, until @p isWanted returns false.
    /// @param spared the unmount's own command
    /// @param reportFree is called after each search, once the killed processes have ended
    /// @param reportKill is called once for each process, just before it is killed
    void killWhile(Spared spared, RunningStops &stops, const std::function<bool()> &isWanted,
        const std::function<void()> &reportFree,
        const std::function<void(const User &)> &reportKill);

private:
    struct Mount
    {
        std::string id;
        std::string parentId;
        /// These three are the same for the copies of a mount in all namespaces.
        std::string device;
        std::string root;
        std::string mountPoint;
    };
    enum class Search { Files, Mappings };

    [[nodiscard]] static std::vector<Mount> readMounts(pid_t pid);
    [[nodiscard]] std::vector<Mount> selectMounts() const;
    [[nodiscard]] bool isSelected(const Mount &mount) const;
    [[nodiscard]] bool isBelowPath(std::string_view file) const;
    [[nodiscard]] bool isOnMount(pid_t pid, const std::string &link) const;
    [[nodiscard]] bool hasFileOnMount(pid_t pid);
    [[nodiscard]] bool hasMappingOnMount(pid_t pid) const;
    void forEachUser(Search search, const std::function<void(const User &)> &visit);

    std::string m_path;
    std::vector<Mount> m_mounts;
    bool m_wasDenied = false;
};

} // namespace clustd::guard
