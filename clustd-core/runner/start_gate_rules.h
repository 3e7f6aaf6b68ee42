#pragma once

#include <string_view>

/// G16: when systemd may start the units that run only on the master. These are pure functions.
namespace clustd::runner {

enum class GateEvent {
    CleanedUp, ///< The drivers have stopped what they found, including the start jobs of a boot.
    PlanHeld, ///< The guard has confirmed the fence plan of a start.
    Suspend,
    Resume, ///< The guard enforces the lease again.
    Stop,
    Fence,
    Stopped, ///< All drivers of the tenure have stopped.
    Paused, ///< Each new daemon repeats this event or the next one.
    NotPaused,
    Exiting ///< clustd was asked to stop, to restart or to upgrade.
};

/// The gate during the life of one runner. It is open while the guard protects a tenure, and for a
/// start by hand during a pause.
class StartGateRules
{
public:
    void step(GateEvent event);
    [[nodiscard]] bool isOpen() const;

    friend bool operator==(const StartGateRules &, const StartGateRules &) = default;

private:
    enum class Tenure { None, Guarded, Suspended, Ending };
    /// A pause is void if it began before this runner did, or if there has been a fence since.
    enum class Pause { Off, On, Void };

    Tenure m_tenure = Tenure::None;
    Pause m_pause = Pause::Void;
    bool m_isCleanedUp = false;
    bool m_isExiting = false;
};

/// What is known in the ExecStopPost= command of clustd's unit.
struct UnitEnd
{
    bool hasExitedCleanly = false; ///< The exit code was 0, and nothing is left to fence.
    std::string_view job = {}; ///< The type of the unit's pending job; empty if it has none.
    std::string_view restart = {}; ///< The value of Restart=.
    bool isSystemGoingDown = false;
    bool hasActiveTrigger = false; ///< A socket, timer or path would start a gated unit.
};

/// The gate opens for a start by hand if clustd was stopped on purpose and stays stopped.
[[nodiscard]] bool opensAfterEnd(const UnitEnd &end);

} // namespace clustd::runner
