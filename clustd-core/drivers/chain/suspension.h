#pragma once

#include "drivers/chain/managed_driver.h"
#include "election/timing.h"
#include "util/result.h"

#include <condition_variable>
#include <functional>
#include <mutex>
#include <vector>

namespace clustd::drivers {

/// Returns the reason why the configuration forbids suspending the service (rule U1). The reason
/// names the driver. It is empty if every driver allows suspension.
/// Thread: any.
[[nodiscard]] QString whyDriversCannotSuspend(const std::vector<DriverConfig> &drivers);

/// The same for the services as they are installed on this machine (rule G10). The call blocks.
[[nodiscard]] QString whyServicesCannotSuspend(const std::vector<DriverConfig> &drivers);

/// Returns how long a service with these drivers may stay suspended.
[[nodiscard]] Duration suspensionLimit(
    const std::vector<DriverConfig> &drivers, const election::Timing &timing);

/// Returns the cgroups that must be frozen to suspend the drivers' processes.
/// Errors: the service cannot be suspended at present; the text names the driver.
/// Thread: the driver thread.
[[nodiscard]] Result<QList<QByteArray>> cgroupsToFreeze(
    const std::vector<ManagedDriver *> &drivers);

/// Freezes the master's service while this machine has no lease, and later resumes or kills it
/// (rule G9 in docs/RULES.md). Each suspension uses a new object.
///
/// run() blocks the driver thread on purpose. This keeps the drivers from starting a process,
/// adding an address or evaluating a health check without a lease.
class Suspension
{
public:
    enum class End { Resume, Kill };

    /// What run() works on.
    struct Service
    {
        std::vector<ManagedDriver *> drivers;
        QList<QByteArray> cgroups;
        Duration limit{}; ///< After this time the suspension fails.
        std::function<void()> onSuspended;
        std::function<void()> whileWaiting; ///< Called every few milliseconds.
        /// How long freezing may take on a machine with a FUSE mount.
        Duration fuseTimeout = Duration::max();
    };

    /// Ends the suspension by resuming or killing the service, which makes run() return. Only the
    /// first call has an effect. Thread: any.
    void requestResumeOrKill(End how);

    /// Freezes the cgroups, suspends the drivers and calls `onSuspended`. Then blocks until another
    /// thread calls requestResumeOrKill(). On return, the service either runs again or has been
    /// sent SIGKILL. Thread: the driver thread. Errors: the service could not be frozen, or another
    /// program thawed it. The service is then killed.
    [[nodiscard]] Result<End> run(const Service &service);

private:
    [[nodiscard]] Result<End> freezeAndWait(const Service &service);
    [[nodiscard]] std::optional<End> waitUntilFrozen(const QList<QByteArray> &cgroups);
    [[nodiscard]] std::optional<End> waitForEndRequest(std::chrono::milliseconds timeout);

    std::mutex m_mutex;
    std::condition_variable m_endRequestedCondition;
    std::optional<End> m_requestedResumeOrKill;
};

} // namespace clustd::drivers
