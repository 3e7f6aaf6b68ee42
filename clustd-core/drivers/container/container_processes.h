#pragma once

#include "drivers/container/container_records.h"
#include "guard/fence_plan.h"

#include <QByteArray>

#include <csignal>

namespace clustd::drivers {

/// Tracks the processes of containers by asking the kernel, which works even if Docker does not
/// respond. Tracking a container's init process is usually enough, because the kernel kills the
/// other processes when init exits. If a container shares the host's PID namespace, its processes
/// are found through its cgroup.
class ContainerProcesses
{
public:
    /// Tracks the given containers that are running, and forgets processes that have ended.
    void track(const Containers &containers);
    /// Also tracks the containers that have started since Docker last listed them.
    void trackUnlisted(const ContainerRecords &records);
    /// Searches /proc for the processes of the containers with the given IDs, and tracks them.
    void trackByScanningProc(const QStringList &ids);

    [[nodiscard]] QStringList aliveIds() const;
    /// The one-off containers that trackUnlisted() has found.
    [[nodiscard]] QStringList unlistedOneOffIds() const;
    /// Applies dismissIfOnlyReleasingMemory() to all containers.
    [[nodiscard]] bool dismissIfExiting() const;
    /// Sends each container's stop signal to its init process.
    void sendStopSignal() const;
    /// Sends SIGKILL to all processes of the containers. Does not wait for them to exit.
    void kill() const;
    /// The cgroups of the running containers. An entry is empty if the cgroup is unknown.
    [[nodiscard]] QList<QByteArray> cgroups() const;
    /// Adds steps that kill the containers to the fence plan, the list of actions that the guard
    /// process runs to fence this machine. Returns false if the plan is full.
    [[nodiscard]] bool addToFencePlan(guard::FencePlan &plan) const;

private:
    struct InitProcess
    {
        QString containerId; ///< The container's ID.
        pid_t pid = 0;
        quint64 startTicks = 0;
        QByteArray cgroupPath; ///< The cgroup's directory; empty if unknown.
        int stopSignal = SIGTERM;
        bool isUnlistedOneOff = false;
    };
    [[nodiscard]] bool isContainerAlive(const QString &id) const;
    void trackInitProcess(const QString &id, pid_t pid, int stopSignal = SIGTERM);
    static void sendSignal(const InitProcess &init, int signal);
    [[nodiscard]] static bool isAlive(const InitProcess &init);

    QList<InitProcess> m_initProcesses;
};

} // namespace clustd::drivers
