#pragma once

#include "election/timing.h"
#include "node/state/alarms.h"
#include "storage/disk_watch.h"
#include "storage/state_store.h"
#include "util/clock.h"

namespace clustd::node {

/// Checks that the disk of the state directory works. A machine that cannot store its term and vote
/// cannot be master in any later term. Thread: the cluster thread.
class DiskHealth : public QObject
{
    Q_OBJECT
public:
    /// The store, the alarms and the clock must outlive this object.
    /// @param machine this machine's id
    DiskHealth(storage::StateStore &store, Alarms &alarms, const QString &machine,
        const election::Timing &timing, const Clock &clock);

    /// Tests the disk if a test is due, and emits changed() if the disk has failed or recovered.
    /// Call it about once a second.
    void look();
    [[nodiscard]] bool hasProblem() const { return !m_reportedDiskProblem.isEmpty(); }

Q_SIGNALS:
    /// Emitted when the disk has failed or recovered.
    /// @param problem the disk problem that prevents this machine from being master; empty if the
    /// disk works
    void changed(const QString &problem);

private:
    void updateSlowDiskAlarm();

    storage::StateStore &m_store;
    Alarms &m_alarms;
    QString m_machineId;
    Duration m_writeDurationMax;
    const Clock &m_clock;
    storage::DiskWatch m_diskProbeTracker;
    /// The disk problem that changed() last reported; empty if the disk worked.
    QString m_reportedDiskProblem;
};

} // namespace clustd::node
