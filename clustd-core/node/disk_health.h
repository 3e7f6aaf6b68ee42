#pragma once

#include "election/timing.h"
#include "node/alarms.h"
#include "storage/disk_watch.h"
#include "storage/state_store.h"
#include "util/clock.h"

namespace clustd::node {

/// Whether elections can rely on the disk of the state folder: a machine that cannot store a vote
/// cannot renew a mandate or be elected again. Thread: the cluster thread.
class DiskHealth : public QObject
{
    Q_OBJECT
public:
    /// @param store, alarms, clock outlive this @param machine whose disk it is
    DiskHealth(storage::StateStore &store, Alarms &alarms, const QString &machine,
        const election::Timing &timing, const Clock &clock);

    /// To be called every second or so.
    void look();

Q_SIGNALS:
    /// @param trouble why this machine cannot be master; empty: it can
    void changed(const QString &trouble);

private:
    void updateSlowDiskAlarm();

    storage::StateStore &m_store;
    Alarms &m_alarms;
    QString m_machine;
    Duration m_writeDurationMax;
    const Clock &m_clock;
    storage::DiskWatch m_watch;
    QString m_reportedTrouble; ///< What changed() said last
};

} // namespace clustd::node
