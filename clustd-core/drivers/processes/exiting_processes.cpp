#include "drivers/processes/exiting_processes.h"

#include "guard/cgroup_kill.h"
#include "guard/memory_release.h"
#include "guard/process_scan.h"
#include "util/clock.h"

#include <algorithm>
#include <map>
#include <mutex>
#include <optional>

namespace clustd::drivers {
namespace {

constexpr Duration kDismissedExitTimeout = std::chrono::minutes(1);
constexpr Duration kCrowdSampleLifetime = std::chrono::seconds(1);

struct DismissedProcesses
{
    std::mutex mutex;
    std::map<pid_t, Instant> forgetAt;
    std::map<pid_t, Instant> excusedUntil;

    [[nodiscard]] bool isExcused(pid_t pid) const
    {
        const auto entry = excusedUntil.find(pid);
        return entry != excusedUntil.end() && clusterNow() < entry->second;
    }

    static DismissedProcesses &instance()
    {
        static DismissedProcesses dismissed;
        return dismissed;
    }
};

} // namespace

void recordKilledWhileFrozen(const QList<pid_t> &members)
{
    if (members.size() <= kCrowdMin || std::ranges::any_of(members, guard::mayWriteToSharedMount))
        return;
    DismissedProcesses &dismissed = DismissedProcesses::instance();
    const std::lock_guard lock(dismissed.mutex);
    const Instant now = clusterNow();
    std::erase_if(dismissed.excusedUntil, [now](const auto &entry) { return entry.second < now; });
    for (const pid_t pid : members)
        dismissed.excusedUntil[pid] = now + kCrowdSampleLifetime;
}

bool areKilledWhileFrozen(const QList<pid_t> &members)
{
    DismissedProcesses &dismissed = DismissedProcesses::instance();
    const std::lock_guard lock(dismissed.mutex);
    return !members.isEmpty() && std::ranges::all_of(members, [&dismissed](pid_t pid) {
        return dismissed.isExcused(pid);
    });
}

bool dismissIfOnlyReleasingMemory(QList<pid_t> processes, const QList<QByteArray> &cgroups)
{
    DismissedProcesses &dismissed = DismissedProcesses::instance();
    const std::lock_guard lock(dismissed.mutex);
    const auto mayWork = [&dismissed](pid_t pid) {
        return pid <= 0 || !(dismissed.isExcused(pid) || guard::isOnlyReleasingMemory(pid));
    };
    if (std::ranges::any_of(processes, mayWork))
        return false;
    const auto inspect = [&](pid_t pid) {
        processes += pid;
        return dismissed.isExcused(pid);
    };
    for (const QByteArray &cgroup : cgroups) {
        if (!cgroup.isEmpty() && !guard::isCgroupOnlyReleasingMemory(cgroup.constData(), inspect))
            return false;
    }
    for (const pid_t pid : std::as_const(processes))
        dismissed.forgetAt[pid] = clusterNow() + kDismissedExitTimeout;
    return true;
}

bool isDismissedProcessLeft()
{
    DismissedProcesses &dismissed = DismissedProcesses::instance();
    const std::lock_guard lock(dismissed.mutex);
    std::erase_if(dismissed.forgetAt, [](const auto &entry) {
        const std::optional<guard::ProcessStat> process = guard::readProcessStat(entry.first);
        return !process || !(process->isExiting || process->isKilled) || process->isDead()
            || clusterNow() >= entry.second;
    });
    return !dismissed.forgetAt.empty();
}

} // namespace clustd::drivers
