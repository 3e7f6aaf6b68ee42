#pragma once

#include "control/story.h"
#include "control/timeline_event.h"
#include "model/event_store.h"

#include <span>

/// What joins the events of a store with the stories and causes that are found in them.
/// Thread: the GUI's.
namespace clustd::monitor {

/// @p event must outlive what is returned.
[[nodiscard]] control::TimelineEvent timelineEventOf(const EventStore &store, const Event &event);

/// A story in the person's language, printable.
[[nodiscard]] QString storyWords(const control::Story &story);
/// The same of the change of master that ends with @p active; empty where it has no story.
[[nodiscard]] QString storyEndingWith(const EventStore &store, const Event &active);
/// Like storyEndingWith(), but worded as the reason why that machine is master.
[[nodiscard]] QString whyMasterWords(const EventStore &store, const Event &active);
/// The sentences that have translations: all of control::storySentences().
[[nodiscard]] std::span<const char *const> translatedSentences();

} // namespace clustd::monitor
