#include "commands/command_table.h"
#include "commands/control_session.h"
#include "commands/event_choice.h"
#include "commands/event_stories.h"
#include "commands/status_board.h"
#include "output.h"
#include "reader_watch.h"
#include "util/words.h"

#include <QCborArray>
#include <QEventLoop>
#include <QJsonDocument>

#include <set>
#include <tuple>

namespace clustd::daemon {
namespace {

using namespace Qt::Literals::StringLiterals;
using control::EventEntry;

constexpr qint64 kPageSize = 500;
constexpr qint64 kShownBeforeFollowing = 20;
constexpr qint64 kToldAsStories = 1000; ///< The most that a machine gives at once

void printEvents(const std::vector<EventEntry> &entries, bool isJson)
{
    for (const EventEntry &entry : entries) {
        const QString line = isJson
            ? QString::fromUtf8(
                QJsonDocument(control::toJson(entry)).toJson(QJsonDocument::Compact))
            : eventLine(entry);
        printOut(line + u'\n');
    }
}

struct Pages
{
    std::vector<EventEntry> entries;
    quint64 next = 0;
};

/// Whether the daemon no longer holds all events that @p filter may select.
bool hasOlderEvents(ControlSession &session, const control::EventFilter &filter)
{
    QCborMap params{{u"since"_s, 0}, {u"limit"_s, 1}};
    control::addFilter(params, filter);
    return session.request(u"events"_s, params).value_or(QCborMap()).value(u"lost"_s).toBool();
}

/// All events that @p choice means; the newest where it says neither since when nor how many.
std::expected<Pages, wire::ResponseError> fetch(ControlSession &session, const EventChoice &choice)
{
    Pages pages;
    std::optional<quint64> since = choice.after;
    if (!choice.filter.from.isEmpty() && !choice.limit)
        since = 0;
    for (;;) {
        QCborMap params;
        if (since)
            params[u"since"_s] = qint64(*since);
        if (choice.limit)
            params[u"limit"_s] = *choice.limit;
        else if (since)
            params[u"limit"_s] = kPageSize;
        control::addFilter(params, choice.filter);
        const ControlSession::Answer answer = session.request(u"events"_s, params);
        if (!answer)
            return std::unexpected(answer.error());
        // Without `since`, "lost" only means that the page is full.
        const bool isLost = answer->value(u"lost"_s).toBool();
        if (since ? isLost : !isLost && hasOlderEvents(session, choice.filter))
            printNote(
                u"the output may be incomplete, because the daemon holds only its newest "
                u"events. Older ones are in its event log, by default "
                u"/var/lib/clustd/events.jsonl.1 and events.jsonl, one JSON object per line"_s);
        const QCborArray given = answer->value(u"entries"_s).toArray();
        for (const QCborValue value : given) {
            if (Result<EventEntry> entry = control::eventFromCbor(value.toMap()))
                pages.entries.push_back(std::move(*entry));
        }
        const auto next
            = static_cast<quint64>(std::max<qint64>(0, answer->value(u"next"_s).toInteger()));
        const bool isLast = given.isEmpty() || !since || choice.limit || next <= *since;
        pages.next = next;
        if (isLast)
            return pages;
        since = next;
    }
}

ExitCode follow(
    ControlSession &session, bool isJson, quint64 since, const control::EventFilter &filter)
{
    QEventLoop loop;
    ExitCode exitCode = ExitCode::Unreachable;
    QObject::connect(&session.client(), &control::ControlClient::journalGrown, &loop,
        [isJson](const std::vector<EventEntry> &entries) { printEvents(entries, isJson); });
    QObject::connect(
        &session.client(), &control::ControlClient::down, &loop, [&](const Error &why) {
            exitCode = report(why);
            loop.quit();
        });
    const ReaderWatch reader;
    QObject::connect(&reader, &ReaderWatch::gone, &loop, [&] {
        exitCode = ExitCode::Done;
        loop.quit();
    });
    session.client().subscribe(since, filter);
    loop.exec();
    return exitCode;
}

/// For a person whose machine is cut off or does not answer: what the others have noted, beside its
/// own events. Their numbers are those of another machine, so they are not shown.
void addFromElsewhere(ControlSession &session, const EventChoice &choice, bool isAnswered,
    std::vector<EventEntry> &entries)
{
    std::optional<control::ClusterStatus> own;
    if (isAnswered) {
        const auto status = session.status();
        if (!status)
            return;
        own = *status;
    }
    const auto view = session.viewFromElsewhere(own ? &*own : nullptr);
    if (!view)
        return;
    const std::unique_ptr<ControlSession> there = session.elsewhere(view->where);
    const auto pages = fetch(*there, choice);
    if (!pages)
        return;
    printNote(own
            ? u"%1 is cut off from the majority or has no master; missing events come from %2"_s
                  .arg(own->self, view->status.self)
            : u"showing the events recorded on %1"_s.arg(view->status.self));
    std::set<std::tuple<QString, std::int64_t, QString>> known;
    for (const EventEntry &entry : entries)
        known.emplace(entry.node, entry.bootUs, entry.event);
    for (EventEntry entry : pages->entries) {
        entry.seq = 0;
        if (known.emplace(entry.node, entry.bootUs, entry.event).second)
            entries.push_back(std::move(entry));
    }
}

/// Of @p filter, what no machine and no driver is called: then there is nothing to print, for ever.
void noteUnknownNames(ControlSession &session, const control::EventFilter &filter)
{
    if (filter.machines.isEmpty() && filter.drivers.isEmpty())
        return;
    const auto status = session.status();
    if (!status)
        return;
    QStringList machines;
    QStringList drivers;
    for (const control::NodeRow &node : status->nodes) {
        machines += node.id;
        for (const control::DriverRow &driver : node.drivers)
            drivers += driver.name;
    }
    for (const QString &name : filter.machines) {
        if (!machines.contains(name, Qt::CaseInsensitive))
            printNote(u"there is no machine %1 in this cluster"_s.arg(quoted(name)));
    }
    for (const QString &name : filter.drivers) {
        if (!drivers.contains(name))
            printNote(u"there is no driver %1 in this cluster"_s.arg(quoted(name)));
    }
}

ExitCode executeEvents(const Arguments &arguments)
{
    Result<EventChoice> choice = readEventChoice(arguments, QDateTime::currentDateTimeUtc());
    if (!choice)
        return report(choice.error());
    const bool follows = arguments.isSet(u"follow"_s);
    const bool tellsStories = arguments.isSet(u"stories"_s);
    if (tellsStories && (follows || arguments.isJson()))
        return report({ErrorCode::Usage, u"--stories"_s, u"prints past incidents as text only"_s,
            u"leave out --follow and --json"_s});
    if (follows && !choice->after && choice->filter.from.isEmpty() && !choice->limit)
        choice->limit = kShownBeforeFollowing;

    // What a story is can only be seen from all events of its time.
    const control::EventFilter filter = choice->filter;
    if (tellsStories) {
        choice->filter = {.from = filter.from, .until = filter.until};
        if (!choice->after && filter.from.isEmpty() && !choice->limit)
            choice->limit = kToldAsStories;
    }
    const auto session = ControlSession::make(arguments);
    if (!session)
        return session.error();
    const auto print = [&](const std::vector<EventEntry> &entries) {
        if (tellsStories)
            printOut(storyLines(entries, filter));
        else
            printEvents(entries, arguments.isJson());
    };
    auto pages = fetch(**session, *choice);
    const bool asksOthers = !arguments.isJson() && !follows && !choice->after;
    if (!pages) {
        const ExitCode exitCode = reportRefusal(arguments, pages.error(), (*session)->where());
        if (asksOthers && exitCode == ExitCode::Unreachable) {
            std::vector<EventEntry> theirs;
            addFromElsewhere(**session, *choice, false, theirs);
            control::sortByTime(theirs);
            print(theirs);
        }
        return exitCode;
    }
    if (asksOthers)
        addFromElsewhere(**session, *choice, true, pages->entries);
    control::sortByTime(pages->entries);
    print(pages->entries);
    if (pages->entries.empty())
        noteUnknownNames(**session, filter);
    return follows ? follow(**session, arguments.isJson(), pages->next, choice->filter)
                   : ExitCode::Done;
}

} // namespace

Command eventsCommand()
{
    return {.name = u"events"_s,
        .summary = u"Print the event log of the cluster"_s,
        .details
        = u"The command prints the events of all machines in chronological order. It "
          u"prints the newest 200 unless --since or --limit is given. With --json, it "
          u"prints one object per line. If this machine is isolated or does not respond, "
          u"the command also shows the events that another machine knows, without sequence "
          u"numbers; --follow and --json turn this off."_s,
        .options
        = QList<QCommandLineOption>{{{u"f"_s, u"follow"_s},
                                        u"Keep printing new events until interrupted."_s},
              {u"stories"_s,
                  u"Print one line per incident (failover, switchover or outage) instead of its "
                  u"events."_s}}
            + eventChoiceOptions(),
        .repeatableOptions = {u"machine"_s, u"event"_s, u"driver"_s},
        .run = executeEvents};
}

} // namespace clustd::daemon
