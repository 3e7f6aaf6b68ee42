#include "commands/event_choice.h"

#include "control/event_names.h"
#include "util/duration_text.h"
#include "util/manual_path.h"
#include "util/words.h"

#include <QRegularExpression>

#include <algorithm>

namespace clustd::daemon {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr quint64 kLimitMax = 1000;

std::optional<quint64> readNumber(const QString &text)
{
    bool isNumber = false;
    const quint64 number = text.toULongLong(&isNumber);
    return isNumber && number <= quint64(std::numeric_limits<qint64>::max()) ? std::optional(number)
                                                                             : std::nullopt;
}

Result<QString> momentOf(const Arguments &arguments, const QString &option, const QDateTime &now)
{
    const Result<QDateTime> moment = readMoment(arguments.value(option), now);
    if (!moment)
        return fail(ErrorCode::Usage, u"--"_s + option, moment.error().what, moment.error().remedy);
    return control::eventTime(*moment);
}

/// The values of an option, each of which must be among @p known.
Result<QStringList> knownWords(const Arguments &arguments, const QString &option,
    const QString &what, const QStringList &known)
{
    QStringList words = arguments.values(option);
    for (const QString &word : std::as_const(words)) {
        if (known.contains(word))
            continue;
        const QString meant = nearestWord(word, known);
        return fail(ErrorCode::Usage, u"--"_s + option, quoted(word) + u" is not "_s + what,
            meant.isEmpty()
                ? withManualPath(u"see EVENTS.md and ALARMS.md in /usr/share/doc/clustd"_s)
                : u"did you mean '%1'?"_s.arg(meant));
    }
    return words;
}

/// The same for names that people give.
Result<QStringList> names(const Arguments &arguments, const QString &option, const QString &what)
{
    const QStringList words = arguments.values(option);
    const auto wrong = std::find_if_not(
        words.begin(), words.end(), [](const QString &word) { return isName(word); });
    if (wrong == words.end())
        return words;
    return fail(ErrorCode::Usage, u"--"_s + option, quoted(*wrong) + u" is not "_s + what,
        u"see 'clustd status'; repeat the option for several"_s);
}

Result<void> readTimes(const Arguments &arguments, const QDateTime &now, EventChoice &choice)
{
    const QString since = u"since"_s;
    const QString until = u"until"_s;
    if (arguments.isSet(since)) {
        choice.after = readNumber(arguments.value(since));
        if (!choice.after) {
            const Result<QString> from = momentOf(arguments, since, now);
            if (!from)
                return fail(from.error());
            choice.filter.from = *from;
        }
    }
    if (!arguments.isSet(until))
        return {};
    if (arguments.isSet(u"follow"_s))
        return fail(ErrorCode::Usage, u"--until"_s, u"cannot be combined with --follow"_s,
            u"use one of the two"_s);
    const Result<QString> end = momentOf(arguments, until, now);
    if (!end)
        return fail(end.error());
    choice.filter.until = *end;
    if (choice.filter.from > *end)
        return fail(ErrorCode::Usage, u"--until"_s,
            u"%1 is before --since (%2)"_s.arg(*end, choice.filter.from), u"swap the two"_s);
    return {};
}

} // namespace

Result<QDateTime> readMoment(const QString &text, const QDateTime &now)
{
    static const QRegularExpression span(u"^[0-9.]+ *(ms|s|m|h|d)$"_s);
    if (span.match(text).hasMatch()) {
        const Result<Duration> ago = parseDuration(text);
        if (!ago)
            return fail(ErrorCode::Usage, {}, ago.error().what, ago.error().remedy);
        return now.addMSecs(-(*ago / std::chrono::milliseconds(1)));
    }
    static const QRegularExpression clock(
        u"^[0-9]{2}:[0-9]{2}(?::[0-9]{2})?(Z|[+-][0-9]{2}:?[0-9]{2})?$"_s);
    const QRegularExpressionMatch match = clock.match(text);
    // Today is the day in the zone that the time names.
    const int offset = match.hasCaptured(1)
        ? QDateTime::fromString(u"2000-01-01T"_s + text, Qt::ISODate).offsetFromUtc()
        : now.toLocalTime().offsetFromUtc();
    const QString day = now.toUTC().addSecs(offset).toString(u"yyyy-MM-dd"_s);
    const QString whole = match.hasMatch() ? day + u'T' + text : text;
    const QDateTime moment = QDateTime::fromString(whole, Qt::ISODateWithMs);
    if (!moment.isValid())
        return fail(ErrorCode::Usage, {}, quoted(text) + u" is not a time"_s,
            u"write 1h, 08:30, 2026-11-25 or '2026-11-25 08:30:00'; add Z for UTC"_s);
    if (moment > now)
        return fail(ErrorCode::Usage, {}, quoted(text) + u" is in the future"_s,
            u"times are local; add Z for UTC"_s);
    return moment;
}

QList<QCommandLineOption> eventChoiceOptions()
{
    return {{u"since"_s,
                u"Show only events from this time on, e.g. 1h, 08:30, 2026-11-25 or '2026-11-25 "
                u"08:30:00' (local time; add Z for UTC), or after the event with this sequence "
                u"number."_s,
                u"TIME|SEQ"_s},
        {u"until"_s, u"Show only events up to this time."_s, u"TIME"_s},
        {u"machine"_s, u"Show only events from or about this machine. May be repeated."_s, u"ID"_s},
        {u"event"_s,
            u"Show only events with this name, or alarms with this code. May be repeated."_s,
            u"NAME"_s},
        {u"driver"_s, u"Show only events of this driver. May be repeated."_s, u"NAME"_s},
        {u"severity"_s, u"Show only events of this severity or higher."_s,
            control::severityNames().join(u'|')},
        {u"limit"_s,
            u"Show at most this many events: the newest ones, or the first ones after "
            u"--since SEQ."_s,
            u"N"_s}};
}

Result<EventChoice> readEventChoice(const Arguments &arguments, const QDateTime &now)
{
    EventChoice choice;
    if (const Result<void> times = readTimes(arguments, now, choice); !times)
        return fail(times.error());
    const Result<QStringList> machines = names(arguments, u"machine"_s, u"the id of a machine"_s);
    const Result<QStringList> drivers = names(arguments, u"driver"_s, u"the name of a driver"_s);
    const Result<QStringList> events
        = knownWords(arguments, u"event"_s, u"the name of an event or the code of an alarm"_s,
            control::eventNames() + control::alarmCodes());
    const Result<QStringList> severities
        = knownWords(arguments, u"severity"_s, u"a severity"_s, control::severityNames());
    for (const Result<QStringList> *read : {&machines, &drivers, &events, &severities}) {
        if (!*read)
            return fail(read->error());
    }
    choice.filter.machines = *machines;
    choice.filter.drivers = *drivers;
    choice.filter.names = *events;
    if (!severities->isEmpty())
        choice.filter.severity = Severity(control::severityNames().indexOf(severities->last()));
    if (arguments.isSet(u"limit"_s)) {
        const std::optional<quint64> limit = readNumber(arguments.value(u"limit"_s));
        if (!limit || *limit < 1 || *limit > kLimitMax)
            return fail(ErrorCode::Usage, u"--limit"_s, u"not a number of events"_s,
                u"use 1 ... %1"_s.arg(kLimitMax));
        choice.limit = qint64(*limit);
    }
    return choice;
}

} // namespace clustd::daemon
