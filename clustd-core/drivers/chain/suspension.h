#pragma once

#include "drivers/chain/managed_driver.h"
#include "util/result.h"

#include <condition_variable>
#include <functional>
#include <mutex>
#include <vector>

namespace clustd::drivers {

/// U1: why the configuration keeps the service from being suspended; empty if it does not. The text
/// names the driver. Thread: any.
[[nodiscard]] QString suspensionObstacle(const std::vector<DriverConfig> &drivers);

/// The cgroups that a suspension of @p drivers would freeze. Errors: why the service cannot be
/// suspended at present; the text names the driver. Thread: the drivers'.
[[nodiscard]] Result<QList<QByteArray>> cgroupsToFreeze(
    const std::vector<ManagedDriver *> &drivers);

/// One suspension of the master's service (G9 of docs/RULES.md).
///
/// It blocks the drivers' thread on purpose. No driver can then start a process, add an address or
/// judge a health check while this machine has no lease.
class Suspension
{
public:
    enum class End { Resume, Kill };

    /// Thread: any. Only the first call counts.
    void end(End how);

    /// Freezes @p cgroups and suspends @p drivers, calls @p onSuspended, and waits for end(). On
    /// return the service either runs again or has been sent SIGKILL. Thread: the drivers'.
    /// Errors: the service could not be suspended, or was thawed by somebody else. It is killed.
    [[nodiscard]] Result<End> run(const std::vector<ManagedDriver *> &drivers,
        const QList<QByteArray> &cgroups, const std::function<void()> &onSuspended);

private:
    [[nodiscard]] Result<End> freezeAndWait(const std::vector<ManagedDriver *> &drivers,
        const QList<QByteArray> &cgroups, const std::function<void()> &onSuspended);
    [[nodiscard]] std::optional<End> waitForEnd(std::chrono::milliseconds timeout);

    std::mutex m_mutex;
    std::condition_variable m_ended;
    std::optional<End> m_end;
};

} // namespace clustd::drivers
