#pragma once

#include "drivers/postgresql/data_folder.h"
#include "drivers/postgresql/disk_probe.h"
#include "util/clock.h"

#include <QObject>
#include <QTimer>

namespace clustd::drivers {

/// Ends what holds up the orderly shutdown of a server and adds nothing to the safety of its data:
/// an archive that gets nowhere, and receivers of WAL that are no machines of the cluster. Nobody
/// is served meanwhile.
///
/// Thread: the chain's. Owner: the driver.
class ShutdownWatch : public QObject
{
    Q_OBJECT
public:
    /// @param folder, disk outlive this
    ShutdownWatch(const DataFolder &folder, const DiskProbe &disk, QString driver, QObject *parent);

    /// @param server has just been told to shut down
    void begin(pid_t server);
    void end() { m_timer.stop(); }

Q_SIGNALS:
    /// Its disk hangs, so it will not end in order.
    void stuck();

private:
    void pollShutdown();

    const DataFolder &m_folder;
    const DiskProbe &m_disk;
    const QString m_driver;
    pid_t m_serverPid = 0;
    Instant m_shutdownStartedAt{};
    Instant m_archivedAt{}; ///< When the archive last got on, or the server had other work
    qsizetype m_unarchivedCount = 0;
    QTimer m_timer;
};

} // namespace clustd::drivers
