#include "commands/command_table.h"
#include "commands/control_session.h"
#include "commands/if_needed.h"
#include "commands/loss_options.h"
#include "commands/measured_switchover.h"
#include "control/request_limits.h"
#include "output.h"
#include "provisioning/programs.h"
#include "selected_instance.h"
#include "util/escaped_text.h"

namespace clustd::daemon {
namespace {

using namespace std::chrono_literals;
using namespace Qt::Literals::StringLiterals;

QString doneText(const QString &from, const QString &to, std::optional<double> gap, bool isDryRun)
{
    if (isDryRun)
        return u"would switch over from %1 to %2\n"_s.arg(from, to);
    if (from.isEmpty())
        return u"%1 has become master; any writes that it had not received are lost\n"_s.arg(to);
    if (to.isEmpty())
        return forSelectedInstance(u"%1 is handing over; see 'clustd status'\n"_s).arg(from);
    return gap
        ? u"%1 has taken over from %2; no machine was active for %3 ms\n"_s.arg(to, from).arg(
            *gap, 0, 'f', 1)
        : u"%1 has taken over from %2\n"_s.arg(to, from);
}

/// Prints what a working primary says about itself, such as a slot that the switchover will lose.
void printPrimaryWarnings(const control::ClusterStatus &status)
{
    for (const control::NodeRow &node : status.nodes) {
        for (const control::DriverRow &driver : node.drivers) {
            if (driver.state == u"promoted" && driver.healthy && !driver.detail.isEmpty())
                printNote(u"warning: %1: %2"_s.arg(driver.name, driver.detail));
        }
    }
}

/// The status once a master is active, or else after @p wait.
Result<control::ClusterStatus> settledStatus(
    ControlSession &session, std::chrono::milliseconds wait)
{
    Result<control::ClusterStatus> status = control::ClusterStatus();
    const auto isSettled = [&] {
        status = session.status();
        return !status || status->active;
    };
    static_cast<void>(provisioning::waitUntil(isSettled, wait));
    return status;
}

/// Handles --if-needed. Nothing if the machine of --to is not master.
std::optional<ExitCode> reportIfMaster(
    const Result<control::ClusterStatus> &status, const Arguments &arguments)
{
    const QString to = arguments.value(u"to"_s);
    if (!status || status->master != to)
        return std::nullopt;
    if (!status->active)
        return report({ErrorCode::Timeout, {}, u"%1 is master, but is not active"_s.arg(to),
                          u"see 'clustd status'"_s},
            arguments);
    return reportUnchanged(u"%1 is master"_s.arg(to), arguments,
        {{u"from"_s, to}, {u"to"_s, to}, {u"gap_ms"_s, QJsonValue()}});
}

ExitCode reportMove(const std::expected<Moved, wire::ResponseError> &moved,
    const ControlSession &session, const Arguments &arguments)
{
    if (!moved)
        return reportRefusal(arguments, moved.error(), session.where());
    if (const QString why = moved->data.value(u"refused_because"_s).toString(); !why.isEmpty())
        return reportRefusal(arguments, {u"refused"_s, why, {}}, session.where());
    if (const QString why = moved->data.value(u"waits_because"_s).toString(); !why.isEmpty())
        return reportRefusal(arguments,
            {u"refused"_s, u"a switchover would have to wait, because "_s + why, {}},
            session.where());
    if (arguments.isJson()) {
        QJsonObject object = doneJson(moved->data);
        object.insert(u"gap_ms"_s, moved->gapMs ? QJsonValue(*moved->gapMs) : QJsonValue());
        object.insert(u"changed"_s, true);
        printJson(object);
    } else {
        printOut(doneText(moved->from, moved->to, moved->gapMs, arguments.isSet(u"dry-run"_s)));
        if (const QString note = moved->dnsCacheNote(); !note.isEmpty())
            printNote(note);
        if (moved->data.contains(u"warning"_s))
            printNote(u"warning: "_s + printable(moved->data.value(u"warning"_s).toString()));
    }
    return ExitCode::Done;
}

/// Another command may have asked for the same switchover a moment earlier, so this one waits until
/// a change of master is over.
ExitCode moveIfNeeded(ControlSession &session, const QCborMap &params,
    std::chrono::milliseconds wait, const Arguments &arguments)
{
    std::optional<ExitCode> code;
    std::expected<Moved, wire::ResponseError> moved;
    const auto isDecided = [&] {
        Result<control::ClusterStatus> status = session.status();
        if (status && status->master && !status->active)
            status = settledStatus(session, wait);
        code = status ? reportIfMaster(status, arguments) : report(status.error(), arguments);
        if (code)
            return true;
        if (moved) // No attempt has failed yet, so this is the first one.
            printPrimaryWarnings(*status);
        moved = moveMeasured(session, params, wait);
        return moved || (moved.error().code != u"busy" && moved.error().code != u"no-master");
    };
    static_cast<void>(provisioning::waitUntil(isDecided, wait));
    if (!code && !moved && moved.error().code == u"refused")
        code = reportIfMaster(settledStatus(session, wait), arguments);
    return code ? *code : reportMove(moved, session, arguments);
}

ExitCode executeSwitchover(const Arguments &arguments)
{
    const bool isIfNeeded = arguments.isSet(u"if-needed"_s);
    if (isIfNeeded && !arguments.isSet(u"to"_s))
        return report({ErrorCode::Usage, u"--if-needed"_s, u"needs --to"_s,
                          u"name the machine that should be master"_s},
            arguments);
    const Result<std::optional<Duration>> wait
        = arguments.durationUpTo(u"wait"_s, control::kSwitchoverWaitMax);
    if (!wait)
        return report(wait.error(), arguments);
    const auto waits
        = std::chrono::duration_cast<std::chrono::milliseconds>(wait->value_or(kWaitDefault));
    const bool isDryRun = arguments.isSet(u"dry-run"_s);
    QCborMap params = withAcceptedLosses({{u"dry_run"_s, isDryRun}}, arguments);
    if (arguments.isSet(u"to"_s))
        params[u"to"_s] = arguments.value(u"to"_s);
    if (arguments.isSet(u"accept-loss"_s))
        params[u"accept_loss"_s] = true;
    if (arguments.isSet(u"ignore-preflight"_s))
        params[u"ignore_preflight"_s] = true;
    const Result<std::optional<QString>> reason = arguments.reason();
    if (!reason)
        return report(reason.error(), arguments);
    if (*reason)
        params[u"reason"_s] = **reason;

    const auto session = ControlSession::make(arguments);
    if (!session)
        return session.error();
    if (isIfNeeded)
        return moveIfNeeded(**session, params, waits, arguments);
    const ControlSession::Answer cluster = (*session)->request(u"get_cluster"_s);
    if (!cluster)
        return reportRefusal(arguments, cluster.error(), (*session)->where());
    if (const Result<control::ClusterStatus> status = control::statusFromCbor(*cluster))
        printPrimaryWarnings(*status);
    return reportMove(moveMeasured(**session, params, waits), **session, arguments);
}

} // namespace

Command switchoverCommand()
{
    return {.name = u"switchover"_s,
        .summary = u"Move the master role to another machine"_s,
        .details
        = u"The master stops its services gracefully, and then the new master starts them. "
          u"The command prints how long no machine was active. If no machine can take "
          u"over, the command is refused and prints the reason. Exit code 7 means that the "
          u"new master did not become active in time. Ctrl-C cancels a switchover that still waits."_s,
        .options = {{u"to"_s, u"The new master (default: the next candidate)."_s, u"ID"_s},
            {u"reason"_s, u"Record this reason in the event log."_s, u"TEXT"_s},
            {u"wait"_s,
                u"How long to wait for the new master to become active (default: 30s, at most "
                u"10m). Use 0 to return at once."_s,
                u"TIME"_s},
            {u"accept-loss"_s,
                u"Promote the --to machine even though it is behind, whether or not there is a "
                u"master. Transactions that the machine lacks "
                u"are lost."_s},
            acceptUnloggedLossOption(), acceptSlotLossOption(),
            {u"ignore-preflight"_s,
                u"Switch over even though the new master has failed or not finished its preflight checks."_s},
            {u"dry-run"_s, u"Show what would happen without switching over."_s}, ifNeededOption()},
        .run = executeSwitchover};
}

} // namespace clustd::daemon
