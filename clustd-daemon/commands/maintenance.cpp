#include "commands/maintenance.h"

#include "commands/command_table.h"
#include "commands/drain_wait.h"
#include "commands/ignore_redundancy.h"
#include "commands/loss_options.h"
#include "commands/measured_switchover.h"
#include "commands/provisioning_support.h"
#include "control/cluster_facts.h"
#include "control/maintenance_reasons.h"
#include "output.h"
#include "provisioning/deferred_signals.h"
#include "provisioning/departure.h"
#include "selected_instance.h"
#include "util/duration_text.h"
#include "util/enum_names.h"
#include "util/escaped_text.h"
#include "util/words.h"

#include <QTimer>

namespace clustd::daemon {
namespace {

using namespace std::chrono_literals;
using namespace Qt::Literals::StringLiterals;
using election::MaintenanceKind;
using provisioning::DeferredSignals;

/// A machine that has its turn waits so long for the moves of other hosts that have one.
constexpr auto kBusyTimeout = 30s;
/// Successors that keep replacing each other are watched for no longer than this.
constexpr auto kWatchTimeout = 95s;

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

/// Returns the kind that --kind or --all asks for, if any.
Result<std::optional<MaintenanceKind>> readKind(const Arguments &arguments)
{
    const bool isOfHost = arguments.isSet(u"all"_s);
    if (!arguments.isSet(u"kind"_s))
        return isOfHost ? std::optional(control::turnKindOfReason(arguments.value(u"reason"_s)))
                        : std::nullopt;
    const QString name = arguments.value(u"kind"_s);
    const std::optional<MaintenanceKind> kind = valueNamed<MaintenanceKind>(name);
    if (!kind || !(isOfUpdate(*kind) || kind == MaintenanceKind::Reporting))
        return fail(ErrorCode::Usage, u"--kind"_s, quoted(name) + u" is unknown"_s,
            u"use reporting, update or stopped-update"_s);
    if (isOfHost && !isTurn(*kind))
        return fail(ErrorCode::Usage, u"--kind"_s, u"reporting is not valid with --all"_s,
            u"name the instance with -i"_s);
    return kind;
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
    for (const QString &option : {u"for"_s, u"kind"_s, u"prefer"_s, QString(kAcceptUnloggedLoss),
             QString(kAcceptSlotLoss)}) {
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
    const Result<std::optional<MaintenanceKind>> kind = readKind(arguments);
    if (!kind)
        return report(kind.error());
    if (isOn && *kind)
        params[u"kind"_s] = nameOfValue(**kind);
    const DeferredSignals deferredSignals;
    if (arguments.isSet(u"all"_s) || *kind == MaintenanceKind::Update)
        return setMaintenanceOfHost(arguments, params);
    const auto session = ControlSession::make(arguments);
    if (!session)
        return session.error();
    auto begun = beginMaintenance(**session, arguments, params);
    if (!begun)
        return begun.error();
    const auto fail
        = [&arguments](std::size_t, const Error &error) { return report(error, arguments); };
    if (const ExitCode code = awaitMaintenances({&*begun}, fail); code != ExitCode::Done)
        return code;
    const QCborMap *data = &begun->reply;
    const QString id = data->value(u"id"_s).toString();
    if (!isOn && arguments.positional(1).isEmpty() && arguments.connectUri().isEmpty())
        forgetCancelledDeparture(meantConfigFile(arguments));
    if (data->contains(u"to"_s) && !arguments.isJson())
        printNote(u"%1 has taken over from %2"_s.arg(data->value(u"to"_s).toString(), id));
    if (arguments.isJson())
        printJson(doneJson(*data));
    else if (data->value(u"absent"_s).toBool())
        printOut(
            u"%1 is absent, and its turn is freed; it stays in maintenance if it returns\n"_s.arg(
                id));
    else if (!isOn)
        printOut(u"%1 may be master again\n"_s.arg(id));
    else
        printOut(u"%1 will not become master %2\n"_s.arg(id,
            *span ? u"for "_s + durationText(**span)
                  : forSelectedInstance(u"until 'clustd maintenance off'"_s)));
    return ExitCode::Done;
}

} // namespace

MaintenanceKind kindOf(const QCborMap &params)
{
    return valueNamed<MaintenanceKind>(params.value(u"kind"_s).toString())
        .value_or(MaintenanceKind::Plain);
}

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

ControlSession::Answer requestUnlessInterrupted(
    ControlSession &session, const QString &method, const QCborMap &params)
{
    if (DeferredSignals::isInterrupted() && params.value(u"on"_s).toBool(true))
        return std::unexpected(wire::ResponseError{u"refused"_s, u"interrupted"_s, {}});
    QTimer poll;
    QObject::connect(&poll, &QTimer::timeout, &poll, [&] {
        if (!DeferredSignals::isInterrupted())
            return;
        poll.stop();
        session.client().request(u"cancel"_s, {}, ControlSession::kUsual, [](const auto &) {});
    });
    poll.start(20ms);
    return session.request(method, params, provisioning::DaemonAccess::kStepDownRequestTimeout);
}

std::expected<BegunMaintenance, ExitCode> beginMaintenance(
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
    ControlSession::Answer reply = before;
    const auto isAnswered = [&] {
        reply = requestUnlessInterrupted(session, u"maintenance"_s, params);
        return reply || reply.error().code != u"busy";
    };
    if (before)
        static_cast<void>(provisioning::waitUnlessInterrupted(
            isAnswered, isTurn(kindOf(params)) ? kBusyTimeout : 0s));
    if (!reply) {
        if (isOn && reply.error().code == u"refused" && DeferredSignals::isInterrupted())
            reply.error().message += u"; no maintenance has begun, and the service has not moved"_s;
        return std::unexpected(reportRefusal(arguments, reply.error(), session.where()));
    }
    BegunMaintenance begun{&session, *reply};
    if (!isOn)
        return begun;
    if (reply->contains(u"warning"_s) && !arguments.isJson())
        printNote(u"warning: "_s + printable(reply->value(u"warning"_s).toString()));
    const QString id = reply->value(u"id"_s).toString();
    const auto namesAsMaster = [&id](const ControlSession::Answer &answer) {
        return answer && answer->value(u"master"_s) == id;
    };
    // The machine may have become master while the request waited for its approval.
    if (namesAsMaster(before) || namesAsMaster(session.request(u"get_master"_s)))
        begun.watch = std::make_unique<SuccessorWatch>(
            session, id, newest->value(u"next"_s).toInteger(), params.contains(u"for_ms"_s));
    return begun;
}

ExitCode awaitMaintenances(const std::vector<BegunMaintenance *> &all, const ReportFailure &fail)
{
    ExitCode code = ExitCode::Done;
    const auto concludeWatches = [&](bool isForced) {
        for (std::size_t i = 0; i < all.size() && code == ExitCode::Done; ++i) {
            if (!all[i]->watch || !(isForced || all[i]->watch->poll()))
                continue;
            if (const Result<QString> successor = std::exchange(all[i]->watch, {})->conclude())
                all[i]->reply.insert(u"to"_s, *successor);
            else
                code = fail(i, successor.error());
        }
        return code != ExitCode::Done
            || std::ranges::none_of(all, [](const auto *one) { return one->watch != nullptr; });
    };
    if (!provisioning::waitUnlessInterrupted([&] { return concludeWatches(false); }, kWatchTimeout))
        concludeWatches(true);
    for (std::size_t i = 0; i < all.size() && code == ExitCode::Done; ++i) {
        const QString id = all[i]->reply.value(u"id"_s).toString();
        if (all[i]->reply.value(u"on"_s).toBool() && !awaitDrainsFrom(*all[i]->session, id))
            code = fail(i,
                {ErrorCode::Timeout, {},
                    u"%1 is in maintenance, but it still drains its connections"_s.arg(id),
                    u"see 'clustd status' before you stop %1"_s.arg(id)});
    }
    return code;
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
          u"restart. If a machine is absent, 'off ID' frees its turn. To suspend failover for the "
          u"whole cluster, use 'clustd pause' "
          u"instead."_s,
        .argumentsSyntax = u"on|off [ID]"_s,
        .argumentsMin = 1,
        .argumentsMax = 2,
        .options
        = {{u"for"_s, u"End the maintenance automatically after this time, e.g. 2h."_s, u"TIME"_s},
            {u"reason"_s, u"Record this reason in the event log."_s, u"TEXT"_s},
            {u"all"_s,
                u"Cover every instance on this machine, except a reporting replica. 'on' takes "
                u"this host's turn: it succeeds only if each cluster survives without this host "
                u"and all others that have a turn. It is undone if one instance fails."_s},
            {u"kind"_s,
                u"Say what the maintenance is for: reporting for a replica that is never promoted, "
                u"or update or stopped-update for a turn of a rolling update."_s,
                u"KIND"_s},
            {u"prefer"_s, u"Move the service to the first of these machines that can take over."_s,
                u"ID,..."_s},
            acceptUnloggedLossOption(), acceptSlotLossOption(), ignoreRedundancyOption()},
        .run = executeMaintenance};
}

} // namespace clustd::daemon
