#pragma once

#include "drivers/postgresql/server/local_server.h"
#include "drivers/postgresql/server/recovery_progress.h"

#include <QTimer>

#include <functional>

namespace clustd::drivers {

/// Raises kCrashRecoveryAlarm from the crash of a primary until its recovery has finished, failed
/// or stalled. The daemon decides whether to wait for that recovery (R12).
///
/// Thread: the driver chain's. Owner: the driver.
class CrashRecoveryMonitor : public AlarmSource
{
    Q_OBJECT
public:
    /// @param serverPid returns the postmaster's process id, or 0
    CrashRecoveryMonitor(LocalServer &server, std::function<pid_t()> serverPid, QObject *parent);

    /// The server answers as the primary. Crashes count from the first call until endTenure().
    void recordPrimaryUp();
    /// Checks whether a child of the running primary has crashed.
    void detectCrash();
    /// The running primary has exited, or must be killed.
    void recordExit();
    void recordRestart();
    void recordLaunch();
    void recordFailedStart();
    void endTenure();

    [[nodiscard]] bool isProgressing() const
    {
        return m_progress.state() == RecoveryProgress::State::Recovering;
    }

private:
    void poll();
    void report();
    [[nodiscard]] bool hasLostPermanentChild() const;
    [[nodiscard]] bool hasStartupProcess() const;
    [[nodiscard]] bool needsRecovery() const;

    LocalServer &m_server;
    const std::function<pid_t()> m_serverPid;
    RecoveryProgress m_progress;
    RecoveryProgress::State m_reportedState = RecoveryProgress::State::Idle;
    bool m_wasPrimary = false; ///< In this tenure.
    bool m_isLaunchingAfterCrash = false;
    /// The checkpointer and the background writer. They exit as soon as any child crashes, whereas
    /// the startup process appears only when the last session has ended.
    std::vector<ServerProcess> m_permanentChildren;
    QTimer m_pollTimer;
};

} // namespace clustd::drivers
