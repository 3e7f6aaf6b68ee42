#include "commands/command_table.h"
#include "commands/control_session.h"
#include "commands/ignore_redundancy.h"
#include "commands/provisioning_support.h"
#include "control/printable.h"
#include "control/successors.h"
#include "output.h"
#include "provisioning/departure.h"
#include "selected_instance.h"
#include "util/duration_text.h"
#include "util/words.h"

namespace clustd::daemon {
namespace {

using namespace std::chrono_literals;
using namespace Qt::Literals::StringLiterals;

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

/// Explains that the service is stranded on the successor of @p id. The code is that of the
/// timeout, because the maintenance is in effect and clustd keeps trying.
Error failedSuccessorError(const control::ClusterStatus &status, const QString &id)
{
    const control::NodeRow *previous = status.find(id);
    return {ErrorCode::Timeout, {},
        u"%1 is in maintenance, but the service has failed on its successor %2"_s.arg(
            id, status.master.value_or(QString())),
        previous != nullptr && control::isSuccessorInMaintenance(*previous, status)
            ? u"run 'clustd maintenance off %1' to move the service back, then see 'clustd status'"_s
                  .arg(id)
            : u"see 'clustd status'"_s};
}

/// Waits until the master @p id, which has accepted maintenance, has a successor, and returns it.
/// @param since the number of the last event before the request
Result<QString> awaitSuccessor(ControlSession &session, const QString &id, qint64 since)
{
    constexpr std::chrono::seconds kSuccessorTimeout{90};
    Result<QString> successor = fail(ErrorCode::Timeout, {},
        u"%1 is in maintenance, but no other machine is active yet"_s.arg(id),
        u"see 'clustd status'"_s);
    const auto isDecided = [&] {
        const Result<control::ClusterStatus> status = session.status();
        if (!status) {
            successor = fail(ErrorCode::Timeout, {},
                u"%1 is in maintenance, but the result of its switchover is unknown: %2"_s.arg(
                    id, status.error().what),
                u"see 'clustd status'"_s);
            return true;
        }
        if (status->master != id && control::isServiceStranded(*status)) {
            successor = fail(failedSuccessorError(*status, id));
            return true;
        }
        if (status->active && status->master && status->master != id) {
            successor = *status->master;
            return true;
        }
        const QCborMap events
            = session.request(u"events"_s, {{u"since"_s, since}}).value_or(QCborMap());
        since = events.value(u"next"_s).toInteger(since);
        const std::optional<QString> reason = provisioning::maintenanceEndReason(events, id);
        if (reason)
            successor = fail(ErrorCode::Refused, {},
                u"the maintenance of %1 was cancelled: %2"_s.arg(id, *reason),
                u"see 'clustd status'"_s);
        return reason.has_value();
    };
    static_cast<void>(provisioning::waitUntil(isDecided, kSuccessorTimeout));
    return successor;
}

/// Sends the request. If that makes a master step down, waits for its successor and adds that
/// machine to the reply as `to`. Prints any failure, and returns its exit code.
tl::expected<QCborMap, ExitCode> requestMaintenance(
    const Arguments &arguments, const QCborMap &params)
{
    const auto opened = ControlSession::make(arguments);
    if (!opened)
        return tl::unexpected(opened.error());
    ControlSession &session = **opened;
    const ControlSession::Answer newest = session.request(u"events"_s, {{u"limit"_s, 1}});
    const ControlSession::Answer before = newest ? session.request(u"get_master"_s) : newest;
    ControlSession::Answer reply = before ? session.request(u"maintenance"_s, params,
                                       provisioning::DaemonAccess::kStepDownRequestTimeout)
                                          : before;
    if (!reply)
        return tl::unexpected(reportRefusal(arguments, reply.error(), session.where()));
    if (!params.value(u"on"_s).toBool())
        return *reply;
    if (reply->contains(u"warning"_s) && !arguments.isJson())
        printNote(u"warning: "_s + control::printable(reply->value(u"warning"_s).toString()));
    const QString id = reply->value(u"id"_s).toString();
    const auto namesAsMaster = [&id](const ControlSession::Answer &answer) {
        return answer && answer->value(u"master"_s) == id;
    };
    // The machine may have become master while the request waited for its approval.
    if (!namesAsMaster(before) && !namesAsMaster(session.request(u"get_master"_s)))
        return *reply;
    const Result<QString> successor
        = awaitSuccessor(session, id, newest->value(u"next"_s).toInteger());
    if (!successor)
        return tl::unexpected(report(successor.error(), arguments));
    reply->insert(u"to"_s, *successor);
    return *reply;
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
    if (*span && !isOn)
        return report({ErrorCode::Usage, u"--for"_s, u"is valid only with 'on'"_s, {}});
    QCborMap params{{u"on"_s, isOn}};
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
    const auto data = requestMaintenance(arguments, params);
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

Command maintenanceCommand()
{
    return {.name = u"maintenance"_s,
        .summary = u"Keep a machine from being master, or allow it again"_s,
        .details
        = u"Without ID, the command applies to this machine. If the machine is master, it "
          u"switches over first; the command is refused if no other machine can take over. "
          u"A machine in maintenance still votes, and it stays in maintenance after a "
          u"restart. To suspend failover for the whole cluster, use 'clustd pause' "
          u"instead."_s,
        .argumentsSyntax = u"on|off [ID]"_s,
        .argumentsMin = 1,
        .argumentsMax = 2,
        .options
        = {{u"for"_s, u"End the maintenance automatically after this time, e.g. 2h."_s, u"TIME"_s},
            {u"reason"_s, u"Record this reason in the event log."_s, u"TEXT"_s},
            ignoreRedundancyOption()},
        .run = executeMaintenance};
}

} // namespace clustd::daemon
