#include "commands/command_table.h"
#include "commands/control_session.h"
#include "commands/drain_wait.h"
#include "commands/drill_drivers.h"
#include "commands/drill_ports.h"
#include "commands/ignore_redundancy.h"
#include "commands/measured_switchover.h"
#include "commands/text_table.h"
#include "control/failover_slot_alarm.h"
#include "control/move_consent.h"
#include "control/port_status.h"
#include "control/request_limits.h"
#include "control/verdict.h"
#include "output.h"
#include "provisioning/programs.h"
#include "util/find_by.h"

#include <QDeadlineTimer>
#include <QJsonArray>

namespace clustd::daemon {
namespace {

using namespace std::chrono_literals;
using namespace Qt::Literals::StringLiterals;
using control::ClusterStatus;
using wire::ResponseError;

constexpr auto kLookEvery = 200ms;
constexpr auto kPreflightResultsTimeout = 10s;
constexpr auto kAddressProbeTimeout = 15s; ///< The alarm `address-unreachable` takes about 5 s.
constexpr auto kPortAlarmTimeout = 15s; ///< The alarm `port-not-listening` takes about 10 s.

/// Returns the status once no follower is unchecked, or the last one that it has seen.
ControlSession::Answer awaitPreflightResults(ControlSession &session)
{
    ControlSession::Answer answer;
    const auto isChecked = [&] {
        answer = session.request(u"get_cluster"_s);
        const Result<ClusterStatus> status = control::statusFromCbor(answer.value_or(QCborMap()));
        return !status || !findBy(status->nodes, &control::NodeRow::isUnchecked, true);
    };
    static_cast<void>(provisioning::waitUntil(isChecked, kPreflightResultsTimeout));
    return answer;
}

/// Why this is no time to rehearse, or nothing.
std::optional<ResponseError> objection(const ClusterStatus &status, bool ignoresRedundancy)
{
    const auto refused = [](const QString &why) { return ResponseError{u"refused"_s, why, {}}; };
    if (!status.master)
        return ResponseError{u"no-master"_s, u"there is no master: "_s + status.why, {}};
    if (!status.active)
        return ResponseError{u"no-master"_s, u"there is no active master: "_s + status.why, {}};
    if (status.paused)
        return refused(u"the cluster is paused"_s);
    const bool isNaive = status.election == u"naive";
    if (const QString why = control::redundancyRefusal(status);
        !why.isEmpty() && !ignoresRedundancy)
        return refused(why);
    // A redundancy gap always sets canLose to 0, so only the votes are left to go by.
    const bool canLoseOne = status.redundancyGap.isEmpty()
        ? status.canLoseIfRepaired.value_or(status.canLose) > 0
        : status.election == u"etcd" || status.quorum.reachable > status.quorum.needed;
    if (!isNaive && !canLoseOne)
        return refused(
            u"the cluster cannot lose another machine, so a real failure during the drill would "
            u"interrupt the service"_s);
    for (const control::AlarmRow &alarm : status.alarms) {
        if (ignoresRedundancy && alarm.code == u"redundancy-lost")
            continue;
        if (alarm.code == control::kSlotNotReadyCode) // Each switchover waits for the slots.
            continue;
        // This one stands as long as the mode is on, and says nothing of today.
        if ((!isNaive || alarm.code != u"naive-election") && !control::isAdvisory(alarm))
            return refused(u"there is an alarm: %1 (%2); 'clustd status' shows how to fix it"_s.arg(
                alarm.code, alarm.node));
    }
    return std::nullopt;
}

bool reportsLag(const control::NodeRow &node)
{
    return std::ranges::any_of(
        node.drivers, [](const control::DriverRow &driver) { return driver.lagBytes.has_value(); });
}

/// Returns true if machine @p id runs a replica that has passed its first check. While the replica
/// starts, the machine is eligible for a moment and then is not.
bool runsReplica(ControlSession &session, const QString &id)
{
    const Result<ClusterStatus> status = session.status();
    const control::NodeRow *node = status ? status->find(id) : nullptr;
    return node != nullptr && reportsLag(*node);
}

/// Waits until @p id may be master again and has the failover slots. Returns whether it may be
/// master, because the switchover itself waits for the slots once more, or names the loss.
bool waitEligible(ControlSession &session, const QString &id, const QCborMap &request,
    bool needsReplica, std::chrono::milliseconds atMost)
{
    const QDeadlineTimer deadline(atMost);
    bool isEligible = false;
    do {
        if (!needsReplica || runsReplica(session, id)) {
            const ControlSession::Answer trial = trySwitchover(session, request);
            isEligible = trial || control::needsConsent(trial.error());
            if (trial ? !trial->contains(u"waits_because"_s) : isEligible)
                break;
        }
        processEventsFor(kLookEvery);
    } while (!deadline.hasExpired());
    return isEligible;
}

/// What the other machines' probes of the virtual IP saw of one move.
struct Probed
{
    std::optional<double> downtimeMs = {}; ///< The longest that any of them saw.
    QString trouble = {}; ///< Not empty if the address does not answer.
};

/// Waits until every machine that probes has reached the master, or one has raised the alarm.
Probed awaitProbes(ControlSession &session)
{
    const QDeadlineTimer deadline(kAddressProbeTimeout);
    Probed probed;
    do {
        const Result<ClusterStatus> status = session.status();
        if (!status)
            return probed;
        for (const control::AlarmRow &alarm : status->alarms) {
            if (alarm.code == u"address-unreachable")
                return {std::nullopt, alarm.text};
        }
        bool isComplete = true;
        for (const control::NodeRow &node : status->nodes) {
            if (!node.probe || node.id == status->master)
                continue;
            isComplete = isComplete && node.probe->term >= status->term;
            if (node.probe->term >= status->term && node.probe->downtimeMs)
                probed.downtimeMs
                    = std::max(probed.downtimeMs.value_or(0), double(*node.probe->downtimeMs));
        }
        if (isComplete)
            break;
        processEventsFor(kLookEvery);
    } while (!deadline.hasExpired());
    return probed;
}

/// Waits until the new master @p id listens on the service's ports. Returns why it does not, or an
/// empty string.
QString awaitPorts(ControlSession &session, const QString &id, std::chrono::milliseconds wait)
{
    const QDeadlineTimer deadline(wait + kPortAlarmTimeout);
    bool isWaiting = false;
    do {
        const Result<ClusterStatus> status = session.status();
        const control::NodeRow *master = status ? status->find(id) : nullptr;
        if (master == nullptr || (isWaiting && status->master != id))
            break;
        isWaiting = !master->isReachable()
            || std::ranges::any_of(master->drivers, [](const control::DriverRow &driver) {
                   return driver.detail == control::kAwaitingPortsDetail;
               });
        for (const control::AlarmRow &alarm : status->alarms) {
            if (alarm.code == control::kPortAlarmCode && alarm.node == id)
                return u"%1: %2"_s.arg(id, alarm.text);
        }
        if (!isWaiting)
            break;
        processEventsFor(kLookEvery);
    } while (!deadline.hasExpired());
    return isWaiting ? u"the service did not open its ports on %1 in time; see 'clustd events', or "
                       u"raise --wait if it starts slowly"_s.arg(id)
                     : QString();
}

/// The report, on the way and at the end.
class Report
{
public:
    explicit Report(bool isJson)
        : m_isJson(isJson)
    {
    }

