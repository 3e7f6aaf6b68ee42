#pragma once

#include "drivers/postgresql/data_directory.h"
#include "drivers/postgresql/disk_probe.h"
#include "util/clock.h"

#include <QObject>
#include <QTimer>

namespace clustd::drivers {

/// Keeps a clean PostgreSQL shutdown from waiting for stalled WAL archiving, or for WAL receivers
/// outside the cluster. Waiting for them would prolong the downtime without making the cluster's
/// data safer.
///
/// Thread: the driver chain's thread. Owner: the driver.
class ShutdownStallMonitor : public QObject
{
    Q_OBJECT
public:
    /// Both @p dataDirectory and @p disk must outlive this object.
    ShutdownStallMonitor(
        const DataDirectory &dataDirectory, const DiskProbe &disk, QString driver, QObject *parent);

    /// Starts monitoring a shutdown.
    /// @param server the process id of the server, which has just been signalled to shut down
    void startPolling(pid_t server);
    void stopPolling() { m_pollTimer.stop(); }

Q_SIGNALS:
    /// Emitted when the server's disk hangs, so that it cannot shut down cleanly.
    void diskHangDetected();

private:
    void pollShutdown();

    const DataDirectory &m_dataDirectory;
    const DiskProbe &m_diskProbe;
    const QString m_driverName;
    pid_t m_serverPid = 0;
    Instant m_shutdownStartedAt{};
    /// The start of the timeout for stalled WAL archiving. Each poll restarts the timeout, unless
    /// the shutdown is waiting only for archiving that makes no progress.
    Instant m_archivingStalledSince{};
    qsizetype m_unarchivedWalFileCount = 0;
    QTimer m_pollTimer;
};

} // namespace clustd::drivers
