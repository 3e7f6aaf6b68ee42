#include "commands/all_instances.h"
#include "commands/command_table.h"
#include "commands/control_session.h"
#include "commands/doctor_checks.h"
#include "commands/load_config.h"
#include "commands/own_daemon.h"
#include "commands/provisioning_support.h"
#include "commands/text_table.h"
#include "config/config_text.h"
#include "control/control_client.h"
#include "control/diagnosis.h"
#include "control/machine_health.h"
#include "control/status_text.h"
#include "output.h"
#include "process_context.h"
#include "provisioning/daemon_access.h"
#include "provisioning/file_choice.h"
#include "provisioning/preflight_choice.h"
#include "provisioning/service_review.h"
#include "runner/instance_conflicts.h"
#include "selected_instance.h"

#include <QCborArray>
#include <QJsonArray>

#include <algorithm>
#include <optional>

namespace clustd::daemon {
namespace {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

QString wordFor(Health health)
{
    switch (health) {
    case Health::Ok:
        return u"ok"_s;
    case Health::Warning:
        return u"warning"_s;
    case Health::Fault:
        return u"error"_s;
    }
    return {};
}

/// Displays the diagnosis. Its problems are only warnings, because the exit code describes this
/// host. The drivers' output is left out, because `clustd report` includes this text.
QList<Finding> diagnosisFindings(const control::ClusterStatus &status)
{
    const control::Diagnosis diagnosis = control::diagnose(status);
    QList<Finding> list{
        {u"daemon"_s, diagnosis.verdict == control::Verdict::Ok ? Health::Ok : Health::Warning,
            u"running; "_s + control::statusLine(status), {}}};
    for (const control::Problem &problem : diagnosis.problems) {
        if (problem.isAlarm)
            list.push_back({u"alarm"_s, Health::Warning,
                u"%1 (%2): %3"_s.arg(problem.code, problem.machines.value(0), problem.cause),
                problem.remedy});
        else
            list.push_back({u"problem"_s, Health::Warning, problem.cause, problem.remedy});
    }
    return list;
}

/// Only the running daemon knows the results of the preflight commands and of earlier starts, so
/// its verdict on a driver replaces the rows that found nothing wrong.
QList<Finding> driverFindings(
    const config::Config &config, const std::optional<control::ClusterStatus> &status)
{
    QList<Finding> list = examineDrivers(config);
    const control::NodeRow *self = status ? status->find(status->self) : nullptr;
    if (self == nullptr)
        return list;
    const control::Diagnosis diagnosis = control::diagnose(*status);
    for (const control::DriverRow &driver : self->drivers) {
        const control::Problem *obstacle = control::startObstacleOf(driver, *self, diagnosis);
        if (obstacle == nullptr)
            continue;
        list.removeIf([&driver](const Finding &one) {
            return one.health == Health::Ok && one.driver == driver.name;
        });
        list.push_back({u"driver"_s, Health::Warning,
            u"%1: not ready (%2)"_s.arg(driver.name, obstacle->code), obstacle->remedy});
    }
    return list;
}

struct DaemonExamination
{
    bool isUp = false;
    QList<Finding> findings;
    std::optional<control::ClusterStatus> status = std::nullopt;
};

DaemonExamination askDaemon(const Arguments &arguments, const config::Config &config)
{
    const auto session = ControlSession::make(arguments);
    if (!session)
        return {false, {}};
    const ControlSession::Answer answer = (*session)->request(u"get_cluster"_s, {}, 3s);
    if (!answer) {
        Error why = control::toError(answer.error(), (*session)->where());
        why.remedy.clear(); // The general remedies are for requests that change something.
        return {false, {{u"daemon"_s, Health::Warning, why.text(), {}}}};
    }
    const Result<control::ClusterStatus> status = control::statusFromCbor(*answer);
    if (!status)
        return {true, {{u"daemon"_s, Health::Fault, status.error().text(), {}}}};
    return {true, {examineDelays(config, *status)}, *status};
}

QList<Finding> examineFile(const config::Loaded &loaded)
{
    QList<Finding> list;
    for (const yaml::Finding &fault : loaded.findings.faults)
        list.push_back({u"file"_s, Health::Fault, fault.text(loaded.file), {}});
    for (const yaml::Finding &warning : loaded.findings.warnings)
        list.push_back({u"file"_s, Health::Warning, warning.text(loaded.file), {}});
    if (list.isEmpty())
        list.push_back({u"file"_s, Health::Ok, loaded.file + u" is valid"_s, {}});
    return list;
}

/// The rest of what is said here is about the file.
QList<Finding> examineUse(const Arguments &arguments)
{
    const auto session = ControlSession::make(arguments);
    const auto changed = session ? (*session)->request(u"reload"_s, {{u"dry_run"_s, true}}, 3s)
                                 : ControlSession::Answer();
    const QStringList changes
        = provisioning::toStringListFromCbor(changed.value_or(QCborMap()).value(u"changes"_s));
    if (changes.isEmpty())
        return {};
    return {{u"file"_s, Health::Warning,
        u"the configuration has changes that have not been loaded: "_s + changes.join(u", "_s),
        u"clustd reload"_s}};
}

/// From where the daemon stands, if it runs: what a person's shell may or finds says nothing of it.
Finding goWhereTheDaemonStands(const OwnDaemon &own)
{
    const QString subject = u"environment"_s;
    if (!own.guard)
        return {subject, Health::Warning,
            u"the checks use this shell's environment, because no clustd is running here: the "
            u"daemon's programs, permissions and limits may differ"_s,
            u"run 'clustd doctor' again when clustd is running"_s};
    const Result<QStringList> missing = standWhere(own.guard->pid());
    if (!missing)
        return {subject, Health::Warning,
            u"the checks use this shell's environment: "_s + missing.error().what,
            missing.error().remedy};
    const QString place = u"same as that of the daemon (pid %1)"_s.arg(own.guard->pid());
    if (!missing->isEmpty())
        return {subject, Health::Ok, place + u", except for "_s + missing->join(u", "_s), {}};
    return {subject, Health::Ok, place, {}};
}

ExitCode executeDoctor(const Arguments &arguments)
{
    if (arguments.isSet(u"all"_s))
        return runForAll(arguments, Extent::Everything);
    if (const std::optional<Error> refusal = whyUserMayNotReadConfig(arguments))
        return report(*refusal, arguments);
    const Result<QString> file = config::findConfigFile(arguments.config());
    if (!file)
        return report(file.error(), arguments);
    config::Loaded loaded = loadFile(*file, Uses::State);
    loaded.findings.warnings += conflictsWithOtherInstances(loaded);
    QList<Finding> list = examineFile(loaded) + examineUnattendedUpgrades();
    // From here: a relative path means nothing where the daemon stands.
    const auto [isUp, told, status]
        = loaded.config ? askDaemon(arguments, *loaded.config) : DaemonExamination();
    if (loaded.config) {
        if (const std::optional<OwnDaemon> own = findOwnDaemon(arguments)) {
            if (isUp)
                list += examineUse(arguments);
            if (own->guard)
                list += examinePriorities(own->guard->pid());
            list += goWhereTheDaemonStands(*own);
        }
    }
    list += examineClock() + examineRights();
    if (loaded.config) {
        OwnDaemonAccess daemon(*loaded.config);
        list += told + examineLastNets(*loaded.config)
            + examineNetwork(*loaded.config, isUp, status) + examineCertificates(*loaded.config)
            + examineState(*loaded.config) + driverFindings(*loaded.config, status)
            + examineStartGates(*loaded.config) + examineMounts(*loaded.config)
            + provisioning::reviewServices(*loaded.config).localData
            + provisioning::examineHeartbeatInterface(*loaded.config)
            + provisioning::examineDatabaseExposure(
                *loaded.config, isUp ? provisioning::dataPeersOf(*loaded.config) : QStringList())
            + provisioning::examinePreflightCommands(*loaded.config)
            + provisioning::suggestListedFiles(*loaded.config)
            + provisioning::examineListedFiles(*loaded.config, isUp ? &daemon : nullptr)
            + examineNotify(*loaded.config) + examineTiming(*loaded.config)
            + (status ? diagnosisFindings(*status) : examineConfiguredQuorum(*loaded.config));
    }
    for (Finding &one : list)
        one.remedy = forSelectedInstance(one.remedy);
    const bool hasFault = std::any_of(
        list.begin(), list.end(), [](const Finding &one) { return one.health == Health::Fault; });
    if (arguments.isJson()) {
        QJsonArray checks;
        for (const Finding &one : list)
            checks += QJsonObject{{u"subject"_s, one.subject}, {u"health"_s, wordFor(one.health)},
                {u"what"_s, factOf(one)}, {u"remedy"_s, one.remedy}};
        QJsonObject reply{
            {u"schema"_s, control::kSchema}, {u"ok"_s, !hasFault}, {u"checks"_s, checks}};
        if (status) {
            const QJsonObject cluster = control::toJson(*status);
            for (const QString &key : {u"verdict"_s, u"problems"_s})
                reply.insert(key, cluster.value(key));
        }
        printJson(reply);
    } else {
        for (const Finding &one : list) {
            const QString remedy = one.remedy.isEmpty() ? QString() : u"; "_s + one.remedy;
            printOut(printable(u"%1 %2 %3%4"_s.arg(wordFor(one.health), -8)
                                   .arg(one.subject, -14)
                                   .arg(factOf(one), remedy))
                + u'\n');
        }
    }
    if (!loaded.config)
        return ExitCode::Config;
    return hasFault ? ExitCode::Failed : ExitCode::Done;
}

} // namespace

Command doctorCommand()
{
    return {.name = u"doctor"_s,
        .summary = u"Diagnose problems on this machine"_s,
        .details
        = u"The command checks the configuration, clock, permissions, ports, disk, drivers "
          u"and timing. It prints ok, warning or error for each check, and how to fix each "
          u"problem. It starts and stops no service. The checks run in the environment of "
          u"the running daemon, so run the command as root or as the daemon's user. The "
          u"exit code is 1 if a check found an error, and 3 if the configuration is "
          u"invalid. If the daemon answers, the output ends with the status of the cluster "
          u"and its problems, which do not affect the exit code."_s,
        .options = {allOption()},
        .isLocal = true,
        .run = executeDoctor};
}

} // namespace clustd::daemon
