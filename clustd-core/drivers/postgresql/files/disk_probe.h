#pragma once

#include "drivers/postgresql/files/alarm_source.h"
#include "drivers/postgresql/files/data_directory.h"
#include "util/clock.h"

#include <QStringList>
#include <QTimer>

#include <memory>

namespace clustd::drivers {

/// The directories that hold a server's data, WAL and tablespaces. Each may be on a separate disk.
[[nodiscard]] QStringList listStorageDirectories(const QString &dataDirectory);

/// Detects hung disks under a database. Queries cannot detect them, because the server still
/// answers from memory. A detached thread therefore writes a block to each disk every two seconds.
/// A disk counts as hung if that write takes too long.
///
/// Thread: the driver chain's thread. Owner: the driver. Errors: failed writes are ignored, because
/// the server detects those itself.
class DiskProbe : public AlarmSource
{
    Q_OBJECT
public:
    DiskProbe(DataDirectory dataDirectory, QObject *parent);

    /// Starts the periodic test writes to the database's disks.
    /// @param hangTimeout a write that takes longer than this counts as hung
    void startProbing(Duration hangTimeout);
    /// Stops the periodic test writes. A write that is in progress is still monitored until it
    /// ends.
    void stopProbing() { m_isEnabled = false; }

    [[nodiscard]] bool isDiskHung() const { return pendingWriteAge() >= m_hangTimeout; }
    /// How long the current test write to the disk has been running; zero if none is running.
    [[nodiscard]] Duration pendingWriteAge() const;
    /// Describes the hang, for example "the disk of /srv/db does not respond to writes".
    [[nodiscard]] QString hangDescription() const;

private:
    struct TestWriteState;
    void poll();

    const DataDirectory m_dataDirectory;
    Duration m_hangTimeout = Duration::max();
    bool m_isEnabled = false;
    bool m_isAlarmRaised = false;
    /// The state of the latest round of test writes. It is shared with the writing thread, which
    /// may outlive this object.
    std::shared_ptr<TestWriteState> m_testWrite;
    Instant m_testWriteStartedAt{};
    QTimer m_pollTimer;
};

} // namespace clustd::drivers
