#include "commands/fence_unit.h"

#include "drivers/processes/process_table.h"
#include "guard/process_scan.h"
#include "plan_directory.h"
#include "util/clock.h"
#include "util/process_stat.h"
#include "util/read_file.h"

#include <QList>

#include <algorithm>
#include <map>
#include <thread>

#include <unistd.h>

namespace clustd::daemon {
namespace {

/// A process that may not be killed and keeps forking must not hold up the fence plan.
constexpr int kUnitKillPassesMax = 20;
constexpr std::chrono::milliseconds kUnitExitPollInterval{5};

using StartTicksByPid = std::map<pid_t, quint64>;

/// This includes a shell or a pipeline around this process. Fence commands have their own groups.
bool isOfThisCommandLine(const Process &process)
{
    return process.group == ::getpgrp() || process.group == ::getsid(0);
}

/// Returns true if it found a process that was not in @p killed yet, and may thus have forked.
bool killUnitOnce(const QByteArray &serviceCgroup, StartTicksByPid &killed)
{
    bool hasFoundMore = false;
    for (const pid_t pid : allProcessIds()) {
        if (!isInServiceCgroup(readProcFile(pid, "cgroup"), serviceCgroup))
            continue;
        const std::optional<Process> process = readProcess(pid);
        if (process && isOfThisCommandLine(*process))
            continue;
        if (process)
            guard::killProcessOnce(pid, process->startTicks);
        if (!process || killed.insert_or_assign(pid, process->startTicks).second)
            hasFoundMore = true;
    }
    return hasFoundMore;
}

} // namespace

/// systemd.exec(5): ExecStop= also gets SERVICE_RESULT, but it runs while the main process lives.
bool isAfterEndOfUnit()
{
    const pid_t mainPid = qEnvironmentVariableIntValue("MAINPID");
    return qEnvironmentVariableIsSet("SERVICE_RESULT") && !runtimeDirectory().isEmpty()
        && (mainPid == 0 || drivers::isKilled(mainPid));
}

QByteArray serviceCgroupIn(const QByteArray &cgroups)
{
    for (QByteArray line : cgroups.split('\n')) {
        // With Delegate=, systemd runs the unit's stop commands in this child.
        if (const QByteArrayView child = "/.control"; line.endsWith(child))
            line.chop(child.size());
        // Version 1 has a named hierarchy for systemd. A user manager contains other services.
        const bool isOfSystemd = line.startsWith("0::") || line.contains(":name=systemd:");
        const QByteArray name = line.mid(line.lastIndexOf('/') + 1);
        if (isOfSystemd && name.endsWith(".service") && !name.startsWith("user@"))
            return line;
    }
    return {};
}

bool isInServiceCgroup(const QByteArray &cgroups, const QByteArray &serviceCgroup)
{
    return std::ranges::any_of(cgroups.split('\n'), [&serviceCgroup](const QByteArray &line) {
        return line == serviceCgroup || line.startsWith(serviceCgroup + '/');
    });
}

void killRestOfEndedUnit(Duration exitTimeout)
{
    const QByteArray serviceCgroup = serviceCgroupIn(readProcFile(::getpid(), "cgroup"));
    if (!isAfterEndOfUnit() || serviceCgroup.isEmpty())
        return;
    StartTicksByPid killed;
    for (int pass = 0; pass < kUnitKillPassesMax; ++pass) {
        if (!killUnitOnce(serviceCgroup, killed))
            break;
    }
    const Instant deadline = clusterNow() + exitTimeout;
    for (const auto &[pid, startTicks] : killed) {
        while (clusterNow() < deadline && !guard::killProcessOnce(pid, startTicks))
            std::this_thread::sleep_for(kUnitExitPollInterval);
    }
}

} // namespace clustd::daemon
