#pragma once

#include "drivers/chain/managed_driver.h"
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

    /// Ends the suspension by resuming or killing the service, which makes run() return. Only the
    /// first call has an effect. Thread: any.
    void requestResumeOrKill(End how);

    /// Freezes the cgroups, suspends the drivers and calls `onSuspended`. Then blocks until another
    /// thread calls requestResumeOrKill(). On return, the service either runs again or has been
    /// sent SIGKILL. Thread: the driver thread. Errors: the service could not be frozen, or another
    /// program thawed it. The service is then killed.
    [[nodiscard]] Result<End> run(const std::vector<ManagedDriver *> &drivers,
        const QList<QByteArray> &cgroups, const std::function<void()> &onSuspended);

private:
    [[nodiscard]] Result<End> freezeAndWait(const std::vector<ManagedDriver *> &drivers,
        const QList<QByteArray> &cgroups, const std::function<void()> &onSuspended);
    [[nodiscard]] std::optional<End> waitForEndRequest(std::chrono::milliseconds timeout);

    std::mutex m_mutex;
    std::condition_variable m_endRequestedCondition;
    std::optional<End> m_requestedResumeOrKill;
};

} // namespace clustd::drivers
