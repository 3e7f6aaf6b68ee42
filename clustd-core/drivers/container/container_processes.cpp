#include "drivers/container/container_processes.h"

#include "drivers/processes/control_group.h"
#include "drivers/processes/exiting_processes.h"
#include "drivers/processes/process_table.h"

#include <algorithm>

namespace clustd::drivers {

void ContainerProcesses::trackInitProcess(const QString &id, pid_t pid, int stopSignal)
{
    const std::optional<Process> process = readProcess(pid);
    if (!process || process->isDead()
        || std::ranges::count(m_initProcesses, pid, &InitProcess::pid) > 0)
        return;
    const QByteArray group = controlGroupOf(pid);
    // Use the cgroup only if its path contains the container ID. If another process has reused the
    // PID, the cgroup belongs to that process and must not be killed.
    const bool isContainerCgroup = group.contains(id.toLatin1());
    m_initProcesses += InitProcess{id, pid, process->startTicks,
        isContainerCgroup ? controlGroupDirectory(QString::fromUtf8(group)) : QByteArray(),
        stopSignal};
}

void ContainerProcesses::track(const Containers &containers)
{
    m_initProcesses.removeIf([&](const InitProcess &init) {
        return !isAlive(init) || containerWithId(containers, init.containerId).isRunning();
    });
    for (const Container &one : runningContainersOf(containers))
        trackInitProcess(one.id, one.pid, one.stopSignal);
}

void ContainerProcesses::trackUnlisted(const ContainerRecords &records)
{
    const QMap<QString, pid_t> running = records.running();
    for (const auto &[id, pid] : running.asKeyValueRange()) {
        const qsizetype trackedBefore = m_initProcesses.size();
        if (controlGroupOf(pid).contains(id.toLatin1()))
            trackInitProcess(id, pid);
        if (m_initProcesses.size() > trackedBefore)
            m_initProcesses.last().isUnlistedOneOff = records.isOneOff(id);
    }
}

QStringList ContainerProcesses::unlistedOneOffIds() const
{
    QStringList ids;
    for (const InitProcess &init : m_initProcesses) {
        if (init.isUnlistedOneOff)
            ids += init.containerId;
    }
    return ids;
}

void ContainerProcesses::trackByScanningProc(const QStringList &ids)
{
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

QStringList ContainerProcesses::aliveIds() const
{
    QStringList ids;
    for (const InitProcess &init : m_initProcesses) {
        if (isAlive(init))
            ids += init.containerId;
    }
    return ids;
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
    for (const InitProcess &init : m_initProcesses) {
        // G15: the cgroup can be frozen only before any other signal.
        if (!init.cgroupPath.isEmpty())
            killControlGroup(init.cgroupPath);
        sendSignal(init, SIGKILL);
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
