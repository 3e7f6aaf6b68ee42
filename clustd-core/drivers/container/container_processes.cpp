#include "drivers/container/container_processes.h"

#include "drivers/processes/process_table.h"
#include "drivers/systemd/control_group.h"

#include <algorithm>
#include <utility>

namespace clustd::drivers {

void ContainerProcesses::add(const QString &id, pid_t pid, int stopSignal)
{
    const std::optional<Process> process = readProcess(pid);
    if (!process || process->isDead())
        return;
    const QByteArray group = controlGroupOf(pid);
    // A number that was given away again leads elsewhere.
    const bool isOurs = group.contains(id.toLatin1());
    m_all += First{id, pid, process->startTicks,
        isOurs ? controlGroupDirectory(QString::fromUtf8(group)) : QByteArray(), stopSignal};
}

bool ContainerProcesses::take(const Containers &containers)
{
    const QList<First> before = std::exchange(m_all, {});
    for (const Container &one : containers) {
        if (one.isRunning())
            add(one.id, one.pid, one.stopSignal);
    }
    return m_all != before;
}

void ContainerProcesses::find(const QStringList &ids)
{
    m_all.clear();
    const Processes all = readAllProcesses();
    for (const Process &process : all) {
        const QByteArray group = controlGroupOf(process.pid);
        for (const QString &id : ids) {
            if (group.contains(id.toLatin1()) && !isLeft(id))
                add(id, process.pid);
        }
    }
}

bool ContainerProcesses::isAlive(const First &first)
{
    const std::optional<Process> now = readProcess(first.pid);
    return (now && now->startTicks == first.startTicks && !now->isDead())
        || isControlGroupUsed(first.group);
}

bool ContainerProcesses::isAnyLeft() const
{
    return std::any_of(m_all.begin(), m_all.end(), isAlive);
}

bool ContainerProcesses::isLeft(const QString &id) const
{
    return std::any_of(m_all.begin(), m_all.end(),
        [&id](const First &first) { return first.id == id && isAlive(first); });
}

void ContainerProcesses::signal(const First &first, int signal)
{
    const std::optional<Process> now = readProcess(first.pid);
    if (now && now->startTicks == first.startTicks)
        ::kill(first.pid, signal);
}

void ContainerProcesses::askToEnd() const
{
    for (const First &first : m_all)
        signal(first, first.stopSignal);
}

void ContainerProcesses::kill() const
{
    for (const First &first : m_all)
        signal(first, SIGKILL);
    for (const First &first : m_all) {
        if (!first.group.isEmpty())
            killControlGroup(first.group);
    }
}

QList<QByteArray> ContainerProcesses::cgroups() const
{
    QList<QByteArray> groups;
    for (const First &first : m_all) {
        if (isAlive(first))
            groups += first.group;
    }
    return groups;
}

bool ContainerProcesses::addFence(guard::FencePlan &plan) const
{
    return std::all_of(m_all.begin(), m_all.end(), [&plan](const First &first) {
        return (first.group.isEmpty() || plan.killCgroup(first.group.toStdString()))
            && plan.killProcess(first.pid, first.startTicks);
    });
}

} // namespace clustd::drivers
