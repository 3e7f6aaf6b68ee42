#include "control/event_filter.h"

#include "control/event_names.h"
#include "control/map_reader.h"

#include <QCborArray>
#include <QDateTime>

#include <algorithm>

namespace clustd::control {

using namespace Qt::Literals::StringLiterals;

namespace {

/// Of one list: each entry of a journal is compared with all of them.
constexpr qsizetype kWordsMax = 16;

bool isAmong(const QStringList &wanted, const EventEntry &entry, const QString &key,
    Qt::CaseSensitivity cases = Qt::CaseSensitive)
{
    const QCborValue value = entry.detail.value(key);
    return value.isString() && wanted.contains(value.toString(), cases);
}

/// A stop by the action `check` has ended a service that ran on the wrong machine.
Severity severityOfEntry(const EventEntry &entry)
{
    const EventKind kind = kindOf(entry);
    const bool isWrongStart
        = kind == EventKind::DriverStopped && isAmong({u"check"_s}, entry, u"action"_s);
    return isWrongStart ? Severity::Warning : severityOf(kind);
}

QStringList readWords(MapReader &reader, const QString &key)
{
    QStringList words = reader.texts(key);
    if (words.size() > kWordsMax)
        reader.fail(key, u"has more than %1 entries"_s.arg(kWordsMax));
    return words;
}

QString readTime(MapReader &reader, const QString &key)
{
    const QString text = reader.textOrNull(key).value_or(QString());
    const QDateTime moment = QDateTime::fromString(text, Qt::ISODateWithMs);
    if (!text.isEmpty() && !moment.isValid())
        reader.fail(key, u"not an ISO 8601 time"_s);
    return moment.isValid() ? eventTime(moment) : QString();
}

} // namespace

bool EventFilter::matches(const EventEntry &entry) const
{
    // ISO times in UTC compare as text.
    if ((!from.isEmpty() && entry.time < from) || (!until.isEmpty() && entry.time > until))
        return false;
    if (severity != Severity::Debug && severityOfEntry(entry) < severity)
        return false;
    constexpr auto kOfHosts = Qt::CaseInsensitive;
    const bool isOfMachine = machines.isEmpty() || machines.contains(entry.node, kOfHosts)
        || isAmong(machines, entry, u"node"_s, kOfHosts)
        || isAmong(machines, entry, u"peer"_s, kOfHosts);
    const bool isOfName
        = names.isEmpty() || names.contains(entry.event) || isAmong(names, entry, u"code"_s);
    return isOfMachine && isOfName && (drivers.isEmpty() || isAmong(drivers, entry, u"driver"_s));
}

const QStringList &severityNames()
{
    static const QStringList names{u"debug"_s, u"info"_s, u"warning"_s};
    return names;
}

QString eventTime(const QDateTime &moment)
{
    return moment.toUTC().toString(Qt::ISODateWithMs);
}

void addFilter(QCborMap &params, const EventFilter &filter)
{
    for (const auto &[key, text] :
        {std::pair(u"from"_s, filter.from), {u"until"_s, filter.until}}) {
        if (!text.isEmpty())
            params[key] = text;
    }
    for (const auto &[key, words] : {std::pair(u"machines"_s, filter.machines),
             {u"names"_s, filter.names}, {u"drivers"_s, filter.drivers}}) {
        if (!words.isEmpty())
            params[key] = QCborArray::fromStringList(words);
    }
    if (filter.severity != Severity::Debug)
        params[u"severity"_s] = severityNames().at(qsizetype(filter.severity));
}

const QStringList &filterKeys()
{
    static const QStringList keys{
        u"from"_s, u"until"_s, u"machines"_s, u"names"_s, u"drivers"_s, u"severity"_s};
    return keys;
}

EventFilter readFilter(MapReader &reader)
{
    EventFilter filter;
    filter.from = readTime(reader, u"from"_s);
    filter.until = readTime(reader, u"until"_s);
    filter.machines = readWords(reader, u"machines"_s);
    filter.names = readWords(reader, u"names"_s);
    filter.drivers = readWords(reader, u"drivers"_s);
    const QString severity = reader.textOrNull(u"severity"_s).value_or(severityNames().first());
    if (const qsizetype level = severityNames().indexOf(severity); level >= 0)
        filter.severity = Severity(level);
    else
        reader.fail(u"severity"_s, u"not one of "_s + severityNames().join(u", "_s));
    return filter;
}

} // namespace clustd::control
