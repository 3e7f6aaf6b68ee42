#include "drivers/container/container_processes.h"

#include "drivers/processes/control_group.h"
#include "drivers/processes/exiting_processes.h"
#include "drivers/processes/process_table.h"

#include <algorithm>
#include <utility>

namespace clustd::drivers {

void ContainerProcesses::trackInitProcess(const QString &id, pid_t pid, int stopSignal)
{
    const std::optional<Process> process = readProcess(pid);
    if (!process || process->isDead())
        return;
    const QByteArray group = controlGroupOf(pid);
    // Use the cgroup only if its path contains the container ID. If another process has reused the
    // PID, the cgroup belongs to that process and must not be killed.
    const bool isContainerCgroup = group.contains(id.toLatin1());
    m_initProcesses += InitProcess{id, pid, process->startTicks,
        isContainerCgroup ? controlGroupDirectory(QString::fromUtf8(group)) : QByteArray(),
        stopSignal};
}

bool ContainerProcesses::setTrackedContainers(const Containers &containers)
{
    const QList<InitProcess> before = std::exchange(m_initProcesses, {});
    for (const Container &one : containers) {
        if (one.isRunning())
            trackInitProcess(one.id, one.pid, one.stopSignal);
    }
    return m_initProcesses != before;
}

void ContainerProcesses::trackByScanningProc(const QStringList &ids)
{
    m_initProcesses.clear();
    const Processes all = readAllProcesses();
    for (const Process &process : all) {
        const QByteArray group = controlGroupOf(process.pid);
        for (const QString &id : ids) {
            if (group.contains(id.toLatin1()) && !isContainerAlive(id))
                trackInitProcess(id, process.pid);
        }
    }
}

bool ContainerProcesses::isAlive(const InitProcess &init)
{
    const std::optional<Process> now = readProcess(init.pid);
    return (now && now->startTicks == init.startTicks && !now->isDead())
        || isControlGroupUsed(init.cgroupPath);
}

bool ContainerProcesses::isAnyAlive() const
{
    return std::any_of(m_initProcesses.begin(), m_initProcesses.end(), isAlive);
}

bool ContainerProcesses::dismissIfExiting() const
{
    // Without a cgroup, the container's other processes are unknown.
    const QList<QByteArray> groups = cgroups();
    QList<pid_t> processes;
    for (const InitProcess &init : m_initProcesses) {
        if (isAlive(init))
            processes += init.pid;
    }
    return !groups.contains(QByteArray()) && dismissIfOnlyReleasingMemory(processes, groups);
}

bool ContainerProcesses::isContainerAlive(const QString &id) const
{
    return std::any_of(m_initProcesses.begin(), m_initProcesses.end(),
        [&id](const InitProcess &init) { return init.containerId == id && isAlive(init); });
}

void ContainerProcesses::sendSignal(const InitProcess &init, int signal)
{
    const std::optional<Process> now = readProcess(init.pid);
    if (now && now->startTicks == init.startTicks)
        ::kill(init.pid, signal);
}

void ContainerProcesses::sendStopSignal() const
{
    for (const InitProcess &init : m_initProcesses)
        sendSignal(init, init.stopSignal);
}

void ContainerProcesses::kill() const
{
    for (const InitProcess &init : m_initProcesses)
        sendSignal(init, SIGKILL);
    for (const InitProcess &init : m_initProcesses) {
        if (!init.cgroupPath.isEmpty())
            killControlGroup(init.cgroupPath);
    }
}

QList<QByteArray> ContainerProcesses::cgroups() const
{
    QList<QByteArray> groups;
    for (const InitProcess &init : m_initProcesses) {
        if (isAlive(init))
            groups += init.cgroupPath;
    }
    return groups;
}

bool ContainerProcesses::addToFencePlan(guard::FencePlan &plan) const
{
    return std::all_of(
        m_initProcesses.begin(), m_initProcesses.end(), [&plan](const InitProcess &init) {
            return (init.cgroupPath.isEmpty() || plan.killCgroup(init.cgroupPath.toStdString()))
                && plan.killProcess(init.pid, init.startTicks);
        });
}

} // namespace clustd::drivers
