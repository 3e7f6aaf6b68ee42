#pragma once

#include "node/kept_settings.h"
#include "node/peers.h"
#include "node/role_history.h"
#include "node/suitability.h"

namespace clustd::node {

/// Records failures of the service on this machine, which delay failback. The record survives
/// restarts. Thread: the cluster thread.
class FailureMemory
{
public:
    /// All references must outlive this object.
    FailureMemory(const OwnMachine &self, KeptSettings &settings, const RoleHistory &history)
        : m_self(self)
        , m_settings(settings)
        , m_history(history)
    {
    }

    /// Records that the service failed here and that restarting it did not help.
    void noteUnhealthy();
    /// Records that the lease expired while this machine was the active master.
    void noteLoss() { noteLoss(m_history.servedFor()); }
    /// Records a failure if @p journal shows that the previous daemon was killed, or the machine
    /// crashed, while it was the active master.
    void recall(const storage::Journal &journal);
    /// Forgets all failures. The end of maintenance implies that the operator has repaired the
    /// machine.
    void clearFailures();

    /// Updates the alarm `failback-waits`, which explains why this machine does not become master
    /// again. Without it, `failback` would seem to have no effect.
    void tell(const Peers &peers, const std::optional<NodeId> &master, std::int64_t priority,
        Alarms &alarms) const;

private:
    void noteLoss(std::chrono::seconds served);

    const OwnMachine &m_self;
    KeptSettings &m_settings;
    const RoleHistory &m_history;
};

} // namespace clustd::node
