#include "commands/command_table.h"
#include "commands/host_instances.h"
#include "commands/ignore_redundancy.h"
#include "commands/load_config.h"
#include "commands/loss_options.h"
#include "commands/measured_switchover.h"
#include "control/host_readiness.h"
#include "control/move_consent.h"
#include "control/successors.h"
#include "drivers/contract/driver_type.h"
#include "drivers/postgresql/monitors/replaced_files.h"
#include "output.h"
#include "runner/instance_conflicts.h"
#include "util/escaped_text.h"
#include "util/words.h"

#include <QJsonArray>

#include <algorithm>

namespace clustd::daemon {
namespace {

using namespace Qt::Literals::StringLiterals;
using Instances = std::vector<HostInstance>;

/// Returns why the instances would not run again after a reboot.
QStringList obstaclesToBoot(const Instances &instances)
{
    QStringList obstacles;
    for (const HostInstance &instance : instances) {
        const config::Loaded loaded = loadFile(instance.config.file, Uses::State);
        QString why;
        if (!loaded.config)
            why = loaded.faultText().section(u'\n', 0, 0);
        else if (const auto conflict = harmfulConflict(loaded, Against::Running))
            why = conflict->text(loaded.file);
        else if (instance.isDisabled())
            why = u"%1 is disabled; run 'systemctl enable %1'"_s.arg(instance.unit);
        if (!why.isEmpty())
            obstacles << instance.label(u"clustd could not start after a reboot: "_s + why);
    }
    return obstacles;
}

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

bool runsReplacedDatabase(const config::Config &config)
{
    return std::ranges::any_of(config.drivers, [](const drivers::DriverConfig &driver) {
        if (driver.type == nullptr || driver.type->name() != u"postgresql")
            return false;
        const auto &settings = driver.own.as<drivers::PostgresqlSettings>();
        return drivers::findReplacedFiles(settings.dataDirectory, settings.ownerAccount)
            != drivers::ReplacedFiles::None;
    });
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
        {u"program"_s, runsReplacedDatabase(instance.config) ? u"stale"_s : u"current"_s},
        {u"virtual_ips"_s, status.virtualIps.join(u',')},
        {u"reason"_s, self.maintenanceOrder.value_or(control::OrderRow()).reason}};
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
    const QString word = arguments.positional(0);
    if (word != u"may-stop" && word != u"is-back" && word != u"list")
        return fail(ErrorCode::Usage, u"host"_s, quoted(word) + u" is unknown"_s,
            u"use may-stop, is-back or list"_s);
    for (const QCommandLineOption &option : arguments.command().options) {
        const QString name = option.names().constFirst();
        const bool isValid = name == u"wait"
            ? word != u"list"
            : word == (name == u"ignore-maintenance" ? u"is-back"_s : u"may-stop"_s);
        if (arguments.isSet(name) && !isValid)
            return fail(ErrorCode::Usage, u"--"_s + name, u"is not valid with '%1'"_s.arg(word),
                u"remove it"_s);
    }
    return {};
}

ExitCode executeHost(const Arguments &arguments)
{
    if (const Result<void> usage = checkUsage(arguments); !usage)
        return report(usage.error(), arguments);
    const Result<std::optional<Duration>> wait = arguments.duration(u"wait"_s);
    if (!wait)
        return report(wait.error(), arguments);
    const Result<Instances> instances = findHostInstances(arguments);
    if (!instances)
        return report(instances.error(), arguments);
    if (arguments.positional(0) == u"list")
        return listInstances(*instances, arguments);

    const control::StopWaivers waivers{.ignoresRedundancy = arguments.isSet(kIgnoreRedundancy),
        .acceptsDowntime = arguments.isSet(u"accept-downtime"_s),
        .acceptsSlotLoss = arguments.isSet(kAcceptSlotLoss)};
    const auto rule = [&](const control::ClusterStatus &status) {
        return arguments.positional(0) == u"may-stop"
            ? control::obstaclesToStop(status, waivers)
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

Command hostCommand()
{
    return {.name = u"host"_s,
        .summary = u"Check whether this host may go down, or whether it is back"_s,
        .details
        = u"The command covers all instances, unless --instance or --config names one. "
          u"'may-stop' checks that each cluster survives the loss of this host, once a master has "
          u"handed over. 'is-back' checks that each service works, and that this host is healthy "
          u"and could take over again. Both print one line per obstacle, and then exit with 6. "
          u"'list' prints one line per instance, with these tab-separated fields: instance, "
          u"cluster id, machine id, role (master, follower, witness or standby), state (active, "
          u"maintenance, reporting or paused), voters, 'stale' if PostgreSQL runs a replaced "
          u"program or else 'current', virtual IPs, and the reason of the maintenance. An empty "
          u"field is '-'."_s,
        .argumentsSyntax = u"may-stop|is-back|list"_s,
        .argumentsMin = 1,
        .argumentsMax = 1,
        .options
        = {{u"wait"_s,
               u"Wait up to this time until no obstacle remains. On timeout, exit with 7."_s,
               u"TIME"_s},
            {u"reboot"_s, u"Also check that clustd would start after a reboot."_s},
            {u"accept-downtime"_s,
                u"With fewer than three machines, accept that the service stops with this host."_s},
            acceptUnloggedLossOption(), acceptSlotLossOption(), ignoreRedundancyOption(),
            {u"ignore-maintenance"_s, u"Count this host as back although it is in maintenance."_s}},
        .isLocal = true,
        .run = executeHost};
}

} // namespace clustd::daemon
