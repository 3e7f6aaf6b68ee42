#pragma once

#include "drivers/chain/managed_driver.h"
#include "util/result.h"

#include <condition_variable>
#include <functional>
#include <mutex>
#include <vector>

namespace clustd::drivers {

/// Returns why the configuration does not allow suspending the service (rule U1), or an empty
/// string if it does. The text names the driver. Thread: any.
[[nodiscard]] QString suspensionObstacle(const std::vector<DriverConfig> &drivers);

/// The cgroups that a suspension of @p drivers would freeze. Errors: why the service cannot be
/// suspended at present; the text names the driver. Thread: the driver thread.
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

    /// Makes run() return. Only the first call has an effect. Thread: any.
    void end(End how);

    /// Freezes @p cgroups and suspends @p drivers, calls @p onSuspended, and waits for end(). On
    /// return the service either runs again or has been sent SIGKILL. Thread: the driver thread.
    /// Errors: the service could not be suspended, or another program thawed it. It is then killed.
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
