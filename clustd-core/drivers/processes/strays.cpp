#include "drivers/processes/strays.h"

#include "drivers/contract/process_scope.h"
#include "drivers/processes/check_processes.h"
#include "drivers/processes/driver_processes.h"
#include "drivers/processes/orphans.h"
#include "guard/limit_mark.h"

#include <mutex>

#include <unistd.h>

namespace clustd::drivers {
namespace {

constexpr qsizetype kTidyAt = 256;

struct Kept
{
    std::mutex mutex;
    QHash<pid_t, quint64> starts; ///< By number
    qsizetype tidyAt = kTidyAt;

    static Kept &all()
    {
        static Kept kept;
        return kept;
    }
};

bool isKept(const Process &process)
{
    Kept &kept = Kept::all();
    const std::lock_guard lock(kept.mutex);
    const auto known = kept.starts.constFind(process.pid);
    return known != kept.starts.constEnd() && *known == process.startTicks;
}

} // namespace

void noteKept(pid_t pid, quint64 startTicks)
{
    Kept &kept = Kept::all();
    const std::lock_guard lock(kept.mutex);
    kept.starts.insert(pid, startTicks);
    if (kept.starts.size() < kept.tidyAt)
        return;
    kept.starts.removeIf([](const std::pair<const pid_t &, quint64 &> &one) {
        const std::optional<Process> process = readProcess(one.first);
        return !process || process->startTicks != one.second;
    });
    kept.tidyAt = kept.starts.size() * 2 + kTidyAt;
}

QList<Process> findStrays(quint64 since)
{
    const auto isOfDriver = [](pid_t child) { return guard::readDriverLimitMark(child) != 0; };
    const Processes family = readProcessTrees({.skipsChild = isOfDriver}).all;
    const pid_t self = ::getpid();
    QList<Process> strays;
    for (const Process &process : family) {
        if (process.parent == self && !process.isDead() && process.startTicks >= since
            && !isAwaited(process.pid) && !isKept(process) && !isHungCheck(process.pid)
            && !hasMark(process.pid, QByteArray(DriverProcesses::kMarkName) + '=')
            && !controlGroupOf(process.pid).contains(QByteArray("/") + ProcessScope::kCgroupPrefix))
            strays += process;
    }
    return strays;
}

} // namespace clustd::drivers
