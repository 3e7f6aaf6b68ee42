#pragma once

#include <array>

namespace clustd::election {

/// Why a machine is in maintenance.
enum class MaintenanceKind {
    Plain,
    Reporting, ///< It is a replica that is never promoted.
    Leaving, ///< `clustd leave` has begun there.
    Host, ///< The whole host may go down.
    Update, ///< The host may go down for an update.
    StoppedUpdate ///< An update has failed there, or was cancelled.
};

/// Returns the kinds' names on disk, on the wire and in commands, in the order of the enumeration.
[[nodiscard]] constexpr std::array<const char *, 6> namesOf(MaintenanceKind /*type*/)
{
    return {"plain", "reporting", "leaving", "host", "update", "stopped-update"};
}

[[nodiscard]] constexpr bool isOfUpdate(MaintenanceKind kind)
{
    return kind == MaintenanceKind::Update || kind == MaintenanceKind::StoppedUpdate;
}

/// H2: whether a maintenance of @p kind is a turn.
[[nodiscard]] constexpr bool isTurn(MaintenanceKind kind)
{
    return kind == MaintenanceKind::Host || isOfUpdate(kind);
}

} // namespace clustd::election