    void moved(const Moved &moved, const Probed &probed)
    {
        const QJsonValue gap = moved.gapMs ? QJsonValue(*moved.gapMs) : QJsonValue();
        m_moves += QJsonObject{{u"from"_s, moved.from}, {u"to"_s, moved.to}, {u"gap_ms"_s, gap},
            {u"downtime_ms"_s, probed.downtimeMs ? QJsonValue(*probed.downtimeMs) : QJsonValue()}};
        say(moved.gapMs ? u"%1 -> %2: no machine was active for %3 ms"_s.arg(moved.from, moved.to)
                              .arg(*moved.gapMs, 0, 'f', 1)
                        : u"%1 -> %2"_s.arg(moved.from, moved.to));
        if (!probed.trouble.isEmpty())
            say(u"  the virtual IP did not answer on %1"_s.arg(moved.to));
        else if (probed.downtimeMs)
            say(u"  the virtual IP did not answer the other machines for %1 ms"_s.arg(
                *probed.downtimeMs, 0, 'f', 0));
    }
    void addNotes(const QStringList &notes)
    {
        for (const QString &note : notes) {
            m_notes += note;
            say(u"note: "_s + note);
        }
    }
    ExitCode passed()
    {
        if (m_isJson)
            printJson({{u"schema"_s, control::kSchema}, {u"ok"_s, true}, {u"moves"_s, m_moves},
                {u"notes"_s, m_notes}, {u"error"_s, QString()}});
        else
            say(u"passed: the master role moved there and back"_s);
        return ExitCode::Done;
    }
    ExitCode failed(const ResponseError &why, const QString &where)
    {
        if (m_isJson)
            printJson({{u"schema"_s, control::kSchema}, {u"ok"_s, false}, {u"code"_s, why.code},
                {u"error"_s, why.message}, {u"moves"_s, m_moves}, {u"notes"_s, m_notes}});
        else
            say(u"FAILED: "_s + why.message);
        return exitCodeOf(control::toError(why, where).code);
    }

private:
    void say(const QString &text) const
    {
        if (!m_isJson)
            printOut(printable(text) + u'\n');
    }

