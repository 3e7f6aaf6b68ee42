#pragma once

#include "config/instance.h"
#include "drivers/systemd/gate_drop_in.h"
#include "provisioning/programs.h"

/// G16: installs and removes the start gates of systemd units. Repeating an interrupted call
/// completes it. Thread: main; all functions block. Errors: System, Refused.
namespace clustd::provisioning {

/// What happens to a unit before it loses its gate. Nothing happens to a unit that the
/// administrator has taken back, which is one that is active after `clustd gate open`.
enum class GateRemoval {
    HandBack, ///< Nothing happens, because the service stays on this machine.
    Disable, ///< The unit and its triggers are disabled, and the triggers are stopped.
    DisableAndKeepRunning ///< The same, but an active unit keeps the triggers that it may need.
};

/// Gives @p instance exactly the gates that @p units need.
/// @param report is told about each unit that is disabled
[[nodiscard]] Result<void> installStartGates(const config::Instance &instance,
    const drivers::ConfiguredUnits &units, const ProgressCallback &report);
[[nodiscard]] Result<void> removeStartGates(
    const config::Instance &instance, GateRemoval how, const ProgressCallback &report);

/// Includes the instances whose configuration has been deleted.
[[nodiscard]] QList<config::Instance> instancesWithStartGates();

} // namespace clustd::provisioning
