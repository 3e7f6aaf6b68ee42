#include "commands/command_table.h"
#include "commands/database_access.h"
#include "commands/first_start.h"
#include "commands/if_needed.h"
#include "commands/init_answers.h"
#include "commands/init_drivers.h"
#include "commands/load_config.h"
#include "commands/provisioning_support.h"
#include "commands/stall_tolerance.h"
#include "config/rejected_values.h"
#include "control/control_api.h"
#include "crypto/cluster_secret.h"
#include "drivers/vip/drain/service_settings.h"
#include "output.h"
#include "provisioning/deferred_signals.h"
#include "provisioning/departure.h"
#include "provisioning/differences.h"
#include "provisioning/driver_hooks.h"
#include "provisioning/founder.h"
#include "provisioning/give_back.h"
#include "provisioning/invitations.h"
#include "provisioning/keepalived.h"
#include "provisioning/membership.h"
#include "provisioning/neighbours.h"
#include "provisioning/own_address.h"
#include "provisioning/programs.h"
#include "provisioning/service_takeover.h"
#include "runner/admissions.h"
#include "storage/state_file.h"

#include <QFileInfo>
#include <QSet>
#include <QTcpServer>

#include <algorithm>
#include <thread>

namespace clustd::daemon {

using namespace Qt::Literals::StringLiterals;
using namespace provisioning;
using namespace std::chrono_literals;

namespace {

/// The first from 3001 on that no other instance has; beside others, no program either.
int portFor(const config::Instance &instance)
{
    QSet<int> taken;
    for (const config::Instance &one : config::Instance::all()) {
        const int port = config::loadConfig(one.file()).asFarAsRead.server.bindPort;
        if (one == instance && port != 0) // To be replaced
            return port;
        taken += port;
    }
    int port = control::kUsualPort;
    const auto isFree = [&] {
        return !taken.contains(port)
            && (instance.isUsual() || QTcpServer().listen(QHostAddress::Any, quint16(port)));
    };
    while (port < 65535 && !isFree())
        ++port;
    return port;
}

/// Where a clustd answers, of the machines that the new file or the one before it names; empty:
/// nowhere.
QString clustdElsewhere(const config::Config &config)
{
    std::vector<config::Machine> others = config.cluster.machines;
    for (config::Machine &former : config::loadConfig(config.file).asFarAsRead.cluster.machines)
        others.push_back(std::move(former));
    if (others.empty())
        return {};
    // So that two who are typed at the same moment find each other.
    QTcpServer here;
    here.listen(QHostAddress::Any, config.server.bindPort);
    std::this_thread::sleep_for(300ms);
    for (const config::Machine &machine : others) {
        if (machine.uri != config.server.remoteAddress
            && isListening(machine.uri.host(), machine.uri.port()))
            return machine.uri.toString();
    }
    return {};
}

/// Whether this machine begins alone (S7). Else all that are named begin together (V4 c): that is
/// safe without looking around, and lets the one with the data lead (D8).
Result<bool> beginsAlone(const NewCluster &cluster, const config::Config &config,
    const FirstStart &start, const Arguments &arguments)
{
    const bool namesOthers = !cluster.others.isEmpty();
    const auto database = localDataOf(config);
    if (namesOthers
        && (!start.startsClustd() || (database && !database->hasUserData())
            || cluster.preferred.value(0, cluster.self.id) != cluster.self.id))
        return false;
    if (const QString other = clustdElsewhere(config); !other.isEmpty()) {
        if (namesOthers && arguments.isSet(u"force"_s))
            return false;
        return fail(ErrorCode::Refused, u"init"_s,
            u"clustd is running at %1, and a second cluster would cause split brain"_s.arg(other),
            u"a cluster already exists. Run 'clustd invite' there, then run the printed join "
            u"command on this machine"_s);
    }
    const auto taken = std::ranges::find_if(cluster.vips, [&](const drivers::VirtualIp &vip) {
        return start.startsClustd() && isTakenElsewhere(vip.address, config.server.bindPort);
    });
    if (taken != cluster.vips.end())
        return fail(ErrorCode::Refused, u"--vip"_s,
            u"another machine has %1"_s.arg(taken->host().toString()),
            start.replacesKeepalived()
                ? u"init is for ONE machine. If clustd runs there, run 'clustd invite' there, "
                  u"then run the printed join command on this machine. If keepalived runs "
                  u"there, disable it on all machines but one"_s
                : u"run init only on the machine that has the address, then run the printed join "
                  u"command here; or choose a free address"_s);
    return true;
}

/// Returns an error if the stored vote, which setUp() would keep, belongs to another cluster name.
/// The daemon would refuse to start with it.
std::optional<Error> storedNameConflict(const config::Config &config)
{
    const auto owner = storage::ownerOf(runner::readStateFile(config.stateDir, "vote") + '\n');
    if (!owner || storedVoters(config).size() == 1
        || owner->cluster == config.cluster.name.toStdString())
        return std::nullopt;
    const QString name = QString::fromStdString(owner->cluster);
    return Error{ErrorCode::Refused, config.stateDir, u"holds the state of the cluster "_s + name,
        u"give --name %1, or leave that cluster first"_s.arg(name)};
}

/// Verifies this machine's address, and prints what the user must know if it is behind NAT.
Result<void> checkFirstAddress(const NewCluster &cluster, const config::Server &server)
{
    const Result<QString> note = verifyFirstAddress(server.remoteAddress, server.bindPort);
    if (!note)
        return fail(note.error());
    if (note->isEmpty())
        return {};
    printNote(*note);
    for (const Member &other : cluster.others) {
        if (other.id.isEmpty())
            printNote(u"warning: if %1 is behind NAT too, it can join only if its entry has its "
                      u"host name as id: --machine NAME=%1"_s.arg(other.uri.authority()));
    }
    return {};
}

/// "nginx at 10.0.0.100"; empty: nothing is to run yet.
QString serviceText(const NewCluster &cluster)
{
    QStringList first;
    QStringList last;
    for (const TypeOption &option : typeOptions())
        (option.startOrder == TypeOption::StartOrder::First ? first : last)
            += cluster.optionValues.value(option.name);
    QStringList names = first + cluster.services + last;
    names.removeAll(QString());
    QStringList hosts;
    for (const drivers::VirtualIp &vip : cluster.vips)
        hosts += vip.host().toString();
    const QString address = hosts.join(u", "_s);
    return names.join(u", "_s) + (names.isEmpty() || address.isEmpty() ? QString() : u" at "_s)
        + address;
}

QStringList takeoverEffects(const NewCluster &cluster)
{
    QStringList effects;
    for (const TypeOption &option : typeOptions()) {
        if (cluster.optionValues.contains(option.name) && !option.takeoverEffect.isEmpty())
            effects += cluster.optionValues.value(option.name) + u' ' + option.takeoverEffect;
    }
    return effects;
}

QStringList changesFor(
    const NewCluster &cluster, const config::Config &config, bool isAlone, bool isOfKeepalived)
{
    QStringList changes;
    for (const drivers::VirtualIp &vip : cluster.vips) {
        const QString address = vip.host().toString();
        if (!interfaceOf(address).isEmpty() && !isOfKeepalived)
            changes
                += u"%1 is here already, and clustd takes it over; remove it from this machine's "
                   u"network configuration, so that it is not added at boot"_s.arg(address);
    }
    if (!isAlone && !serviceText(cluster).isEmpty())
        changes += u"%1 is DOWN until all machines have joined; without --machine it would start "
                   u"at once"_s.arg(serviceText(cluster));
    else
        changes += takeoverEffects(cluster);
    if (const auto database = localDataOf(config); isAlone && database && !database->hasUserData())
        changes += u"%1 is EMPTY here, and the other machines will get a copy of it; if your data "
                   u"are on another machine, run init there"_s.arg(database->name());
    return changes;
}

QJsonObject initReply(
    const config::Config &config, const QList<Invitation> &invitations, bool isStarted)
{
    QJsonObject reply = invitationsJson(invitations);
    reply.insert(u"schema"_s, control::kSchema);
    reply.insert(u"ok"_s, true);
    reply.insert(u"changed"_s, true);
    reply.insert(u"id"_s, QString::fromStdString(config.cluster.id.value()));
    reply.insert(u"file"_s, config.file);
    reply.insert(u"started"_s, isStarted);
    return reply;
}

/// Ends an init whose service has not started because of @p reason.
ExitCode undoAndReport(const config::Config &config, FirstStart &start, const QString &reason,
    const Arguments &arguments)
{
    printNote(u"the service does NOT run under clustd: "_s + reason);
    OwnDaemonAccess daemon(config);
    const Result<void> undone = undoInit(config, daemon, start.setup().record(), reason, printNote);
    const bool isUnfinished = !undone && undone.error().code == ErrorCode::Timeout;
    QString outcome
        = u"clustd is stopped and init is undone; remove the cause, and run init again"_s;
    if (isUnfinished)
        outcome = undone.error().text();
    else if (!undone)
        outcome = u"clustd keeps trying, and init is not undone: %1; see 'clustd%2 status'"_s.arg(
            undone.error().what, start.instanceOption());
    printNote(outcome);
    if (arguments.isJson()) {
        QJsonObject reply = initReply(config, {}, daemon.isRunning());
        reply.insert(u"ok"_s, false);
        reply.insert(u"code"_s, isUnfinished ? u"timeout"_s : u"failed"_s);
        reply.insert(u"error"_s, u"the service does not run: %1; %2"_s.arg(reason, outcome));
        printJson(reply);
    }
    return isUnfinished ? ExitCode::TimedOut : ExitCode::Failed;
}

void warnOfKeepalivedBackup(const config::Config &config)
{
    const QString host = addressOfKeepalived(config);
    for (const drivers::InterfaceAddress &one : floatingAddressesOf(config)) {
        if (one.address.section(u'/', 0, 0) == host
            && doesBackupTakeOver(one.address, config.server.bindPort))
            printNote(
                u"WARNING: another machine has taken %1 as well, probably a keepalived BACKUP "
                u"node. Run 'systemctl disable --now keepalived' there NOW, and then one of the "
                u"join commands below, not init"_s.arg(host));
    }
}

/// Starts clustd and prints a line for each of the others.
ExitCode startFirst(const config::Loaded &loaded, FirstStart &start, const Arguments &arguments)
{
    const config::Config &config = *loaded.config;
    const Unfinished record = start.setup().record();
    const bool isAlone = record.value(u"alone"_s).toBool();
    OwnDaemonAccess daemon(config);
    Result<void> served;
    const Result<void> started = start.setup().start(config, daemon, [&] {
        if (isAlone)
            served = awaitServiceStart(config, daemon, printNote);
        return served;
    });
    if (!served && served.error().code != ErrorCode::Timeout)
        return undoAndReport(config, start, served.error().what, arguments);
    if (!started)
        return report(started.error(), arguments);
    Result<QList<Invitation>> invitations = QList<Invitation>();
    if (start.startsClustd()) {
        if (record.value(u"keepalived"_s).toBool())
            warnOfKeepalivedBackup(config);
        QList<QUrl> uris(config.cluster.machines.empty() ? 2 : 0);
        for (const config::Machine &machine : config.cluster.machines)
            uris += machine.uri;
        invitations = invite(loaded, daemon, uris);
    }
    if (!invitations)
        return report({invitations.error().code, {},
                          u"the cluster is set up, but no join commands could be created: "_s
                              + invitations.error().text(),
                          u"'clustd%1 invite' prints them"_s.arg(start.instanceOption())},
            arguments);
    printNote(u"with three machines, this cluster "_s + tradeOffOf(config));
    printSuspensionObstacle(whyNotSuspended(config));
    if (arguments.isJson()) {
        printJson(initReply(config, *invitations, start.startsClustd()));
    } else if (!start.startsClustd()) {
        printOut(
            u"When the configuration is complete, start clustd here: %1\nThen 'clustd%2 invite' "
            u"prints the join command to run on each of the other machines.\n"_s.arg(
                start.startCommand(), start.instanceOption()));
    } else {
        const QString service = record.value(u"service"_s).toString();
        const QString id = QString::fromStdString(config.cluster.id.value());
        printOut(!isAlone           ? u"clustd is running here."_s
                : service.isEmpty() ? u"%1 is master."_s.arg(id)
                                    : u"%1 serves %2."_s.arg(id, service));
        printOut(
            u" No other machine can take over yet. Within an hour, run one join command on each "
            u"of the other machines (with --witness on a small host that only votes):\n\n"_s
            + invitationsText(*invitations));
    }
    return ExitCode::Done;
}

/// The options that say what to set up. An interrupted init resumes only if they are the same.
QString optionsKey(const Arguments &arguments)
{
    QStringList names{u"vip"_s, u"service"_s};
    for (const TypeOption &option : typeOptions())
        names += option.name;
    names += QStringList{u"address"_s, u"interface"_s, u"machine"_s, u"prefer"_s};
    QStringList words;
    for (const QString &name : std::as_const(names))
        words += arguments.values(name).join(u',');
    if (arguments.isSet(u"everywhere"_s))
        words += u"everywhere"_s;
    if (arguments.isSet(u"redundancy"_s))
        words += u"redundancy"_s;
    if (arguments.isSet(u"drain"_s))
        words += u"drain="_s + arguments.value(u"drain"_s);
    if (arguments.isSet(u"name"_s))
        words += u"name="_s + arguments.value(u"name"_s);
    if (arguments.isSet(u"last-resort"_s))
        words += u"last-resort="_s + arguments.value(u"last-resort"_s);
    return (words + arguments.values(u"check"_s) + arguments.values(u"files"_s)).join(u' ');
}

Result<void> setUp(
    const config::Loaded &loaded, FirstStart &start, bool isAlone, const Arguments &arguments)
{
    const config::Config &config = *loaded.config;
    const bool isForced = arguments.isSet(u"force"_s);
    return start.setup().write(loaded, [&] {
        OwnDaemonAccess daemon(config);
        // With the vote of a cluster of one, it would not wait for the others.
        Result<void> done = isAlone || storedVoters(config).size() == 1
            ? start.setup().leavePreviousCluster(config, daemon)
            : Result<void>();
        if (done && isAlone)
            done = beginCluster(config);
        if (!done)
            return done;
        if (const Result<runner::JoinKey> key = joinKeyOf(config); !key)
            return Result<void>(fail(key.error()));
        // With --force, the listed machines may already run the service in another cluster.
        return config.cluster.machines.empty() || isForced ? done : recordFounder(config);
    });
}

ExitCode resumeInit(const QString &file, FirstStart &start, const Arguments &arguments)
{
    config::Loaded loaded = loadFile(file, Uses::State);
    if (!FirstStart::accept(loaded, arguments))
        return ExitCode::Config;
    const config::Config &config = *loaded.config;
    if (const QString reason = reasonOfUnfinishedUndo(file); !reason.isEmpty()) {
        const DeferredSignals deferred;
        return undoAndReport(config, start, reason, arguments);
    }
    // Another machine may have begun a cluster since the interruption.
    if (start.startsClustd() && config.cluster.machines.empty()) {
        for (const drivers::InterfaceAddress &one : floatingAddressesOf(config)) {
            if (!start.setup().record().value(u"keepalived"_s).toBool()
                && isTakenElsewhere(one.address, config.server.bindPort))
                return report(start.setup().record().failure({ErrorCode::Refused, {},
                                  u"another machine has %1 now"_s.arg(one.address),
                                  u"remove the address there, or use 'clustd join --force'"_s}),
                    arguments);
        }
    }
    const DeferredSignals deferred;
    printNote(u"finishing the init that was interrupted"_s);
    return startFirst(loaded, start, arguments);
}

/// Handles --if-needed where @p file exists. Nothing if it differs and --force replaces it.
std::optional<ExitCode> compareWithExisting(
    const QString &file, FirstStart &start, const Arguments &arguments)
{
    const config::Loaded loaded = loadFile(file, Uses::State);
    QStringList differences = membershipDifferences(loaded);
    if (differences.isEmpty()) {
        const Result<NewCluster> requested
            = readRequestedCluster(arguments, loaded.config->server.remoteAddress.port());
        if (!requested)
            return report(requested.error(), arguments);
        differences = differencesFrom(*requested, *loaded.config);
    }
    if (differences.isEmpty())
        return confirmMember(*loaded.config, start, arguments, invitationsJson({}));
    if (arguments.isSet(u"force"_s))
        return std::nullopt;
    return reportDifferences(differences, file, arguments);
}

ExitCode executeInit(const Arguments &arguments)
{
    const Result<NewConfigFile> file = NewConfigFile::prepare(
        NewConfigFile::pathFor(arguments.config()), arguments.isSet(u"force"_s));
    const Result<CommandLock> lock = file ? CommandLock::acquire(file->path()) : fail(file.error());
    if (!lock)
        return report(lock.error(), arguments);
    Departure::discardCancelledProgress(file->path());
    FirstStart start(arguments, *file, Unfinished::Kind::Init);
    if (start.resumes(optionsKey(arguments)))
        return resumeInit(file->path(), start, arguments);
    if (arguments.isSet(u"if-needed"_s) && QFileInfo::exists(file->path())
        && !isMembershipUnfinished(file->path())) {
        if (const auto code = compareWithExisting(file->path(), start, arguments))
            return *code;
    }
    if (const std::optional<Error> conflict = start.conflict())
        return isMembershipUnfinished(file->path())
            ? report(*conflict, arguments)
            : suggestDrivers(file->path(), *conflict, arguments);
    const auto giveUp = [](ExitCode code) {
        printNote(u"nothing was written"_s);
        return code;
    };
    const std::optional<config::Instance> instance = file->instance();
    const int port = instance ? portFor(*instance) : control::kUsualPort;
    Questions questions(arguments);
    Result<NewCluster> cluster = readNewCluster(arguments, questions, port);
    if (!cluster)
        return giveUp(report(cluster.error(), arguments));
    const std::optional<QByteArray> secret = crypto::generateSecret();
    if (!secret)
        return report({ErrorCode::System, {}, u"the random number generator failed"_s,
                          u"check that /dev/urandom is readable"_s},
            arguments);
    cluster->secret = *secret;
    if (instance)
        cluster->stateDir = instance->stateFolder();
    if (instance && !instance->isUsual())
        cluster->instance = instance->name();

    config::Loaded loaded = config::parseConfig(configTextOf(*cluster), file->path());
    config::refuseExceededLimits(loaded);
    // No such file exists yet, so a line number would lead nowhere.
    for (yaml::Finding &fault : loaded.findings.faults)
        fault.line = 0;
    if (!FirstStart::accept(loaded, arguments))
        return giveUp(ExitCode::Config);
    if (cluster->drain > Duration::zero())
        printNote(
            u"a drain fails no request only if the service closes its connections in time:\n  "_s
            + drivers::serviceSettingsFor(cluster->drain).join(u"\n  "_s));
    if (const Result<void> checked = checkFirstAddress(*cluster, loaded.config->server); !checked)
        return giveUp(report(checked.error(), arguments));
    if (!start.look(*loaded.config, questions.isAnybodyThere(), FirstStart::PortSource::InitOptions)
        || !FirstStart::checkServiceHealth(*loaded.config))
        return giveUp(start.reportNotReady());
    const Result<bool> isAlone = beginsAlone(*cluster, *loaded.config, start, arguments);
    if (!isAlone)
        return giveUp(report(isAlone.error(), arguments));
    if (const auto conflict = *isAlone ? std::nullopt : storedNameConflict(*loaded.config))
        return giveUp(report(*conflict, arguments));
    if (*isAlone && !start.startsClustd() && OwnDaemonAccess(*loaded.config).isRunning())
        return giveUp(report({ErrorCode::Refused, file->path(), u"is in use by a running clustd"_s,
                                 u"run 'clustd%1 stop' first"_s.arg(start.instanceOption())},
            arguments));
    if (const Result<void> inspected = inspectServices(*cluster, loaded.asFarAsRead, arguments);
        !inspected)
        return giveUp(report(inspected.error(), arguments));
    if (const Result<void> checked
        = checkLocalData(*cluster, *loaded.config, start.localData(), arguments);
        !checked)
        return giveUp(report(checked.error(), arguments));
    keepDatabaseAddresses(*cluster, *loaded.config, arguments);
    loaded = config::parseConfig(configTextOf(*cluster), file->path());
    if (!loaded.config) {
        refuse(loaded, arguments);
        return giveUp(ExitCode::Config);
    }
    if (const Result<void> accepted
        = reviewDatabaseAccess(*loaded.config, {.isNewCluster = true}, arguments, questions);
        !accepted)
        return giveUp(report(accepted.error(), arguments));
    const QStringList notes = start.startsClustd() ? QStringList() : start.dataWarnings();
    for (const QString &note : notes)
        printNote(note);
    if (start.startsClustd()
        && !questions.confirm(start.changes()
            + changesFor(*cluster, *loaded.config, *isAlone, start.replacesKeepalived())))
        return giveUp(ExitCode::Failed);

    const QJsonObject states = start.startsClustd()
        ? captureServiceStates(*loaded.config, start.setup().record().value(u"states"_s).toObject())
        : QJsonObject();
    const DeferredSignals deferred;
    start.setup().record().setLine(typedLine());
    Result<void> done = start.clearTheWay(loaded, optionsKey(arguments),
        {{u"alone"_s, *isAlone}, {u"service"_s, serviceText(*cluster)}, {u"states"_s, states},
            {u"failure"_s, QString()}});
    if (done)
        done = setUp(loaded, start, *isAlone, arguments);
    if (!done)
        return report(done.error(), arguments);
    printNote(u"wrote "_s + file->path());
    if (port != control::kUsualPort)
        printNote(u"this instance uses port %1, which the other machines must reach"_s.arg(
            loaded.config->server.bindPort));
    return startFirst(loaded, start, arguments);
}

} // namespace

Command initCommand()
{
    Command command;
    command.name = u"init"_s;
    command.summary = u"Create a cluster and take over the services on this machine"_s;
    command.details
        = u"Run this command on one machine only. It creates the cluster secret and the "
          u"configuration file (/etc/clustd/config.yml, or --config FILE), starts clustd "
          u"if its systemd unit is installed, and prints join commands for the other "
          u"machines. Units and containers keep running; a database restarts once. On a "
          u"terminal, it prompts for the settings that the options do not give. Write a "
          u"machine's ADDRESS as 10.0.0.2, 10.0.0.2:3001 or NAME=10.0.0.2. With --instance "
          u"NAME, it sets up an additional clustd instance on the next free port. Exit "
          u"code 7 means that the command did not finish; run it again to complete it."_s;
    command.options = QList<QCommandLineOption>{
        {u"name"_s,
            u"The name of the cluster in the status, the monitor and alerts (default: the "
            u"name of the instance, or clustd)."_s,
            u"NAME"_s},
        {u"vip"_s, u"A virtual IP that follows the master, e.g. 10.0.0.100/24. May be repeated."_s,
            u"ADDRESS"_s},
        {u"service"_s, u"A systemd unit to manage, e.g. nginx or backup.timer. May be repeated."_s,
            u"UNIT"_s},
        {u"once"_s, u"Run the units on the master only (default)."_s},
        {u"everywhere"_s,
            u"Run the units on all machines and move only the virtual IP. This suits a web "
            u"server or proxy."_s},
        {u"drain"_s,
            u"After a planned move, let TCP connections finish on the old master for up to TIME, "
            u"e.g. 15s. Units need --everywhere."_s,
            u"TIME"_s},
        {u"accept-local-data"_s,
            u"Accept that the data of a unit or container stay on their machine when the service "
            u"moves."_s},
        {u"last-resort"_s,
            u"What a master does if it cannot stop a service in time: reset (reboot) or alarm "
            u"(risk split brain). A unit without processes needs this option."_s,
            u"ACTION"_s},
        {u"check"_s,
            u"A command or URL that should pass on every machine, e.g. for a database that "
            u"clustd does not manage. A master on which it fails hands over. May be repeated."_s,
            u"COMMAND"_s},
        {u"redundancy"_s,
            u"Let no machine go into maintenance while a --check fails on any of them, e.g. "
            u"because the service has a quorum of its own."_s},
        {u"files"_s,
            u"A further file or directory that should be the same on all machines, or an exception such as '!*.bak'. May be repeated."_s,
            u"PATH"_s},
        {u"no-check"_s,
            u"Do not inspect the ports of the units. Write no health check and no ports."_s}};
    for (const TypeOption &option : typeOptions())
        command.options += QCommandLineOption(option.name, option.description, option.valueName);
    const QList<QCommandLineOption> machineOptions{
        {u"address"_s,
            u"The address at which the other machines reach this one (default: its address "
            u"in the subnet of the virtual IP, or its only address). Behind NAT, give its public address."_s,
            u"ADDRESS"_s},
        {u"interface"_s,
            u"The network interface for the virtual IP (default: the one that has it now, or "
            u"the one in its subnet)."_s,
            u"NAME"_s},
        {u"machine"_s,
            u"The address of another machine. May be repeated. Only these machines can then "
            u"use the join commands."_s,
            u"ADDRESS"_s},
        {u"prefer"_s,
            u"The host name of the preferred master. Repeat the option for the next choices. "
            u"It also sets failback: 5m; each failback is a switchover with a short "
            u"downtime."_s,
            u"NAME"_s}};
    command.options += machineOptions + FirstStart::options();
    command.repeatableOptions
        = {u"vip"_s, u"service"_s, u"check"_s, u"files"_s, u"machine"_s, u"prefer"_s};
    command.isLocal = true;
    command.run = executeInit;
    return command;
}

} // namespace clustd::daemon
