#include "commands/maintenance.h"

#include "commands/command_table.h"
#include "commands/drain_wait.h"
#include "commands/ignore_redundancy.h"
#include "commands/loss_options.h"
#include "commands/measured_switchover.h"
#include "commands/provisioning_support.h"
#include "control/cluster_facts.h"
#include "control/successors.h"
#include "control/verdict.h"
#include "output.h"
#include "provisioning/deferred_signals.h"
#include "provisioning/departure.h"
#include "selected_instance.h"
#include "util/duration_text.h"
#include "util/escaped_text.h"
#include "util/words.h"

#include <QDeadlineTimer>
#include <QTimer>

namespace clustd::daemon {
namespace {

using namespace std::chrono_literals;
using namespace Qt::Literals::StringLiterals;
using provisioning::DeferredSignals;

/// A successor must serve for this time without a failure, like a service that works (R5).
constexpr auto kSuccessorWatchTime = 5s;
constexpr auto kSuccessorTimeout = 90s;
constexpr auto kReturnTimeout = 60s;

/// The end of a maintenance cancels a departure that has not taken effect yet.
void forgetCancelledDeparture(const QString &file)
{
    using namespace provisioning;
    if (CommandLock::isHeld(file))
        return;
    Unfinished leave(file, Unfinished::Kind::Leave);
    if (Departure::isCancellable(leave))
        leave.remove();
    if (!leave.exists())
        Unfinished(file, Unfinished::Kind::LeaveAll).remove();
}

bool isServed(const control::ClusterStatus &status)
{
    return status.master && control::verdictOf(status) <= control::Verdict::Paused;
}

/// Ends the maintenance of @p id, because the service has failed on @p successor, and waits for the
/// service to return. The result is the error of the whole command.
Error takeServiceBack(ControlSession &session, const QString &id, const QString &successor)
{
    const QString failure = u"the service has failed on the successor %1"_s.arg(successor);
    if (!session.request(
            u"maintenance"_s, {{u"on"_s, false}, {u"id"_s, id}, {u"reason"_s, failure}}))
        return {ErrorCode::Timeout, {}, u"%1, and %2 is still in maintenance"_s.arg(failure, id),
            u"run 'clustd maintenance off %1' to move the service back"_s.arg(id)};
    bool hasReturned = false;
    const auto isDecided = [&] {
        const Result<control::ClusterStatus> status = session.status();
        const control::NodeRow *previous = status ? status->find(id) : nullptr;
        hasReturned = status && status->master == id && isServed(*status);
        return hasReturned || previous == nullptr
            || (control::isServiceStranded(*status)
                && control::reportsServiceFault(*previous, *status));
    };
    static_cast<void>(provisioning::waitUnlessInterrupted(isDecided, kReturnTimeout));
    return {ErrorCode::Timeout, {},
        (hasReturned ? u"%1, so %2 has left maintenance and serves again"_s
                     : u"%1, so %2 has left maintenance, but it does not serve yet"_s)
            .arg(failure, id),
        u"do not stop %1; see 'clustd status'"_s.arg(id)};
}

/// Waits until the master @p id, which has accepted maintenance, has a successor that keeps
/// serving, and returns it.
/// @param since the number of the last event before the request
/// @param isTimed whether the maintenance ends by itself, which it may do after the move
Result<QString> awaitSuccessor(
    ControlSession &session, const QString &id, qint64 since, bool isTimed)
{
    Result<control::ClusterStatus> status = control::ClusterStatus();
    std::optional<QString> endReason;
    QDeadlineTimer watch(QDeadlineTimer::Forever);
    std::uint64_t watchedTerm = 0;
    const QDeadlineTimer timeout(kSuccessorTimeout);
    const auto isStranded
        = [&] { return status->master != id && control::isServiceStranded(*status); };
    const auto isDecided = [&] {
        status = session.status();
        if (!status)
            return true;
        if (status->master == id || !isServed(*status))
            watch = QDeadlineTimer(QDeadlineTimer::Forever);
        else if (std::exchange(watchedTerm, status->term) != status->term || watch.isForever())
            watch.setRemainingTime(kSuccessorWatchTime);
        const QCborMap events
            = session.request(u"events"_s, {{u"since"_s, since}}).value_or(QCborMap());
        since = events.value(u"next"_s).toInteger(since);
        if (!isTimed || watchedTerm == 0)
            endReason = provisioning::maintenanceEndReason(events, id);
        return endReason || isStranded() || watch.hasExpired()
            || (watch.isForever() && timeout.hasExpired());
    };
    const bool isOver
        = provisioning::waitUnlessInterrupted(isDecided, kSuccessorTimeout + kSuccessorWatchTime);
    const QString remedy = u"see 'clustd status' before you stop %1"_s.arg(id);
    if (!status)
        return fail(ErrorCode::Timeout, {},
            u"%1 is in maintenance, but the result of its switchover is unknown: %2"_s.arg(
                id, status.error().what),
            remedy);
    if (endReason)
        return fail(ErrorCode::Refused, {},
            u"the maintenance of %1 was cancelled: %2"_s.arg(id, *endReason), remedy);
    if (watch.hasExpired())
        return status->master.value_or(QString());
    if (!isOver && DeferredSignals::isInterrupted())
        return fail(ErrorCode::Timeout, {},
            u"interrupted after the move had begun: %1 is in maintenance, and its successor has "
            u"not proved that it keeps serving"_s.arg(id),
            remedy);
    if (isStranded() || (status->outage && !status->outage->failedOn.isEmpty()))
        return fail(takeServiceBack(session, id,
            isStranded() ? status->master.value_or(QString()) : status->outage->failedOn));
    return fail(ErrorCode::Timeout, {},
        u"%1 is in maintenance, but no other machine serves yet"_s.arg(id), remedy);
}

/// After a signal, asks the daemon to cancel the request. Its reply then tells whether that was in
/// time.
ControlSession::Answer requestUnlessInterrupted(ControlSession &session, const QCborMap &params)
{
    if (DeferredSignals::isInterrupted() && params.value(u"on"_s).toBool())
        return std::unexpected(wire::ResponseError{u"refused"_s, u"interrupted"_s, {}});
    QTimer poll;
    QObject::connect(&poll, &QTimer::timeout, &poll, [&] {
        if (!DeferredSignals::isInterrupted())
            return;
        poll.stop();
        session.client().request(u"cancel"_s, {}, ControlSession::kUsual, [](const auto &) {});
    });
    poll.start(20ms);
    return session.request(
        u"maintenance"_s, params, provisioning::DaemonAccess::kStepDownRequestTimeout);
}

ExitCode executeMaintenance(const Arguments &arguments)
{
    const QString word = arguments.positional(0);
    if (word != u"on" && word != u"off")
        return report({ErrorCode::Usage, u"maintenance"_s,
            quoted(word) + u" is neither on nor off"_s, u"use clustd maintenance on|off [ID]"_s});
    const bool isOn = word == u"on";
    const Result<std::optional<Duration>> span = arguments.durationAboveZero(u"for"_s);
    if (!span)
        return report(span.error());
    for (const QString &option :
        {u"for"_s, u"prefer"_s, QString(kAcceptUnloggedLoss), QString(kAcceptSlotLoss)}) {
        if (!isOn && arguments.isSet(option))
            return report({ErrorCode::Usage, u"--"_s + option, u"is valid only with 'on'"_s, {}});
    }
    QCborMap params = withAcceptedLosses({{u"on"_s, isOn}}, arguments);
    if (const QString id = arguments.positional(1); !id.isEmpty())
        params[u"id"_s] = id;
    if (*span)
        params[u"for_ms"_s] = qint64(**span / 1ms);
    const Result<std::optional<QString>> reason = arguments.reason();
    if (!reason)
        return report(reason.error());
    if (*reason)
        params[u"reason"_s] = **reason;
    if (arguments.isSet(kIgnoreRedundancy))
        params[u"ignore_redundancy"_s] = true;
    const DeferredSignals deferredSignals;
    if (arguments.isSet(u"all"_s))
        return setMaintenanceOfHost(arguments, params);
    const auto session = ControlSession::make(arguments);
    if (!session)
        return session.error();
    const auto data = requestMaintenance(**session, arguments, params);
    if (!data)
        return data.error();
    const QString id = data->value(u"id"_s).toString();
    if (!isOn && arguments.positional(1).isEmpty() && arguments.connectUri().isEmpty())
        forgetCancelledDeparture(meantConfigFile(arguments));
    if (data->contains(u"to"_s) && !arguments.isJson())
        printNote(u"%1 has taken over from %2"_s.arg(data->value(u"to"_s).toString(), id));
    if (arguments.isJson())
        printJson(doneJson(*data));
    else if (!isOn)
        printOut(u"%1 may be master again\n"_s.arg(id));
    else
        printOut(u"%1 will not become master %2\n"_s.arg(id,
            *span ? u"for "_s + durationText(**span)
                  : forSelectedInstance(u"until 'clustd maintenance off'"_s)));
    return ExitCode::Done;
}

} // namespace

QString findPreferredSuccessor(
    ControlSession &session, const control::ClusterStatus &status, const Arguments &arguments)
{
    const QStringList preferred = arguments.value(u"prefer"_s).split(u',', Qt::SkipEmptyParts);
    for (const QString &id : preferred) {
        const control::NodeRow *node = status.find(id);
        if (node == nullptr || id == status.master
            || !control::canTakeOver(*node, status, election::kPlannedStop))
            continue;
        const auto trial = trySwitchover(session, withAcceptedLosses({{u"to"_s, id}}, arguments));
        if (trial && !trial->contains(u"waits_because"_s))
            return id;
    }
    return {};
}

std::expected<QCborMap, ExitCode> requestMaintenance(
    ControlSession &session, const Arguments &arguments, QCborMap params)
{
    const bool isOn = params.value(u"on"_s).toBool();
    if (const QCborValue machine = params.value(u"id"_s); isOn)
        awaitDrainsTo(
            session, machine.isString() ? std::optional(machine.toString()) : std::nullopt);
    if (const auto status
        = arguments.isSet(u"prefer"_s) ? session.status() : control::ClusterStatus();
        status && status->master == params.value(u"id"_s).toString(status->self)) {
        if (const QString to = findPreferredSuccessor(session, *status, arguments); !to.isEmpty())
            params[u"to"_s] = to;
    }
    const ControlSession::Answer newest = session.request(u"events"_s, {{u"limit"_s, 1}});
    const ControlSession::Answer before = newest ? session.request(u"get_master"_s) : newest;
    ControlSession::Answer reply = before ? requestUnlessInterrupted(session, params) : before;
    if (!reply) {
        if (isOn && reply.error().code == u"refused" && DeferredSignals::isInterrupted())
            reply.error().message += u"; no maintenance has begun, and the service has not moved"_s;
        return std::unexpected(reportRefusal(arguments, reply.error(), session.where()));
    }
    if (!isOn)
        return *reply;
    if (reply->contains(u"warning"_s) && !arguments.isJson())
        printNote(u"warning: "_s + printable(reply->value(u"warning"_s).toString()));
    const QString id = reply->value(u"id"_s).toString();
    const auto namesAsMaster = [&id](const ControlSession::Answer &answer) {
        return answer && answer->value(u"master"_s) == id;
    };
    // The machine may have become master while the request waited for its approval.
    if (namesAsMaster(before) || namesAsMaster(session.request(u"get_master"_s))) {
        const Result<QString> successor = awaitSuccessor(
            session, id, newest->value(u"next"_s).toInteger(), params.contains(u"for_ms"_s));
        if (!successor)
            return std::unexpected(report(successor.error(), arguments));
        reply->insert(u"to"_s, *successor);
    }
    if (!awaitDrainsFrom(session, id))
        return std::unexpected(
            report({ErrorCode::Timeout, {},
                       u"%1 is in maintenance, but it still drains its connections"_s.arg(id),
                       u"see 'clustd status' before you stop %1"_s.arg(id)},
                arguments));
    return *reply;
}

Command maintenanceCommand()
{
    return {.name = u"maintenance"_s,
        .summary = u"Keep a machine from being master, or allow it again"_s,
        .details
        = u"Without ID, the command applies to this machine. If the machine is master, it "
          u"switches over first; the command is refused if no other machine can take over, "
          u"or if PostgreSQL would lose unlogged data or a logical slot. "
          u"It succeeds once the successor has served for 5 s. If the service fails on every "
          u"successor, it ends the maintenance, so that the service returns, and exits with 7. "
          u"Ctrl-C cancels a move that has not begun. "
          u"A machine in maintenance still votes, and it stays in maintenance after a "
          u"restart. To suspend failover for the whole cluster, use 'clustd pause' "
          u"instead."_s,
        .argumentsSyntax = u"on|off [ID]"_s,
        .argumentsMin = 1,
        .argumentsMax = 2,
        .options
        = {{u"for"_s, u"End the maintenance automatically after this time, e.g. 2h."_s, u"TIME"_s},
            {u"reason"_s, u"Record this reason in the event log."_s, u"TEXT"_s},
            {u"all"_s,
                u"Cover every instance on this machine, except a reporting replica. 'on' requires "
                u"that 'clustd host may-stop' passes, and is undone if one instance fails."_s},
            {u"prefer"_s, u"Move the service to the first of these machines that can take over."_s,
                u"ID,..."_s},
            acceptUnloggedLossOption(), acceptSlotLossOption(), ignoreRedundancyOption()},
        .run = executeMaintenance};
}

} // namespace clustd::daemon
