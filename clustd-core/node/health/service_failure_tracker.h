#pragma once

#include "node/state/master_history.h"
#include "node/state/master_suitability.h"
#include "node/state/peers.h"
#include "node/state/persistent_settings.h"

namespace clustd::node {

/// The reason in the event `stopping` after the guard has died. Stored journals contain this text.
inline constexpr QLatin1StringView kGuardLostReason{"the guard is gone"};

/// Records failures of the service on this machine. Recent failures delay failback, which is the
/// return of the master role to this machine. The record survives restarts. Thread: the cluster
/// thread.
class ServiceFailureTracker
{
public:
    /// All references must outlive this object.
    ServiceFailureTracker(
        const OwnMachine &self, PersistentSettings &settings, const MasterHistory &history)
        : m_self(self)
        , m_settings(settings)
        , m_masterHistory(history)
    {
    }

    /// Records that the service failed on this machine and that restarting the service did not
    /// help.
    void noteUnhealthy();
    /// Records that the lease expired while this machine was the active master.
    void noteLoss() { noteLoss(m_masterHistory.timeAsMaster()); }
    /// Searches the journal for a crash of the previous daemon or of this machine. Records a
    /// failure if the crash happened while this machine was the active master.
    void recall(const storage::Journal &journal);
    /// Forgets all recorded failures. It is called when maintenance ends, because the operator has
    /// then presumably repaired the machine.
    void clearFailures();

    /// Updates the alarm `failback-waits`, which tells users that failback to this machine is
    /// delayed because of its recent failures. Without the alarm, the `failback` setting would seem
    /// to have no effect.
    void tell(const Peers &peers, const std::optional<NodeId> &master, std::int64_t priority,
        Alarms &alarms) const;

private:
    void noteLoss(std::chrono::seconds served);

    const OwnMachine &m_self;
    PersistentSettings &m_settings;
    const MasterHistory &m_masterHistory;
};

} // namespace clustd::node
