#pragma once

namespace clustd::drivers {

/// Returns true if dpkg is installing, upgrading or removing packages. Does not block.
///
/// The systemd driver uses this to explain why a unit has stopped. A package upgrade may stop the
/// package's unit, and restarts it only if the unit is enabled.
[[nodiscard]] bool arePackagesChanging();

} // namespace clustd::drivers
