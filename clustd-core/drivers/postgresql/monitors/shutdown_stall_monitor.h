#pragma once

#include "drivers/postgresql/files/data_directory.h"
#include "drivers/postgresql/files/disk_probe.h"
#include "drivers/postgresql/server/server_processes.h"
#include "util/clock.h"

#include <QObject>
#include <QSet>
#include <QTimer>

#include <optional>

namespace clustd::drivers {

/// Keeps a clean PostgreSQL shutdown from waiting for stalled WAL archiving, base backups, or
/// clients outside the cluster. Waiting for them would prolong the downtime without making the
/// cluster's data safer.
///
/// It also detects a shutdown that cannot end. A server that is asked to shut down while it
/// recovers from the crash of a child process waits for its checkpointer forever.
///
/// Thread: the driver chain's thread. Owner: the driver.
class ShutdownStallMonitor : public QObject
{
    Q_OBJECT
public:
    /// Both @p dataDirectory and @p disk must outlive this object.
    ShutdownStallMonitor(
        const DataDirectory &dataDirectory, const DiskProbe &disk, QString driver, QObject *parent);

    /// Call it before each launch of the server.
    void recordLaunch();
    /// Records that the server accepted connections at @p ticks (see Process::startTicks). A
    /// startup process or a checkpointer that begins later shows that the server has crashed.
    void recordServerUp(quint64 ticks) { m_lastUpTicks = ticks; }
    /// Whether @p server is in a crash recovery. It then has neither clients nor replicas, so
    /// killing it loses nothing that a shutdown would keep.
    [[nodiscard]] bool isRecoveringFromCrash(pid_t server) const;

    /// Starts monitoring a shutdown.
    /// @param server the process id of the server, which has just been signalled to shut down
    void startPolling(pid_t server);
    void stopPolling() { m_pollTimer.stop(); }

Q_SIGNALS:
    /// Emitted when the server's disk hangs, so that it cannot shut down cleanly.
    void diskHangDetected();
    /// Emitted when the server has crashed, and its remaining processes must be killed.
    void crashDetected();

private:
    void pollShutdown();
    [[nodiscard]] bool isStuckAfterCrash(const std::vector<ServerProcess> &children);
    void disconnectBlockingClients(const std::vector<ServerProcess> &children);
    void checkArchiving(bool isSending);

    const DataDirectory &m_dataDirectory;
    const DiskProbe &m_diskProbe;
    const QString m_driverName;
    pid_t m_serverPid = 0;
    std::optional<quint64> m_lastUpTicks; ///< Empty until the server has finished starting.
    bool m_wasCleanAtLaunch = true;
    quint64 m_checkpointerCpuTicks = 0;
    int m_stuckPollCount = 0;
    QSet<pid_t> m_disconnectedSenders;
    Instant m_shutdownStartedAt{};
    /// The start of the timeout for stalled WAL archiving. Each poll restarts the timeout, unless
    /// the shutdown is waiting only for archiving that makes no progress.
    Instant m_archivingStalledSince{};
    qsizetype m_unarchivedWalFileCount = 0;
    QTimer m_pollTimer;
};

} // namespace clustd::drivers
