#pragma once

#include "drivers/contract/driver.h"
#include "drivers/network/network_task.h"
#include "drivers/processes/driver_processes.h"

namespace clustd::drivers {

/// A driver that runs nothing on this machine but the helpers that ask servers for it. Whoever
/// enforces the lease kills those as well, so that no request begins after its end. A server that
/// has asked to be left alone is.
class NetworkDriver : public Driver
{
    Q_OBJECT
public:
    /// Ends the helper programs. What a server has been told stays.
    void sweep(Duration killWithin, Done done) override;
    void cutShort() override;
    void killNow() override { cutShort(); }

protected:
    NetworkDriver(DriverConfig config, ProcessScope scope, QObject *parent = nullptr);

    /// An action that asks servers. It has failed already where one of them is to be left alone:
    /// then whatever else it is told has no effect.
    [[nodiscard]] NetworkTask *begin(
        const QString &what, const Activation &activation, Duration within, Done done);
    /// The answer of an action that has nobody to ask.
    void answer(
        const QString &what, const Activation &activation, const Outcome &outcome, Done done);
    /// A server has asked to be left alone, and that time is not over.
    [[nodiscard]] bool isToWait() const { return !m_wait.isOver(); }

    /// A stop or check that follows no start: nobody tries it by hand, but the chain makes sure
    /// that nothing is left here. No server need be asked for that.
    [[nodiscard]] static bool isOutsideMastership(const Activation &activation);

private:
    DriverProcesses m_processes;
    ServerWait m_wait;
};

} // namespace clustd::drivers
