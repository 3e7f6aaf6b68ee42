#pragma once

#include "drivers/container/container.h"
#include "guard/fence_plan.h"

#include <QByteArray>

#include <csignal>

namespace clustd::drivers {

/// The processes of containers, as the kernel knows them: whether Docker answers or not. When the
/// first one of a container ends, the kernel ends the others, unless it shares its process numbers
/// with the host; those are in its control group.
class ContainerProcesses
{
public:
    /// Those of @p containers that run. @return whether they are others than before
    bool update(const Containers &containers);
    /// Looks for those of the containers @p ids in /proc.
    void findInProc(const QStringList &ids);

    [[nodiscard]] bool isAnyAlive() const;
    [[nodiscard]] bool isContainerAlive(const QString &id) const;
    /// Asks each first one to end, by the signal that it knows.
    void sendStopSignal() const;
    /// SIGKILL to all. Does not wait.
    void kill() const;
    /// The cgroups of those that run. An entry is empty where the kernel names none.
    [[nodiscard]] QList<QByteArray> cgroups() const;
    /// False if it does not fit.
    [[nodiscard]] bool addFence(guard::FencePlan &plan) const;

private:
    struct InitProcess
    {
        QString id; ///< Of the container
        pid_t pid = 0;
        quint64 startTicks = 0;
        QByteArray group; ///< Directory; empty: the kernel does not say
        int stopSignal = SIGTERM;

        friend bool operator==(const InitProcess &, const InitProcess &) = default;
    };
    void add(const QString &id, pid_t pid, int stopSignal = SIGTERM);
    static void signal(const InitProcess &init, int signal);
    [[nodiscard]] static bool isAlive(const InitProcess &init);

    QList<InitProcess> m_initProcesses;
};

} // namespace clustd::drivers
