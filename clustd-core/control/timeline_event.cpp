#include "control/timeline_event.h"

#include "control/event_names.h"

#include <QDateTime>

namespace clustd::control {

TimelineEvent timelineEvent(const EventEntry &entry)
{
    return {kindOf(entry), QDateTime::fromString(entry.time, Qt::ISODateWithMs).toMSecsSinceEpoch(),
        entry.bootUs, entry.term, entry.node, [&entry] { return entry.detail; }};
}

} // namespace clustd::control
