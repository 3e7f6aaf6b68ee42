#pragma once

#include "control/timeline_event.h"

#include <cstddef>
#include <functional>
#include <optional>

/// What led to an event, found in the timeline. Thread: any.
namespace clustd::control {

/// The timeline, the oldest event first: event number i, from 0.
using TimelineAt = std::function<TimelineEvent(std::size_t)>;

/// The event that led to event number @p event; an earlier one. Nothing: none is known.
/// @param size of the timeline, where it goes on after @p event: what another machine tells may
/// only seem to be later, by its clock
[[nodiscard]] std::optional<std::size_t> causeOf(
    const TimelineAt &timeline, std::size_t event, std::size_t size = 0);

/// Where the chain of causes ends with @p first: what else could be asked, or who wanted it.
struct ChainEnd
{
    enum class Ask {
        Nobody, ///< The event explains itself
        Person, ///< `whom` asked for it
        Machine, ///< `whom` has told nothing of it: its power, its network, its system log
        Service ///< The log of the service on `whom`
    };
    Ask ask = Ask::Nobody;
    QString whom;
};
[[nodiscard]] ChainEnd endOfChain(const TimelineEvent &first);
/// The end of a chain as a sentence.
[[nodiscard]] QString chainEndText(const ChainEnd &end);

} // namespace clustd::control
