#pragma once

#include "util/clock.h"

#include <QObject>
#include <QStringList>
#include <QTimer>

#include <memory>

namespace clustd::drivers {

/// The folders in which a server keeps data, WAL and tablespaces: each may be a disk of its own.
[[nodiscard]] QStringList storageDirectoriesOf(const QString &dataFolder);

/// Whether the disks of a database take writes. A server whose disk hangs answers from memory, so
/// this writes a block to each of them every other second, in a thread that nobody waits for.
///
/// Thread: the chain's. Owner: the driver. Errors: a write that fails does not hang; the server
/// finds that out by itself.
class DiskProbe : public QObject
{
    Q_OBJECT
public:
    DiskProbe(QString dataFolder, QObject *parent);

    /// @param patience a write that takes longer hangs
    void begin(Duration hangTimeout);
    /// No more writes. One that is under way is watched to its end.
    void end() { m_isEnabled = false; }

    [[nodiscard]] bool hangs() const { return waited() >= m_hangTimeout; }
    /// For the write that is under way; zero: none is.
    [[nodiscard]] Duration waited() const;
    /// "the disk of /srv/db takes no writes"
    [[nodiscard]] QString trouble() const;

Q_SIGNALS:
    /// As in Driver::alarmed().
    void alarmed(const QString &code, const QString &what);

private:
    struct WriteRound;
    void poll();

    const QString m_dataFolder;
    Duration m_hangTimeout = Duration::max();
    bool m_isEnabled = false;
    bool m_isAlarmRaised = false;
    std::shared_ptr<WriteRound> m_round; ///< Shared with its thread, which may outlive this
    Instant m_roundStartedAt{};
    QTimer m_timer;
};

} // namespace clustd::drivers
