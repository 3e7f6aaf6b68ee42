#include "control/event_text.h"

#include <QCborArray>
#include <QRegularExpression>
#include <QVariant>

#include <algorithm>
#include <iterator>

namespace clustd::control {

using namespace Qt::Literals::StringLiterals;

namespace {

/// How an event is told. Without a sentence here, its own text or driver tells it. {key} is what it
/// carries; a part in brackets is left out where that is nothing. What no part names follows as
/// key=value; what `silent` names does not.
struct Sentence
{
    QLatin1StringView event;
    QLatin1StringView text;
    QLatin1StringView silent = {};
};

constexpr Sentence kSentences[] = {
    {"started"_L1, "[version {version}]"_L1, "incarnation pid"_L1},
    {"daemon-replaced"_L1, "a new daemon took over[: {reason}]"_L1, "incarnation pid version"_L1},
    {"stopping"_L1, "[{reason}]"_L1},
    {"link-up"_L1, "connected to {peer}"_L1, "uri"_L1},
    {"link-down"_L1, "connection to {peer} lost[: {reason}]"_L1},
    {"link-refused"_L1,
        "connection with {address}[ ({peer})] refused[: {reason}][, {count} times]"_L1},
    {"switchover-requested"_L1, "[by {by}][, to {to}][: {reason}]"_L1},
    {"maintenance-on"_L1, "[by {by}][, until {until}][: {reason}]"_L1},
    {"maintenance-off"_L1, "[by {by}][: {reason}]"_L1},
    {"paused"_L1, "[by {by}][, until {until}][: {reason}]"_L1},
    {"resumed"_L1, "[by {by}][: {reason}]"_L1},
    {"config-reloaded"_L1, "[{changes}]"_L1},
    {"joined"_L1, "{peer}[ at {address}]"_L1},
    {"alarm"_L1, "{code}[ ({node})][: {text}][: {gone}][, by {by}]"_L1},
    {"alarm-cleared"_L1, "{code}[ ({node})]"_L1},
    {"notified"_L1, "[{text}][, by {ways}]"_L1, "occasion master alarms"_L1},
    {"verdict-changed"_L1, "{verdict}[: {cause}]"_L1,
        "code severity machines unreachable remedy can_lose cut_off unserved_ms"_L1},
    {"drain-started"_L1, "{driver}: connections to finish: {connections}"_L1},
    {"drain-ended"_L1,
        "{driver}: connections reset: {reset}[ ({broken} had stopped working)][, after {duration_ms} ms][: {why}][; {remedy}]"_L1},
    {"drain-failed"_L1, "{driver}: {why}[; connections reset: {reset}]"_L1,
        "duration_ms broken"_L1},
    {"stalled"_L1, "[{text}]"_L1, "ms"_L1},
    {"service-resumed"_L1, "[{text}]"_L1, "ms"_L1},
    {"master-lost"_L1, "[{text}]"_L1, "reason"_L1},
    {"released"_L1, "[{text}]"_L1, "reason"_L1},
    {"active"_L1, "[{text}]"_L1, "from cause by reason gap_us"_L1},
};

/// With the keys that it names added to @p said.
template <typename Value>
QString told(const Sentence &sentence, const Value &value, QStringList &said)
{
    static const QRegularExpression part(u"\\[([^\\]]*)\\]|([^\\[]+)"_s);
    static const QRegularExpression key(u"\\{([a-z_]+)\\}"_s);
    QString whole;
    for (auto parts = part.globalMatch(sentence.text); parts.hasNext();) {
        const QRegularExpressionMatch one = parts.next();
        QString text = one.hasCaptured(1) ? one.captured(1) : one.captured(2);
        bool isWhole = true;
        for (auto keys = key.globalMatch(text); keys.hasNext();) {
            const QRegularExpressionMatch found = keys.next();
            const QString shown = value(found.captured(1));
            said << found.captured(1);
            isWhole
                = isWhole && !shown.isEmpty() && !(found.captured(1) == u"count" && shown == u"1");
            text.replace(found.captured(0), shown);
        }
        if (isWhole || !one.hasCaptured(1))
            whole += text;
    }
    said << QString(sentence.silent).split(u' ');
    // Where the first part was left out.
    while (whole.startsWith(u',') || whole.startsWith(u':') || whole.startsWith(u' '))
        whole.remove(0, 1);
    return whole;
}

} // namespace

QString eventText(const EventEntry &entry)
{
    QStringList details;
    QStringList said{u"text"_s, QString(kOutputKey)};
    const auto value = [&entry](const QString &key) {
        const QCborValue given = entry.detail.value(key);
        // Whom an event is about goes without saying when it is itself.
        if (key == u"node" && given.toString() == entry.node)
            return QString();
        // The sentence has said already that the connection is lost.
        if (key == u"reason" && entry.event == u"link-down" && given.toString().startsWith(u"lost"))
            return given.toString().section(u": "_s, 1).remove(u"the connection broke"_s);
        return given.isArray()
            ? QVariant(given.toArray().toVariantList()).toStringList().join(u"; "_s)
            : given.toVariant().toString();
    };
    const auto *const sentence = std::find_if(std::begin(kSentences), std::end(kSentences),
        [&entry](const Sentence &one) { return entry.event == one.event; });
    if (sentence != std::end(kSentences)) {
        details << told(*sentence, value, said);
        details.removeAll(QString());
    } else if (const QString text = value(u"text"_s); !text.isEmpty()) {
        details << text;
    } else if (const QString driver = value(u"driver"_s); !driver.isEmpty()) {
        QString action = driver + u':';
        const QString why = value(u"why"_s); // Often begins with the action: "check exited ..."
        const QString verb = value(u"action"_s);
        // What ends by itself counts as a check, although none has run.
        const bool isVerbLeftOut = why.startsWith(verb + u' ') || why.startsWith(verb + u':')
            || (verb == u"check" && !why.isEmpty());
        for (const QString &part : {isVerbLeftOut ? QString() : verb, why})
            action += part.isEmpty() ? QString() : u' ' + part;
        if (action.endsWith(u':'))
            action.chop(1);
        if (entry.detail.contains(u"duration_ms"_s))
            action += (why.isEmpty() ? u" after %1 ms"_s : u" (took %1 ms)"_s)
                          .arg(value(u"duration_ms"_s));
        details << action;
        said << u"driver"_s << u"action"_s << u"why"_s << u"duration_ms"_s << u"type"_s;
    }
    for (auto it = entry.detail.begin(); it != entry.detail.end(); ++it) {
        const QString key = it.key().toString();
        const QString shown = value(key);
        // Whom an event is about stands in its text.
        const bool isSaid
            = said.contains(key) || (key == u"node" && entry.detail.contains(u"text"_s));
        if (!isSaid && !shown.isEmpty())
            details << u"%1=%2"_s.arg(key, shown);
    }
    return withOutput(details.join(u", "_s), outputOf(entry.detail));
}

} // namespace clustd::control
