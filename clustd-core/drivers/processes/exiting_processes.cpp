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

struct DismissedProcesses
{
    std::mutex mutex;
    std::map<pid_t, Instant> forgetAt;

    static DismissedProcesses &instance()
    {
        static DismissedProcesses dismissed;
        return dismissed;
    }
};

} // namespace

bool dismissIfOnlyReleasingMemory(QList<pid_t> processes, const QList<QByteArray> &cgroups)
{
    const auto mayWork = [](pid_t pid) { return pid <= 0 || !guard::isOnlyReleasingMemory(pid); };
    if (std::ranges::any_of(processes, mayWork))
        return false;
    for (const QByteArray &cgroup : cgroups) {
        if (cgroup.isEmpty())
            continue;
        if (!guard::isCgroupOnlyReleasingMemory(cgroup.constData()))
            return false;
        guard::forEachExitingMember(
            cgroup.constData(), [&processes](pid_t pid) { processes += pid; });
    }
    DismissedProcesses &dismissed = DismissedProcesses::instance();
    const std::lock_guard lock(dismissed.mutex);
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
        return !process || !process->isExiting || process->isDead() || clusterNow() >= entry.second;
    });
    return !dismissed.forgetAt.empty();
}

} // namespace clustd::drivers
