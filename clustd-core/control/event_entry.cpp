#include "control/control_api.h"
#include "control/event_names.h"
#include "control/map_reader.h"

#include <algorithm>
#include <cmath>
#include <tuple>

namespace clustd::control {

using namespace Qt::Literals::StringLiterals;

QCborMap toCbor(const EventEntry &entry)
{
    QCborMap map{{u"seq"_s, qint64(entry.seq)}, {u"time"_s, entry.time},
        {u"boot_us"_s, qint64(entry.bootUs)}, {u"node"_s, entry.node},
        {u"term"_s, qint64(entry.term)}, {u"event"_s, entry.event}, {u"detail"_s, entry.detail}};
    if (entry.clockOffsetMs != 0)
        map.insert(u"clock_offset_ms"_s, qint64(entry.clockOffsetMs));
    return map;
}

Result<EventEntry> eventFromCbor(const QCborMap &map)
{
    MapReader reader(map);
    EventEntry entry;
    entry.seq = reader.unsignedInteger(u"seq"_s);
    entry.time = reader.text(u"time"_s, 64);
    entry.bootUs = reader.integer(u"boot_us"_s, 0, 0);
    entry.node = reader.text(u"node"_s, 64);
    entry.term = reader.unsignedInteger(u"term"_s);
    entry.event = reader.text(u"event"_s, 64);
    entry.detail = reader.map(u"detail"_s);
    entry.clockOffsetMs = map[u"clock_offset_ms"_s].toInteger();
    if (!reader.fault() && (entry.event.isEmpty() || entry.node.isEmpty() || entry.time.isEmpty()))
        reader.fail(u"event"_s, u"an event lacks its name, machine or time"_s);
    if (reader.fault())
        return reader.malformed();
    usePresentNames(entry);
    return entry;
}

QJsonObject toJson(const EventEntry &entry)
{
    QJsonObject object{{u"seq"_s, qint64(entry.seq)}, {u"time"_s, entry.time},
        {u"boot_ms"_s, static_cast<double>(entry.bootUs) / 1000.0}, {u"node"_s, entry.node},
        {u"term"_s, qint64(entry.term)}, {u"event"_s, entry.event},
        {u"detail"_s, entry.detail.toJsonObject()}};
    if (entry.clockOffsetMs != 0)
        object.insert(u"clock_offset_ms"_s, qint64(entry.clockOffsetMs));
    return object;
}

Result<EventEntry> eventFromJson(const QJsonObject &object)
{
    EventEntry entry;
    entry.seq = static_cast<std::uint64_t>(std::max<qint64>(0, object[u"seq"].toInteger()));
    entry.time = object[u"time"].toString();
    entry.bootUs = std::llround(object[u"boot_ms"].toDouble() * 1000.0);
    entry.node = object[u"node"].toString();
    entry.term = static_cast<std::uint64_t>(std::max<qint64>(0, object[u"term"].toInteger()));
    entry.event = object[u"event"].toString();
    entry.detail = QCborMap::fromJsonObject(object[u"detail"].toObject());
    entry.clockOffsetMs = object[u"clock_offset_ms"].toInteger();
    if (entry.seq == 0 || entry.time.isEmpty() || entry.node.isEmpty() || entry.event.isEmpty())
        return fail(
            ErrorCode::Malformed, {}, u"an event lacks its number, time, machine or name"_s);
    usePresentNames(entry);
    return entry;
}

} // namespace clustd::control
