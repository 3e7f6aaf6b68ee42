#pragma once

#include "guard/mount_users.h"

#include <QByteArray>
#include <QList>
#include <QString>

#include <atomic>
#include <functional>
#include <memory>
#include <utility>

namespace clustd::drivers {

class ManagedDriver;

/// G17: kills the processes that use a driver's mount, for as long as this object lives, and
/// reports each as an event. It spares the commands that this process starts meanwhile.
///
/// An unrelated process can block the search, so the search runs in a thread that nothing awaits.
class MountFreeing
{
public:
    MountFreeing(ManagedDriver &driver, const std::shared_ptr<guard::RunningStops> &stops);
    ~MountFreeing() { m_state->isWanted = false; }
    MountFreeing(const MountFreeing &) = delete;
    MountFreeing &operator=(const MountFreeing &) = delete;

    /// Whether the users that the first search has found have ended.
    [[nodiscard]] bool isFree() const { return m_state->isFree; }

private:
    struct State
    {
        std::atomic<bool> isWanted = true;
        std::atomic<bool> isFree = false;
    };
    /// The thread may outlive this object.
    const std::shared_ptr<State> m_state = std::make_shared<State>();
};

/// Returns "PATH is in use by bash (pid 12)", or an empty string if no process uses the mount.
[[nodiscard]] QString describeMountUsers(const QString &path);

/// Identifies the processes that end with the drivers, besides the descendants of this process.
struct ServiceProcesses
{
    QList<QByteArray> cgroups; ///< Directories
    /// A command may have let another manager start its service. A process therefore counts if it
    /// or an ancestor has started in one of these periods, which are given in clock ticks.
    QList<std::pair<quint64, quint64>> starts;
};

/// Like describeMountUsers(), without the service's processes, and in a thread. @p done is called
/// in the driver's thread, unless the driver is deleted first.
void describeForeignMountUsers(ManagedDriver &driver, const ServiceProcesses &service,
    const std::function<void(const QString &)> &done);

} // namespace clustd::drivers
