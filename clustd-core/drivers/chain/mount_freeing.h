#pragma once

#include <QString>

#include <atomic>
#include <memory>

namespace clustd::drivers {

/// G17: kills the processes that use a mount, for as long as this object lives. It spares the
/// commands that this process starts meanwhile.
///
/// An unrelated process can block the search, so the search runs in a thread that nothing awaits.
class MountFreeing
{
public:
    MountFreeing(const QString &driver, const QString &path);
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

} // namespace clustd::drivers
