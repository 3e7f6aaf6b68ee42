#pragma once

#include "node/kept_settings.h"
#include "node/peers.h"
#include "node/role_history.h"
#include "node/suitability.h"

namespace clustd::node {

/// What failures of the service on this machine have taught: kept over restarts, and told to
/// people. Thread: the cluster thread.
class FailureMemory
{
public:
    /// All outlive this.
    FailureMemory(const OwnMachine &self, KeptSettings &settings, const RoleHistory &history)
        : m_self(self)
        , m_settings(settings)
        , m_history(history)
    {
    }

    /// Restarting the service here did not help.
    void noteUnhealthy();
    /// The lease ran out while this machine served.
    void noteLoss() { noteLoss(m_history.servedFor()); }
    /// The run of clustd before this one may have ended while this machine served: killed, or with
    /// the machine.
    void recall(const storage::Journal &journal);
    /// Whoever ends a maintenance has put the machine right, or believes so.
    void clearFailures();

    /// Says why the role does not come back here: else it looks as if `failback` had no effect.
    void tell(const Peers &peers, const std::optional<NodeId> &master, std::int64_t priority,
        Alarms &alarms) const;

private:
    void noteLoss(std::chrono::seconds served);

    const OwnMachine &m_self;
    KeptSettings &m_settings;
    const RoleHistory &m_history;
};

} // namespace clustd::node
