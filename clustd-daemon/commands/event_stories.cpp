#include "commands/event_stories.h"

#include "control/event_names.h"
#include "control/status_text.h"
#include "control/story_builder.h"
#include "util/escaped_text.h"

#include <algorithm>
#include <span>

namespace clustd::daemon {

using namespace Qt::Literals::StringLiterals;
using control::EventEntry;
using control::Story;

namespace {

QString storyLine(const Story &story, const std::vector<EventEntry> &entries)
{
    const quint64 seq = entries[story.key].seq;
    QString time = entries[story.events.front()].time;
    time.replace(u'T', u' ');
    return printable(u"%1  %2  %3 (%4 events)"_s.arg(
        (seq != 0 ? QString::number(seq) : QString()).rightJustified(5), time,
        control::storyText(story), QString::number(story.events.size())));
}

/// Whether @p entry raises or clears an alarm that every join causes, and that alarm has ended.
bool isPastRoutineAlarm(const EventEntry &entry, std::span<const EventEntry> fromEntryOn)
{
    const QString code = entry.detail.value(u"code"_s).toString();
    if (code != u"voter-set-mismatch" && code != u"replica-not-whole")
        return false;
    return std::any_of(fromEntryOn.begin(), fromEntryOn.end(), [&](const EventEntry &later) {
        return later.node == entry.node && control::kindOf(later) == EventKind::AlarmCleared
            && later.detail.value(u"code"_s).toString() == code
            && later.detail.value(u"node"_s) == entry.detail.value(u"node"_s);
    });
}

} // namespace

QString storyLines(const std::vector<EventEntry> &entries, const control::EventFilter &filter)
{
    control::StoryBuilder stories;
    for (const EventEntry &entry : entries)
        stories.add(control::timelineEvent(entry));
    QString lines;
    for (std::size_t i = 0; i < entries.size(); ++i) {
        const Story *story = stories.storyOf(i);
        const bool isOmitted = filter.names.isEmpty()
            && isPastRoutineAlarm(entries[i], std::span(entries).subspan(i));
        if (!story && !isOmitted && filter.matches(entries[i]))
            lines += control::eventLine(entries[i]) + u'\n';
        const bool isTold = story && story->events.front() == i
            && std::any_of(story->events.begin(), story->events.end(),
                [&](std::uint32_t event) { return filter.matches(entries[event]); });
        if (isTold)
            lines += storyLine(*story, entries) + u'\n';
    }
    return lines;
}

} // namespace clustd::daemon
