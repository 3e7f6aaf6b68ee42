#pragma once

namespace clustd::drivers {

/// Returns true if dpkg is installing, upgrading or removing packages. This can explain a stopped
/// unit: a package may stop its unit for an upgrade, and does not restart a disabled unit. The call
/// does not block.
[[nodiscard]] bool arePackagesChanging();

} // namespace clustd::drivers
