#pragma once

namespace clustd::drivers {

/// Whether dpkg is currently installing, upgrading or removing packages. A package may stop a unit
/// before replacing its files, and does not start it again if the unit is disabled. Does not block.
[[nodiscard]] bool arePackagesChanging();

} // namespace clustd::drivers
