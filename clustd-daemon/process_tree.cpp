#include "process_tree.h"

#include "util/process_stat.h"
#include "util/read_file.h"

#include <string>
#include <vector>

#include <signal.h>

namespace clustd::daemon {

std::string nameOf(pid_t pid)
{
    const QByteArray line = readProcFile(pid, "comm");
    return line.left(line.size() - 1).toStdString();
}

pid_t childOf(pid_t parent, std::string_view name)
{
    for (const pid_t child : childrenOf(parent)) {
        if (nameOf(child) == name)
            return child;
    }
    return 0;
}

void killTree(pid_t pid)
{
    ::kill(pid, SIGSTOP);
    for (const pid_t child : childrenOf(pid))
        killTree(child);
    ::kill(pid, SIGKILL);
}

void cutPowerOf(pid_t guard)
{
    const QByteArray command = readProcFile(guard, "cmdline");
    std::vector<pid_t> fencers;
    for (const pid_t pid : allProcessIds()) {
        if (nameOf(pid) == "clustd-fencer" && readProcFile(pid, "cmdline") == command)
            fencers.push_back(pid);
    }
    for (const pid_t fencer : fencers)
        ::kill(fencer, SIGSTOP);
    killTree(guard);
    for (const pid_t fencer : fencers)
        ::kill(fencer, SIGKILL);
}

bool isStopped(pid_t pid)
{
    return readProcess(pid).value_or(Process()).state == 'T';
}

} // namespace clustd::daemon
