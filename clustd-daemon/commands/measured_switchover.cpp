#include "commands/measured_switchover.h"

#include "commands/drain_wait.h"
#include "control/event_names.h"
#include "control/move_consent.h"

#include <QCborArray>
#include <QDeadlineTimer>

#include <algorithm>

namespace clustd::daemon {

using namespace std::chrono_literals;
using namespace Qt::Literals::StringLiterals;

namespace {

/// How long the new master's events may take to arrive at the one that is asked.
constexpr auto kEventsWait = 2s;
constexpr qint64 kEventsAtOnce = 1000;

/// The number of the newest event.
std::expected<quint64, wire::ResponseError> newestSeq(ControlSession &session)
{
    const ControlSession::Answer answer = session.request(u"events"_s, {{u"limit"_s, 1}});
    if (!answer)
        return std::unexpected(answer.error());
    return static_cast<quint64>(std::max<qint64>(0, answer->value(u"next"_s).toInteger()));
}

/// As the event `active` of @p to says it. Nothing where nobody was active before, or where @p to
/// runs a release that does not say it.
std::optional<double> gapMs(ControlSession &session, quint64 since, const QString &to)
{
    const QDeadlineTimer deadline(kEventsWait);
    while (!deadline.hasExpired()) {
        const ControlSession::Answer answer = session.request(
            u"events"_s, {{u"since"_s, qint64(since)}, {u"limit"_s, kEventsAtOnce}});
        if (!answer)
            return std::nullopt;
        for (const QCborValue value : answer->value(u"entries"_s).toArray()) {
            const Result<control::EventEntry> entry = control::eventFromCbor(value.toMap());
            if (!entry)
                continue;
            since = std::max<quint64>(since, entry->seq);
            if (entry->node != to || control::kindOf(*entry) != EventKind::Active)
                continue;
            const QCborValue gap = entry->detail[u"gap_us"_s];
            return gap.isInteger() ? std::optional(double(gap.toInteger()) / 1000) : std::nullopt;
        }
        processEventsFor(50ms);
    }
    return std::nullopt;
}

} // namespace

QString Moved::dnsCacheNote() const
{
    const qint64 ttl = data.value(u"dns_ttl_s"_s).toInteger();
    return ttl > 0
        ? u"clients may use the previous master for another %1 s, which is the TTL of the DNS name"_s
              .arg(ttl)
        : QString();
}

std::expected<Moved, wire::ResponseError> moveMeasured(
    ControlSession &session, QCborMap params, std::chrono::milliseconds wait)
{
    const bool isDryRun = params.value(u"dry_run"_s).toBool();
    params[u"wait_ms"_s] = qint64(wait.count());
    const bool isMeasured = !isDryRun && wait > 0ms;
    quint64 since = 0;
    if (isMeasured) {
        const auto newest = newestSeq(session);
        // Whoever is not let in, or reaches nobody, need not wait for that once more.
        if (!newest)
            return std::unexpected(newest.error());
        since = *newest;
    }
    if (!isDryRun)
        awaitDrains(session);
    const ControlSession::Answer answer = session.request(u"switchover"_s, params, wait + 5s);
    if (!answer)
        return std::unexpected(answer.error());
    Moved moved{
        answer->value(u"from"_s).toString(), answer->value(u"to"_s).toString(), {}, *answer};
    if (isMeasured && !moved.to.isEmpty())
        moved.gapMs = gapMs(session, since, moved.to);
    return moved;
}

ControlSession::Answer trySwitchover(ControlSession &session, QCborMap params)
{
    params[u"dry_run"_s] = true;
    params[u"wait_ms"_s] = qint64(control::kMoveCheckWait.count());
    return session.request(u"switchover"_s, params, control::kMoveCheckWait + 5s);
}

} // namespace clustd::daemon
