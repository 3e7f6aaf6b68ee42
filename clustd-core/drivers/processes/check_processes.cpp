#include "drivers/processes/check_processes.h"

#include "drivers/processes/child_process.h"
#include "drivers/processes/driver_processes.h"
#include "drivers/processes/process_table.h"

#include <QHash>
#include <QSet>

#include <unistd.h>

namespace clustd::drivers {
namespace {

/// A process that may not be killed and keeps forking must not block the drivers' thread.
constexpr int kCheckKillPassesMax = 8;

/// Returns true if it found a process that was not in @p killed yet, and may thus have forked.
bool killCheckRunOnce(quint64 since, guard::CheckTag tag, QSet<pid_t> &killed)
{
    const qsizetype before = killed.size();
    const auto isOlder
        = [since](pid_t child) { return DriverProcesses::startTicks(child) < since; };
    const Processes descendants = readProcessTrees({.skipsChild = isOlder}).all;
    for (const Process &process : descendants) {
        if (process.startTicks < since || killed.contains(process.pid))
            continue;
        if (const auto stat = guard::readProcessStat(process.pid); stat && stat->checkTag == tag) {
            guard::killProcessOnce(stat->pid, stat->start);
            killed.insert(stat->pid);
        }
    }
    return killed.size() > before;
}

} // namespace

guard::CheckTag checkTagOf(const ChildSpec &spec)
{
    std::size_t hash = qHash(spec.argv);
    for (const QByteArray &entry : spec.environment) {
        // The end of the mark and clustd's other variables differ from run to run.
        if (entry.startsWith(DriverProcesses::kMarkName))
            hash = qHashMulti(hash, entry.left(entry.lastIndexOf('/')));
        else if (!entry.startsWith("CLUSTD_") && !entry.startsWith("OCF_RESKEY_CRM_meta_"))
            hash = qHashMulti(hash, entry);
    }
    return guard::makeCheckTag(hash);
}

bool isCheckProcess(pid_t pid)
{
    const auto stat = guard::readProcessStat(pid);
    return stat && stat->checkTag != 0;
}

bool isHungCheck(pid_t pid)
{
    const auto stat = guard::readProcessStat(pid);
    return stat && stat->isHungCheck();
}

std::optional<guard::ProcessStat> findEndingCheck(guard::CheckTag tag)
{
    for (const pid_t pid : childrenOf(::getpid())) {
        const auto stat = guard::readProcessStat(pid);
        if (stat && stat->checkTag == tag && stat->isEnding && !stat->isDead())
            return stat;
    }
    return std::nullopt;
}

void killCheckRun(pid_t leader, guard::CheckTag tag)
{
    const quint64 since = DriverProcesses::startTicks(leader);
    QSet<pid_t> killed;
    for (int pass = 0; pass < kCheckKillPassesMax; ++pass) {
        if (!killCheckRunOnce(since, tag, killed))
            break;
    }
}

} // namespace clustd::drivers
