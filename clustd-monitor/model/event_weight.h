#pragma once

#include "util/event_kind.h"

#include <array>
#include <cstdint>

/// What a person wants to know of each kind of event. Thread: any.
namespace clustd::monitor {

/// How much an event asks for attention.
enum class EventWeight : std::uint8_t {
    Quiet, ///< Part of the ordinary: driver-stopped, term-changed
    Notable, ///< Somebody may want to know: active, maintenance-on
    Good, ///< Something came back
    Warning, ///< Something was lost
    Grave ///< The service does not run, or was stopped by force
};

/// What a filter offers to hide or show.
enum class EventGroup : std::uint8_t { Mastership, Links, Drivers, Orders, Alarms, Daemon };
inline constexpr std::array kEventGroups{EventGroup::Mastership, EventGroup::Links,
    EventGroup::Drivers, EventGroup::Orders, EventGroup::Alarms, EventGroup::Daemon};

[[nodiscard]] EventWeight weightOf(EventKind kind);
[[nodiscard]] EventGroup groupOf(EventKind kind);

} // namespace clustd::monitor
