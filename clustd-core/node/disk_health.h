#pragma once

#include "election/timing.h"
#include "node/alarms.h"
#include "storage/disk_watch.h"
#include "storage/state_store.h"
#include "util/clock.h"

namespace clustd::node {

/// Checks that the disk of the state directory is reliable. A machine that cannot store its vote
/// can neither renew its tenure as master nor be elected again. Thread: the cluster thread.
class DiskHealth : public QObject
{
    Q_OBJECT
public:
    /// @p store, @p alarms and @p clock must outlive this object. @p machine is this machine's id.
    DiskHealth(storage::StateStore &store, Alarms &alarms, const QString &machine,
        const election::Timing &timing, const Clock &clock);

    /// Probes the disk when that is due, and emits changed() if the verdict has changed. Call it
    /// about once a second.
    void look();

Q_SIGNALS:
    /// @param trouble why the disk keeps this machine from being master; empty if the disk works
    void changed(const QString &trouble);

private:
    void updateSlowDiskAlarm();

    storage::StateStore &m_store;
    Alarms &m_alarms;
    QString m_machine;
    Duration m_writeDurationMax;
    const Clock &m_clock;
    storage::DiskWatch m_watch;
    QString m_reportedTrouble; ///< The last argument of changed().
};

} // namespace clustd::node
