#include "commands/command_table.h"
#include "commands/host_instances.h"
#include "commands/host_update.h"
#include "commands/ignore_redundancy.h"
#include "commands/loss_options.h"
#include "commands/measured_switchover.h"
#include "control/host_readiness.h"
#include "control/move_consent.h"
#include "control/successors.h"
#include "output.h"
#include "util/enum_names.h"
#include "util/escaped_text.h"
#include "util/words.h"

#include <QJsonArray>

#include <algorithm>

namespace clustd::daemon {
namespace {

using namespace Qt::Literals::StringLiterals;
using Instances = std::vector<HostInstance>;

/// Returns what the masters here would lose by handing over (M10). The status explains the other
/// refusals of a move.
QStringList obstaclesToHandOver(const Instances &instances, const Arguments &arguments)
{
    const auto couldTakeOver = [](const control::NodeRow &node) { return node.role != u"witness"; };
    QStringList obstacles;
    for (const HostInstance &instance : instances) {
        const Result<control::ClusterStatus> status = instance.status();
        if (status
            && (!status->keepsData || status->master != status->self
                || std::ranges::count_if(status->nodes, couldTakeOver) < 2))
            continue;
        const auto session = instance.connect();
        if (!session) {
            obstacles << instance.label(session.error().text());
            continue;
        }
        const auto trial = trySwitchover(**session, withAcceptedLosses({}, arguments));
        if (!trial && (trial.error().code != u"refused" || control::needsConsent(trial.error())))
            obstacles << instance.label(printable(trial.error().message));
    }
    return obstacles;
}

/// Returns the keys and values of one line of `host list`, in the order of its fields.
QList<std::pair<QString, QString>> describeInstance(
    const HostInstance &instance, const control::ClusterStatus &status)
{
    const control::NodeRow *found = status.find(status.self);
    const control::NodeRow self = found != nullptr ? *found : control::NodeRow();
    QStringList voters;
    for (const control::NodeRow &node : status.nodes) {
        if (node.role != u"standby" || status.set.voters.contains(node.id))
            voters << node.name();
    }
    const QString role = status.master == status.self ? u"master"_s
        : self.role == u"voter"                       ? u"follower"_s
                                                      : self.role;
    const QString state = status.paused             ? u"paused"_s
        : control::isReportingReplica(self, status) ? u"reporting"_s
        : self.maintenance                          ? u"maintenance"_s
                                                    : u"active"_s;
    return {{u"instance"_s, instance.name}, {u"cluster_id"_s, status.clusterId},
        {u"id"_s, status.self}, {u"role"_s, role}, {u"state"_s, state},
        {u"voters"_s, voters.join(u',')},
        {u"program"_s, instance.runsReplacedDatabase() ? u"stale"_s : u"current"_s},
        {u"virtual_ips"_s, status.virtualIps.join(u',')},
        {u"reason"_s, self.maintenanceOrder.value_or(control::OrderRow()).reason}};
}

/// A script that takes the turn itself has only the kind of its maintenance.
election::UpdateStage updateStageOf(const control::NodeRow &node)
{
    using enum election::UpdateStage;
    if (blocksUpdates(node.updateStage) || !isOfUpdate(node.maintenanceKind))
        return node.updateStage;
    return node.maintenanceKind == election::MaintenanceKind::Update ? Running : Stopped;
}

ExitCode listInstances(const Instances &instances, const Arguments &arguments)
{
    QString lines;
    QJsonArray objects;
    for (const HostInstance &instance : instances) {
        const Result<control::ClusterStatus> status = instance.status();
        if (!status)
            return report(
                {status.error().code, {}, instance.label(status.error().text()), {}}, arguments);
        QStringList fields;
        QJsonObject object;
        for (const auto &[key, value] : describeInstance(instance, *status)) {
            const QString field = printable(value.simplified());
            fields << (field.isEmpty() ? u"-"_s : field);
            object.insert(key, value);
        }
        if (const control::NodeRow *self = status->find(status->self))
            object.insert(u"update"_s, nameOfValue(updateStageOf(*self)));
        lines += fields.join(u'\t') + u'\n';
        objects += object;
    }
    if (arguments.isJson())
        printJson({{u"schema"_s, control::kSchema}, {u"ok"_s, true}, {u"instances"_s, objects}});
    else
        printOut(lines);
    return ExitCode::Done;
}

ExitCode reportObstacles(const QStringList &obstacles, ExitCode failure, const Arguments &arguments)
{
    if (arguments.isJson())
        printJson({{u"schema"_s, control::kSchema}, {u"ok"_s, obstacles.isEmpty()},
            {u"obstacles"_s, QJsonArray::fromStringList(obstacles)}});
    else if (!obstacles.isEmpty())
        printOut(obstacles.join(u'\n') + u'\n');
    else if (arguments.positional(0) == u"may-stop")
        printOut(u"this host may stop\n"_s);
    else
        printOut(u"this host is back\n"_s);
    return obstacles.isEmpty() ? ExitCode::Done : failure;
}

Result<void> checkUsage(const Arguments &arguments)
{
    const QStringList ofStop{u"wait"_s, u"reboot"_s, u"accept-downtime"_s, kAcceptUnloggedLoss,
        kAcceptSlotLoss, kIgnoreRedundancy};
    const QMap<QString, QStringList> validOptions{{u"may-stop"_s, ofStop},
        {u"is-back"_s, {u"wait"_s, u"ignore-maintenance"_s}}, {u"list"_s, {}},
        {u"update"_s,
            ofStop
                + QStringList{u"reboot-if-required"_s, u"verify"_s, u"timeout"_s, u"prefer"_s,
                    u"reason"_s, u"follow"_s, u"in-unit"_s}},
        {u"announce-shutdown"_s, {}}};
    const QString word = arguments.positional(0);
    if (!validOptions.contains(word))
        return fail(ErrorCode::Usage, u"host"_s, quoted(word) + u" is unknown"_s,
            u"use update, may-stop, is-back or list"_s);
    if (word != u"update" && arguments.positional().size() > 1)
        return fail(ErrorCode::Usage, u"host "_s + word, u"takes no command"_s,
            u"remove "_s + quoted(arguments.positional(1)));
    for (const QCommandLineOption &option : arguments.command().options) {
        const QString name = option.names().constFirst();
        if (arguments.isSet(name) && !validOptions[word].contains(name))
            return fail(ErrorCode::Usage, u"--"_s + name, u"is not valid with '%1'"_s.arg(word),
                u"remove it"_s);
    }
    return {};
}

ExitCode executeHost(const Arguments &arguments)
{
    if (const Result<void> usage = checkUsage(arguments); !usage)
        return report(usage.error(), arguments);
    if (arguments.positional(0) == u"update")
        return arguments.isSet(u"in-unit"_s) ? continueUpdate() : updateHost(arguments);
    if (arguments.positional(0) == u"announce-shutdown")
        return announceShutdown(arguments);
    const Result<std::optional<Duration>> wait = arguments.duration(u"wait"_s);
    if (!wait)
        return report(wait.error(), arguments);
    const Result<Instances> instances = findHostInstances(arguments);
    if (!instances)
        return report(instances.error(), arguments);
    if (arguments.positional(0) == u"list")
        return listInstances(*instances, arguments);

    const auto rule = [&](const control::ClusterStatus &status) {
        return arguments.positional(0) == u"may-stop"
            ? control::obstaclesToStop(status, stopWaiversOf(arguments))
            : control::obstaclesToBeingBack(status, arguments.isSet(u"ignore-maintenance"_s));
    };
    QStringList obstacles = awaitNoObstacle(*instances, rule,
        std::chrono::duration_cast<std::chrono::milliseconds>(wait->value_or(Duration())));
    if (obstacles.isEmpty() && arguments.positional(0) == u"may-stop")
        obstacles = obstaclesToHandOver(*instances, arguments);
    if (arguments.isSet(u"reboot"_s))
        obstacles += obstaclesToBoot(*instances);
    return reportObstacles(obstacles, *wait ? ExitCode::TimedOut : ExitCode::NoMaster, arguments);
}

} // namespace

control::StopWaivers stopWaiversOf(const Arguments &arguments)
{
    return {.ignoresRedundancy = arguments.isSet(kIgnoreRedundancy),
        .acceptsDowntime = arguments.isSet(u"accept-downtime"_s),
        .acceptsSlotLoss = arguments.isSet(kAcceptSlotLoss)};
}

Command hostCommand()
{
    QCommandLineOption inUnit(u"in-unit"_s);
    inUnit.setFlags(QCommandLineOption::HiddenFromHelp);
    return {.name = u"host"_s,
        .summary = u"Update this host in its turn, or check whether it may go down"_s,
        .details
        = u"'update' waits for this host's turn, takes the host out of service, runs COMMAND with "
          u"bash, reboots if asked to, and returns the host to service. It runs as root in "
          u"clustd-update.service, so it survives the terminal; Ctrl-C before COMMAND cancels it. "
          u"It exits with 0 when it is done or the reboot begins, with 6 or 7 if nothing was "
          u"changed, and with 1 if the update has stopped. That host then blocks all other updates "
          u"until you run the command there again. "
          u"The other forms cover all instances, unless --instance or --config names one. "
          u"'may-stop' checks that each cluster survives the loss of this host, once a master has "
          u"handed over. 'is-back' checks that each service works, and that this host is healthy "
          u"and could take over again. Both print one line per obstacle, and then exit with 6. "
          u"'list' prints one line per instance, with these tab-separated fields: instance, "
          u"cluster id, machine id, role (master, follower, witness or standby), state (active, "
          u"maintenance, reporting or paused), voters, 'stale' if PostgreSQL runs a replaced "
          u"program or else 'current', virtual IPs, and the reason of the maintenance. An empty "
          u"field is '-'."_s,
        .argumentsSyntax = u"update [COMMAND], may-stop|is-back|list"_s,
        .argumentsMin = 1,
        .argumentsMax = 2,
        .options = {{u"wait"_s,
                        u"Wait up to this time until no obstacle remains. On timeout, exit with 7. "
                        u"'update' waits 1h for its turn by default."_s,
                        u"TIME"_s},
            {u"reboot"_s,
                u"With 'update', reboot after COMMAND. With 'may-stop', also check that clustd "
                u"would start after a reboot."_s},
            {u"reboot-if-required"_s, u"Reboot only if /run/reboot-required exists."_s},
            {u"verify"_s,
                u"Test the service with this command, which finds the host's name in "
                u"$CLUSTD_HOST. It must pass at least ten times in a row, after the service has "
                u"moved away and after the host has returned."_s,
                u"COMMAND"_s},
            {u"timeout"_s,
                u"After COMMAND, wait this long for the permission to reboot, and for the host to "
                u"be healthy (default: 10m)."_s,
                u"TIME"_s},
            {u"prefer"_s, u"Move the service to the first of these machines that can take over."_s,
                u"ID,..."_s},
            {u"reason"_s, u"Record this reason for the update's maintenance."_s, u"TEXT"_s},
            {u"follow"_s,
                u"Begin no update, but wait for the latest one and exit with its result. With "
                u"--reason, exit with 6 if that update has another reason."_s},
            inUnit,
            {u"accept-downtime"_s,
                u"With fewer than three machines, accept that the service stops with this host."_s},
            acceptUnloggedLossOption(), acceptSlotLossOption(), ignoreRedundancyOption(),
            {u"ignore-maintenance"_s, u"Count this host as back although it is in maintenance."_s}},
        .isLocal = true,
        .run = executeHost};
}

} // namespace clustd::daemon
