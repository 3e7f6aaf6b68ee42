#pragma once

#include "util/instant.h"

#include <cstdint>
#include <functional>
#include <string_view>

#include <sys/types.h>

/// G15: recognises killed processes that only return their memory, which can take seconds. Such a
/// process does no more work, but still holds its files, locks and ports. Nothing here allocates.
namespace clustd::guard {

struct ProcessStat;

/// An extended attribute of a cgroup, with a time in clock ticks. Each member that started before
/// that time was frozen, and received SIGKILL before the thaw. The kernel's own report of the
/// frozen state ends as soon as one of them runs to its exit.
inline constexpr const char *kKilledFrozenAttribute = "user.clustd.killed_frozen";
/// Returns that time, or 0.
[[nodiscard]] std::uint64_t readKilledFrozenTime(const char *directory);

/// Whether the process, this process or PID 1 sees a writable network, cluster or FUSE mount.
[[nodiscard]] bool mayWriteToSharedMount(pid_t pid);

/// Whether the process is gone, or each of its threads has exited or was killed while frozen, and
/// none of them waits for I/O. A process that can still write to a network, cluster or FUSE mount
/// counts as running. Runner, guard and fencer all rely on this one rule.
/// @param killedFrozenAt readKilledFrozenTime() of the process's cgroup, or 0 to look that up
[[nodiscard]] bool isOnlyReleasingMemory(pid_t pid, std::uint64_t killedFrozenAt = 0);
[[nodiscard]] bool isOnlyReleasingMemory(
    const ProcessStat &process, std::uint64_t killedFrozenAt = 0);

/// Calls @p visit with each process in or below a cgroup whose main thread has detached its
/// memory. Most kernels omit exiting processes from cgroup.procs. Returns false if one may have
/// been missed.
/// @param isKnown selects processes that are skipped
bool forEachExitingMember(std::string_view directory, const std::function<bool(pid_t)> &isKnown,
    const std::function<void(pid_t)> &visit);

/// Decides from repeated samples whether the processes of a fence only return their memory.
///
/// An exiting process also sleeps briefly on kernel locks, which /proc does not distinguish from
/// I/O. After a positive sample, negative ones are therefore tolerated for a limited total time.
class MemoryReleaseWatch
{
public:
    static constexpr Duration kSampleInterval = std::chrono::milliseconds(10);
    static constexpr Duration kInterruptionsMax = std::chrono::milliseconds(100);
    static constexpr Duration kReleaseTimeout = std::chrono::minutes(5);

    /// A sample scans /proc. The first call returns false, because most processes end at once.
    [[nodiscard]] bool isSampleDue(Instant now);
    void recordSample(bool isPositive, Instant now);
    [[nodiscard]] bool isReleasing() const { return m_isReleasing; }

private:
    Instant m_sampledAt = kNever;
    Instant m_firstPositiveAt = kNever;
    Duration m_interruptions{};
    bool m_wasPositive = false;
    bool m_isReleasing = false;
};

} // namespace clustd::guard