    const bool m_isJson;
    QJsonArray m_moves;
    QJsonArray m_notes;
};

ExitCode executeDrill(const Arguments &arguments)
{
    for (const auto &asked : {arguments.durationAboveZero(u"wait"_s),
             arguments.durationUpTo(u"wait"_s, control::kSwitchoverWaitMax)}) {
        if (!asked)
            return report(asked.error());
    }
    const Result<std::optional<Duration>> asked = arguments.duration(u"wait"_s);
    const auto wait
        = std::chrono::duration_cast<std::chrono::milliseconds>(asked->value_or(kWaitDefault));
    const auto session = ControlSession::make(arguments);
    if (!session)
        return session.error();
    const QString where = (*session)->where();
    const ControlSession::Answer answer = awaitPreflightResults(**session);
    if (!answer)
        return reportRefusal(arguments, answer.error(), where);
    const Result<ClusterStatus> status = control::statusFromCbor(*answer);
    if (!status)
        return report(status.error(), arguments);
    if (const std::optional<ResponseError> why
        = objection(*status, arguments.isSet(kIgnoreRedundancy)))
        return reportRefusal(arguments, *why, where);

    Report report(arguments.isJson());
    QCborMap there{{u"reason"_s, u"drill"_s}};
    if (arguments.isSet(u"to"_s))
        there[u"to"_s] = arguments.value(u"to"_s);
    DrillPorts ports(**session);
    ports.begin(*status, there);
    const auto gone = moveMeasured(**session, there, wait);
    if (!gone)
        return report.failed(gone.error(), where);
    awaitDrains(**session); // Until then, the previous master would answer its own probes.
    const QString failedAway = awaitDriverStarts(**session, gone->to, *status, wait);
    const Probed away = awaitProbes(**session);
    report.moved(*gone, away);
    const QString closedAway = awaitPorts(**session, gone->to, wait);
    if (failedAway.isEmpty() && away.trouble.isEmpty() && closedAway.isEmpty())
        ports.probeUnder(gone->to);
    QCborMap wayBack{{u"to"_s, gone->from}, {u"reason"_s, u"drill"_s}};
    // Clients that have not followed are still at the first master, whatever its provider says now.
    if (!failedAway.isEmpty() && failsPreflight(**session, gone->from))
        wayBack[u"ignore_preflight"_s] = true;
    if (!waitEligible(
            **session, gone->from, wayBack, std::ranges::any_of(status->nodes, reportsLag), wait))
        return report.failed(
            {u"failed"_s,
                u"%1 did not become eligible again; %2 stays master"_s.arg(gone->from, gone->to),
                {}},
            where);
    const auto back = moveMeasured(**session, wayBack, wait);
    if (!back && control::needsConsent(back.error()))
        report.addNotes({gone->to + u" stays master"_s});
    if (!back)
        return report.failed(back.error(), where);
    awaitDrains(**session);
    const QString failedAtHome = awaitDriverStarts(**session, back->to, *status, wait);
    const Probed home = awaitProbes(**session);
    report.moved(*back, home);
    const QString closedAtHome = awaitPorts(**session, back->to, wait);
    for (const QString &trouble :
        {failedAway, away.trouble, closedAway, failedAtHome, home.trouble, closedAtHome}) {
        if (!trouble.isEmpty())
            return report.failed({u"failed"_s, trouble, {}}, where);
    }
    ports.probeUnder(back->to);
    report.addNotes(ports.notes());
    if (const QString note = back->dnsCacheNote(); !note.isEmpty())
        report.addNotes({note});
    if (const QString trouble = ports.trouble(); !trouble.isEmpty())
        return report.failed({u"failed"_s, trouble, {}}, where);
    return report.passed();
}

} // namespace

Command drillCommand()
{
    return {.name = u"drill"_s,
        .summary = u"Switch over and back as a test, and measure the downtime"_s,
        .details
        = u"A drill consists of two switchovers. Each one stops and starts the service, "
          u"which causes a short downtime. The command refuses to run if an alarm other "
          u"than naive-election is raised, or if the cluster cannot lose another machine. "
          u"The exit code is 1 if a switchover or a driver failed, the virtual IP did not answer, "
          u"the service did not listen on its ports, or a TCP port answered under only one "
          u"of the masters. It is 7 if a switchover timed out."_s,
        .options
        = {{u"to"_s, u"Switch over to this machine (default: the next candidate)."_s, u"ID"_s},
            {u"wait"_s, u"Timeout for each switchover (default: 30s, at most 10m)."_s, u"TIME"_s},
            ignoreRedundancyOption()},
        .run = executeDrill};
}

} // namespace clustd::daemon
