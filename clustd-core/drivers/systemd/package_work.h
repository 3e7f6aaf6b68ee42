#pragma once

namespace clustd::drivers {

/// Returns true if dpkg is installing, upgrading or removing packages. The call does not block. An
/// upgrade can explain why a unit has stopped: a package's scripts may stop the unit, and do not
/// start it again if it is disabled.
[[nodiscard]] bool arePackagesChanging();

} // namespace clustd::drivers
