#pragma once

/// G16: when systemd may start the units that run only on the master. These are pure functions.
namespace clustd::runner {

enum class GateEvent {
    PlanHeld, ///< The guard has confirmed the fence plan of a start.
    Suspend,
    Resume, ///< The guard enforces the lease again.
    Stop, ///< The drivers are about to be stopped or fenced.
    Stopped, ///< All drivers of the tenure have stopped.
    TakeBack, ///< clustd has started successfully, or a pause has ended.
    Refresh ///< Somebody may have deleted or created the permit.
};

enum class PermitAction {
    Create,
    Delete,
    DeleteUnlessManual ///< The permit of `clustd gate open` stays.
};

/// The gate during the life of one runner. It opens only while the guard protects a tenure.
class StartGateRules
{
public:
    [[nodiscard]] PermitAction step(GateEvent event);

    friend bool operator==(const StartGateRules &, const StartGateRules &) = default;

private:
    enum class Tenure { None, Guarded, Suspended, Ending };

    Tenure m_tenure = Tenure::None;
};

} // namespace clustd::runner
