#include "commands/check_peers.h"
#include "commands/command_table.h"
#include "commands/control_session.h"
#include "commands/doctor_checks.h"
#include "commands/load_config.h"
#include "commands/stall_tolerance.h"
#include "config/certificates.h"
#include "config/config_checks.h"
#include "config/config_differences.h"
#include "config/config_text.h"
#include "config/rejected_values.h"
#include "config/unstated_risks.h"
#include "control/control_api.h"
#include "control/machine_health.h"
#include "drivers/chain/machine_examination.h"
#include "drivers/chain/suspension.h"
#include "output.h"
#include "provisioning/unit_sandbox.h"
#include "runner/control_socket.h"
#include "runner/instance_conflicts.h"
#include "util/duration_text.h"
#include "util/escaped_text.h"
#include "util/words.h"
#include "yaml/key_report.h"

#include <QJsonArray>

namespace clustd::daemon {
namespace {

using namespace Qt::Literals::StringLiterals;
using config::toText;

struct NamedSpan
{
    QString key;
    QString letter; ///< As in docs/RULES.md
    Duration span;
};

QList<NamedSpan> spansOf(const election::Timing &timing)
{
    return {{u"heartbeat"_s, u"H"_s, timing.heartbeat}, {u"lease"_s, u"L"_s, timing.lease},
        {u"fence"_s, u"D"_s, timing.fence}, {u"promise"_s, u"P"_s, timing.promise},
        {u"stagger"_s, u"S"_s, timing.stagger}, {u"campaign"_s, u"C"_s, timing.campaign},
        {u"rtt"_s, u"rtt"_s, timing.rtt}, {u"write"_s, u"W"_s, timing.write}};
}

double milliseconds(Duration span)
{
    const qint64 microseconds = span.count() / 1000;
    return static_cast<double>(microseconds) / 1000.0;
}

QString toleranceText(const config::Cluster &cluster)
{
    if (cluster.election == config::ElectionMode::Naive)
        return u"either of the two machines may fail; if they lose contact, both become active"_s;
    const config::Tolerance tolerance = config::toleranceOf(cluster);
    if (cluster.election == config::ElectionMode::Etcd)
        return u"etcd decides: %1 of its %2 members are needed; all machines but one may fail"_s
            .arg(tolerance.needed)
            .arg(tolerance.voters);
    return u"%1 of %2 voters are needed; %3"_s.arg(tolerance.needed)
        .arg(tolerance.voters)
        .arg(tolerance.mayFail == 0 ? u"no machine may fail"_s
                                    : u"%1 may fail"_s.arg(tolerance.mayFail));
}

/// In whole milliseconds, rounded up: what a person compares. --json is exact.
QString roughly(Duration span)
{
    return durationText(std::chrono::ceil<std::chrono::milliseconds>(span));
}

QString failoverText(const election::Timing &timing)
{
    return u"at worst %1 (failover_within: %2) if the master loses power"_s.arg(
        roughly(timing.worstCaseFailover()), durationText(timing.failoverWithin));
}

/// What this machine lacks for the drivers and for fencing them. None: not looked at.
using Lacks = std::optional<QString>;

Lacks lacksOf(const config::Config &config)
{
    if (config.drivers.empty() || config.cluster.role == election::MachineRole::Witness)
        return {};
    QStringList lacks{drivers::lackingFor(config.drivers, config::scopeOf(config)).what.text()};
    for (const Finding &one : examineLastNets(config) + provisioning::examineSandbox(config)
            + provisioning::examineDropIns(config)) {
        if (one.health == Health::Fault)
            lacks += one.remedy.isEmpty() ? one.what : one.what + u"; "_s + one.remedy;
    }
    lacks.removeAll(QString());
    return lacks.join(u"; "_s);
}

/// Returns the status of the daemon that runs here with @p config's state, if it answers.
std::optional<control::ClusterStatus> ownDaemonStatus(const config::Config &config)
{
    const auto session = ControlSession::toOwn(config);
    if (!session)
        return std::nullopt;
    const auto status = (*session)->status(std::chrono::seconds(2));
    return status ? std::optional(*status) : std::nullopt;
}

/// Only the running daemon knows the results of the preflight commands and of earlier starts.
std::vector<control::Problem> reportedProblems(const config::Config &config)
{
    // The file may be meant for another machine, which must not be contacted.
    if (!ControlSocket::find(config))
        return {};
    const std::optional<control::ClusterStatus> status = ownDaemonStatus(config);
    const control::NodeRow *self = status ? status->find(status->self) : nullptr;
    return self ? control::problemsOf(*self, control::diagnose(*status))
                : std::vector<control::Problem>();
}

QString summary(
    const config::Config &config, const Lacks &lacks, const std::vector<control::Problem> &problems)
{
    QString text;
    const auto line = [&text](const QString &label, const QString &value) {
        text += u"%1 %2\n"_s.arg(label, -10).arg(value);
    };
    const config::Cluster &cluster = config.cluster;
    line(u"cluster"_s,
        u"%1, %2election: %3"_s.arg(cluster.name)
            .arg(cluster.election == config::ElectionMode::Etcd
                    ? QString()
                    : u"%1 machines, "_s.arg(cluster.machines.size() + 1))
            .arg(toText(cluster.election)));
    line(u"this"_s,
        u"%1, %2, priority %3%4 (listens on %5 port %6)"_s.arg(
            QString::fromStdString(cluster.id.value()), toText(cluster.role),
            QString::number(cluster.priority),
            config.server.remoteAddress.isEmpty()
                ? QString()
                : u", "_s + config.server.remoteAddress.toString(),
            config.server.bindAddress, QString::number(config.server.bindPort)));
    for (const config::Machine &machine : cluster.machines) {
        const QString id
            = machine.id ? QString::fromStdString(machine.id->value()) : u"id not yet known"_s;
        line(u"other"_s, u"%1, %2, %3"_s.arg(id, toText(machine.role), machine.uri.toString()));
    }
    line(u"quorum"_s, toleranceText(cluster));
    line(u"failover"_s, failoverText(config.timing));
    line({}, u"a split vote, a slow link, a partial partition or a hung daemon can add to that"_s);
    if (cluster.election != config::ElectionMode::Naive) {
        line({}, tradeOffOf(config));
        const QString why = whyNotSuspended(config);
        line(u"outage"_s,
            why.isEmpty() ? u"the service is suspended for up to "_s
                    + durationText(drivers::suspensionLimit(config.drivers, config.timing))
                          : u"the service is killed, because "_s + why);
    }
    const QList<NamedSpan> named = spansOf(config.timing);
    QStringList spans;
    spans.reserve(named.size());
    for (const NamedSpan &span : named)
        spans += span.key == span.letter
            ? u"%1 %2"_s.arg(span.key, roughly(span.span))
            : u"%1 (%2) %3"_s.arg(span.key, span.letter, roughly(span.span));
    line(u"timing"_s, spans.mid(0, 4).join(u", "_s) + u","_s);
    line({}, spans.mid(4).join(u", "_s));
    line(u"failback"_s,
        cluster.failback ? u"after %1 of stability"_s.arg(durationText(*cluster.failback))
                         : u"never"_s);
    for (const drivers::DriverConfig &driver : config.drivers)
        line(u"driver"_s,
            u"%1, %2, %3"_s.arg(driver.name, driver.type->name(), driver.type->describe(driver)));
    if (lacks && !lacks->isEmpty())
        line(u"machine"_s, u"CANNOT run the service: "_s + *lacks);
    else if (!problems.empty())
        line(u"machine"_s, u"NEEDS ATTENTION, according to the running daemon"_s);
    else if (lacks)
        line(u"machine"_s, u"lacks no prerequisite; this command runs no preflight command"_s);
    for (const control::Problem &problem : problems) {
        line(u"problem"_s, printable(problem.cause));
        line(u"remedy"_s, printable(problem.remedy));
    }
    line(u"state"_s, config.stateDir);
    return text;
}

QJsonObject toJson(const config::Config &config)
{
    const config::Cluster &cluster = config.cluster;
    QJsonArray machines{
        QJsonObject{{u"id"_s, QString::fromStdString(cluster.id.value())}, {u"self"_s, true},
            {u"uri"_s, config.server.remoteAddress.toString()}, {u"role"_s, toText(cluster.role)}}};
    for (const config::Machine &machine : cluster.machines) {
        const QJsonValue id
            = machine.id ? QJsonValue(QString::fromStdString(machine.id->value())) : QJsonValue();
        machines += QJsonObject{{u"id"_s, id}, {u"self"_s, false},
            {u"uri"_s, machine.uri.toString()}, {u"role"_s, toText(machine.role)}};
    }
    QJsonObject timing{{u"failover_within_ms"_s, milliseconds(config.timing.failoverWithin)},
        {u"worst_case_failover_ms"_s, milliseconds(config.timing.worstCaseFailover())}};
    if (cluster.election != config::ElectionMode::Naive) {
        timing.insert(u"typical_failover_ms"_s, milliseconds(config.timing.typicalFailover()));
        timing.insert(u"tolerated_stall_ms"_s, milliseconds(toleratedStallOf(config)));
        timing.insert(u"suspension_obstacle"_s, whyNotSuspended(config));
    }
    for (const NamedSpan &span : spansOf(config.timing))
        timing.insert(span.key + u"_ms"_s, milliseconds(span.span));
    const config::Tolerance tolerance = config::toleranceOf(cluster);
    QJsonArray drivers;
    for (const drivers::DriverConfig &driver : config.drivers)
        drivers += QJsonObject{{u"name"_s, driver.name}, {u"type"_s, driver.type->name()}};
    return {{u"cluster"_s, cluster.name}, {u"self"_s, QString::fromStdString(cluster.id.value())},
        {u"election"_s, toText(cluster.election)}, {u"machines"_s, machines},
        {u"quorum"_s,
            QJsonObject{{u"voters"_s, static_cast<int>(tolerance.voters)},
                {u"needed"_s, static_cast<int>(tolerance.needed)},
                {u"may_fail"_s, static_cast<int>(tolerance.mayFail)}}},
        {u"timing"_s, timing}, {u"drivers"_s, drivers}, {u"state_dir"_s, config.stateDir}};
}

/// `cluster.prefer` may name machines by ids that the file does not tell. A daemon that runs here
/// knows them; without one, it says so once the machines know each other.
void findUnknownPreference(config::Loaded &loaded)
{
    const QStringList &unseen = loaded.asFarAsRead.cluster.preferredUnseen;
    if (unseen.isEmpty())
        return;
    const auto status = ownDaemonStatus(loaded.asFarAsRead);
    if (!status)
        return;
    QStringList ids;
    for (const control::NodeRow &node : status->nodes)
        ids += node.id;
    for (const QString &name : unseen) {
        if (!ids.contains(QString()) && !ids.contains(name, Qt::CaseInsensitive))
            yaml::KeyReport(loaded.lines, loaded.findings)
                .warn(u"cluster.prefer"_s, quoted(name) + u" is not in this cluster"_s,
                    u"use one of "_s + ids.join(u", "_s));
    }
}

void warnAboutUnits(config::Loaded &loaded)
{
    if (!loaded.config)
        return;
    for (const Finding &one : provisioning::examineUnitParts(*loaded.config)
            + provisioning::examineSandbox(*loaded.config))
        yaml::KeyReport(loaded.lines, loaded.findings).warn(u"drivers"_s, one.what, one.remedy);
}

/// A machine that differs is worse than one that does not answer. Whether the daemon of this
/// machine runs is not asked.
ExitCode exitCodeForPeers(const std::vector<PeerReport> &peers)
{
    ExitCode code = ExitCode::Done;
    for (const PeerReport &peer : peers) {
        if (!peer.differences.empty())
            return ExitCode::Failed;
        if (peer.failure && !peer.isSelf)
            code = ExitCode::Unreachable;
    }
    return code;
}

ExitCode executeCheck(const Arguments &arguments)
{
    const QString asked = arguments.positional(0);
    const Result<QString> file
        = config::findConfigFile(asked.isEmpty() ? arguments.config() : asked);
    if (!file)
        return report(file.error(), arguments);

    config::Loaded loaded = loadFile(*file, Uses::State);
    loaded.findings.warnings
        += config::endingCertificates(loaded.asFarAsRead.renewed, QDateTime::currentDateTimeUtc());
    loaded.findings.warnings += conflictsWithOtherInstances(loaded);
    findUnknownPreference(loaded);
    if (!arguments.isSet(u"file-only"_s)) {
        config::refuseRejectedValues(loaded);
        warnAboutUnits(loaded);
    }
    const bool isCompared = loaded.config && arguments.isSet(u"against"_s);
    const config::Loaded previous
        = isCompared ? loadFile(arguments.value(u"against"_s), Uses::File) : config::Loaded();
    if (previous.config)
        config::refuseUnstatedRisks(loaded, config::idsOf(config::unstatedRisks(*previous.config)));
    printFaults(loaded);
    printWarnings(loaded);
    QStringList changes;
    if (loaded.config && isCompared) {
        if (!previous.config)
            return report({ErrorCode::Config, u"--against"_s, previous.faultText(), {}}, arguments);
        const auto differences = config::configDifferences(*previous.config, *loaded.config);
        for (const config::Difference &difference : differences)
            changes += difference.text();
    }
    std::vector<PeerReport> peers;
    if (loaded.config && arguments.isSet(u"peers"_s))
        peers = askPeers(*loaded.config);
    const Lacks lacks
        = loaded.config && !arguments.isSet(u"file-only"_s) ? lacksOf(*loaded.config) : Lacks();
    const std::vector<control::Problem> problems
        = lacks ? reportedProblems(*loaded.config) : std::vector<control::Problem>();
    const ExitCode exitCode = loaded.config ? exitCodeForPeers(peers) : ExitCode::Config;
    if (arguments.isJson()) {
        QJsonObject object = loaded.config ? toJson(*loaded.config) : faultsJson(loaded);
        object.insert(u"schema"_s, control::kSchema);
        object.insert(u"ok"_s, exitCode == ExitCode::Done);
        object.insert(u"file"_s, loaded.file);
        object.insert(u"valid"_s, loaded.config.has_value());
        object.insert(u"errors"_s, findingsJson(loaded.findings.faults));
        object.insert(u"warnings"_s, findingsJson(loaded.findings.warnings));
        if (lacks)
            object.insert(u"lacks"_s, *lacks);
        QJsonArray reported;
        for (const control::Problem &problem : problems)
            reported += control::toCbor(problem).toJsonObject();
        if (!reported.isEmpty())
            object.insert(u"problems"_s, reported);
        if (!peers.empty())
            object.insert(u"peers"_s, peersJson(peers));
        if (arguments.isSet(u"against"_s))
            object.insert(u"changes"_s, QJsonArray::fromStringList(changes));
        printJson(object);
    } else if (loaded.config) {
        printOut(u"%1 is valid\n"_s.arg(loaded.file) + summary(*loaded.config, lacks, problems));
        for (const QString &change : std::as_const(changes))
            printOut(u"change     %1\n"_s.arg(change));
        if (!peers.empty())
            printOut(u'\n' + peersText(peers));
    }
    return exitCode;
}

} // namespace

Command checkCommand()
{
    return {.name = u"check"_s,
        .summary = u"Validate a configuration file"_s,
        .details = u"The command prints every error and warning, the timeouts derived from "
                   u"failover_within, and the number of machines that may fail. It also reports "
                   u"what this machine lacks to run the service, and the problems that its running "
                   u"daemon sees here; neither affects the exit code."_s,
        .argumentsSyntax = u"[FILE]"_s,
        .argumentsMax = 1,
        .options
        = {{u"peers"_s,
               u"Also compare this file with the configuration of the other machines. The exit "
               u"code is 1 if they differ, and 4 if a machine could not be queried."_s},
            {u"against"_s,
                u"Also list what changes if the file replaces this one. As in 'clustd apply', a "
                u"new risk without a stated choice is then an error."_s,
                u"FILE"_s},
            {u"file-only"_s,
                u"Do not let PostgreSQL validate its parameters, and do not check what this "
                u"machine lacks to run the service. That check queries "
                u"systemd or Docker, and creates the missing containers of a Compose project."_s}},
        .isLocal = true,
        .run = executeCheck};
}

} // namespace clustd::daemon
