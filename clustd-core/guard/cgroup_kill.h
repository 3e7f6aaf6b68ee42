#pragma once

#include "util/instant.h"

#include <cstdint>
#include <functional>

#include <sys/types.h>

/// Kills and thaws cgroups (v2) without allocating memory. Thread: any.
namespace clustd::guard {

/// G10: the child of a unit's cgroup in which its processes wait while it is suspended.
inline constexpr const char *kFrozenChildCgroup = "clustd-frozen";

/// G13: identifies a unit's ExecStopPost=, which a kill spares.
struct SparedCleanUp
{
    /// A command that systemd has not reported yet began at or after this time, in clock ticks
    /// since the boot. Such new sessions are spared unless controlProcess lives. 0 spares nothing.
    std::uint64_t since = 0;
    /// The command that systemd last reported, or 0. Its descendants are spared with it.
    pid_t controlProcess = 0;
};

/// G15: how long a kill waits for a cgroup to freeze, which delays the kill of the next one. The
/// runner can wait longer on a busy host, because the guard takes over if it is late.
inline constexpr Duration kGuardFreezeTimeout = std::chrono::milliseconds(20);
inline constexpr Duration kRunnerFreezeTimeout = std::chrono::milliseconds(80);

/// G13: sends SIGKILL to each process in a cgroup and in the cgroups below it, and then thaws it.
///
/// The file cgroup.kill is used only for processes that the caller may not signal. Since Linux
/// 5.14, it misses a process whose main thread has ended. From 6.12.16 to 6.12.113, it also kills
/// every process that is later started in the cgroup.
///
/// @return true if the cgroup is empty or does not exist
bool killCgroupOnce(
    const char *directory, SparedCleanUp spared = {}, Duration freezeTimeout = kGuardFreezeTimeout);

struct UnitKillResult
{
    bool isEmpty = false;
    bool wasRunning = false; ///< There was a process outside kFrozenChildCgroup.
    bool isRemoved = false; ///< systemd removes a unit's cgroup only after its ExecStopPost=.
    bool hadLiveProcess = false; ///< A process had been neither killed nor exiting.
};

/// Like killCgroupOnce(), for a unit that may be suspended.
/// @param sparesFrozen leaves the processes in kFrozenChildCgroup alive and frozen
UnitKillResult killUnitOnce(const char *directory, SparedCleanUp spared, bool sparesFrozen);

/// G15: whether isOnlyReleasingMemory() holds for every process in and below the cgroup.
/// @param isExcused is asked about each of them first, until the result is known to be false
[[nodiscard]] bool isCgroupOnlyReleasingMemory(
    const char *directory,
    const std::function<bool(pid_t)> &isExcused = [](pid_t) { return false; });

/// Whether the kernel reports all processes of the cgroup as frozen.
[[nodiscard]] bool isCgroupFrozen(const char *directory);

} // namespace clustd::guard
