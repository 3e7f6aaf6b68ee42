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
    bool take(const Containers &containers);
    /// Looks for those of the containers @p ids in /proc.
    void find(const QStringList &ids);

    [[nodiscard]] bool isAnyLeft() const;
    [[nodiscard]] bool isLeft(const QString &id) const;
    /// Asks each first one to end, by the signal that it knows.
    void askToEnd() const;
    /// SIGKILL to all. Does not wait.
    void kill() const;
    /// The cgroups of those that run. An entry is empty where the kernel names none.
    [[nodiscard]] QList<QByteArray> cgroups() const;
    /// False if it does not fit.
    [[nodiscard]] bool addFence(guard::FencePlan &plan) const;

private:
    struct First
    {
        QString id; ///< Of the container
        pid_t pid = 0;
        quint64 startTicks = 0;
        QByteArray group; ///< Directory; empty: the kernel does not say
        int stopSignal = SIGTERM;

        friend bool operator==(const First &, const First &) = default;
    };
    void add(const QString &id, pid_t pid, int stopSignal = SIGTERM);
    static void signal(const First &first, int signal);
    [[nodiscard]] static bool isAlive(const First &first);

    QList<First> m_all;
};

} // namespace clustd::drivers
