#include "commands/command_table.h"
#include "commands/doctor_checks.h"
#include "commands/load_config.h"
#include "commands/provisioning_support.h"
#include "commands/questions.h"
#include "commands/stall_tolerance.h"
#include "config/config_text.h"
#include "config/rejected_values.h"
#include "config/unstated_risks.h"
#include "control/control_api.h"
#include "output.h"
#include "provisioning/added_drivers.h"
#include "provisioning/config_apply_session.h"
#include "provisioning/deferred_signals.h"
#include "provisioning/neighbours.h"
#include "provisioning/programs.h"
#include "provisioning/rollout.h"
#include "provisioning/unit_sandbox.h"
#include "runner/admissions.h"
#include "selected_instance.h"

#include <QDeadlineTimer>
#include <QJsonArray>

#include <algorithm>
#include <memory>

namespace clustd::daemon {

using namespace Qt::Literals::StringLiterals;
using namespace provisioning;

namespace {

void storeJoinKeyOrWarn(const ConfigApplySession &change)
{
    if (const Result<void> finished = change.storeJoinKeyIfConfigInstalled(); !finished)
        printNote(finished.error().text());
}

ExitCode serveRemoteApply(const QString &file)
{
    OwnDaemonAccess daemon(config::loadConfig(file).asFarAsRead);
    ConfigApplySession change(file, daemon, examineLastNets);
    serveRequestsFromStdin(
        [&change](const QJsonObject &question) { return change.handleRequest(question); });
    storeJoinKeyOrWarn(change);
    return ExitCode::Done;
}

/// Fails if a target host is down, because ssh would wait minutes for it. A host that is up passes
/// this check even if its clustd is stopped.
Result<void> checkHostsAreUp(const std::vector<RolloutTarget> &targets)
{
    QStringList down;
    for (const RolloutTarget &target : targets) {
        if (!target.isConnectedToLocalDaemon && !isHostUp(target.uri.host(), target.uri.port()))
            down += target.machineName;
    }
    if (down.isEmpty())
        return {};
    return fail(ErrorCode::Refused, {},
        u"%1 cannot be reached, so the configuration was not applied on any machine"_s.arg(
            down.join(u", "_s)),
        u"add '--without %1' to skip it, and apply again when it is back"_s.arg(
            down.join(u" --without "_s)));
}

/// Asks the user to confirm the hosts that will receive the configuration and its cluster secret.
/// The host list comes from etcd, where an attacker might have added a host. Call this before the
/// first request, which already contains the secret.
bool confirmSendingSecretToHosts(
    const std::vector<RolloutTarget> &targets, const Arguments &arguments)
{
    QStringList hosts;
    for (const RolloutTarget &target : targets) {
        if (!target.uri.isEmpty())
            hosts += u"%1 (%2)"_s.arg(target.uri.host(), target.machineName);
    }
    return hosts.isEmpty()
        || Questions(arguments).askYesOrNo(
            u"Send the file, with its secret, to %1?"_s.arg(hosts.join(u", "_s)), true);
}

/// Prints the consequences of applying @p proposed that the changed keys do not show.
void noteSideEffects(const config::Config &proposed, const control::ClusterStatus &status)
{
    if (!proposed.cluster.machines.empty() && !runner::JoinKey::readFrom(proposed.stateDir))
        printNote(u"this machine has no join key, so all machines get a new one"_s);
    const std::vector<RolloutTarget> listed = listRolloutTargets(proposed, status, {});
    for (const control::NodeRow &row : status.nodes) {
        if (row.link == u"up"
            && std::ranges::count(listed, row.id, &RolloutTarget::machineName) == 0)
            printNote(forSelectedInstance(
                u"%1 is not in the new file, but still runs; run 'clustd leave' there"_s)
                          .arg(row.id));
    }
}

/// Reads the status again, because the master may have failed while the user answered a prompt.
Result<void> checkRemovalsUnlessForced(
    const config::Config &proposed, OwnDaemonAccess &daemon, const Arguments &arguments)
{
    if (arguments.isSet(u"force"_s))
        return {};
    const Result<control::ClusterStatus> status = daemon.status();
    return status ? checkRemovalsHaveMaster(proposed, *status) : fail(status.error());
}

/// Returns the ids of the unstated risks that the cluster already has. The daemon knows them even
/// if the file was edited in place. A daemon of an earlier release does not, so the file counts.
QStringList existingRisks(const config::Config &proposed)
{
    if (const Result<QCborMap> reply = OwnDaemonAccess(proposed).request(u"unstated_risks"_s))
        return toStringListFromCbor(reply->value(u"risks"_s));
    return config::idsOf(config::unstatedRisks(config::loadConfig(proposed.file).asFarAsRead));
}

/// Waits for the first results of the drivers @p added, and returns a sentence for each problem.
QStringList awaitAddedDrivers(const QStringList &added, OwnDaemonAccess &daemon)
{
    if (added.isEmpty())
        return {};
    // A program may exit right after its start, and the other machines need time to report.
    const QDeadlineTimer settled(std::chrono::milliseconds(1500));
    AddedDriversReport found;
    const auto isDecided = [&] {
        const control::ClusterStatus status = daemon.status().value_or(control::ClusterStatus());
        found = judgeAddedDrivers(added, status);
        return !status.master || (found.pending.isEmpty() && settled.hasExpired());
    };
    static_cast<void>(waitUnlessInterrupted(isDecided, std::chrono::seconds(10)));
    QStringList problems = found.failures;
    if (!problems.isEmpty())
        problems += u"correct the new driver, or remove it and apply again"_s;
    for (const QString &name : std::as_const(found.pending))
        problems
            += forSelectedInstance(u"the new driver %1 has not started yet; see 'clustd status'"_s)
                   .arg(name);
    return problems;
}

ExitCode executeApply(const Arguments &arguments)
{
    const Result<QString> file = config::findConfigFile(arguments.config());
    if (!file)
        return report(file.error(), arguments);
    if (arguments.isSet(u"receive"_s))
        return serveRemoteApply(*file);
    const QString source = arguments.positional(0);
    const config::Loaded read = config::loadConfig(source.isEmpty() ? *file : source);
    // If the user named a new configuration file, parse its text again under the path of the
    // installed configuration. Relative paths in it then resolve as they will after `apply`.
    config::Loaded loaded = source.isEmpty() || read.yaml.isEmpty() || read.isOfOthers
        ? read
        : config::parseConfig(read.yaml, *file);
    config::refuseExceededLimits(loaded);
    if (loaded.config && !config::unstatedRisks(*loaded.config).empty())
        config::refuseUnstatedRisks(loaded, existingRisks(*loaded.config));
    if (!loaded.config) {
        refuse(loaded, arguments);
        return ExitCode::Config;
    }
    printWarnings(loaded);
    printObstacleOfServices(*loaded.config);
    for (const Finding &one : examineSandbox(*loaded.config))
        printNote(u"warning: %1; %2"_s.arg(one.what, one.remedy));
    const QString path = loaded.config->file;
    OwnDaemonAccess daemon(*loaded.config);
    const Result<QJsonObject> offer = buildConfigValidationRequest(loaded);
    const Result<control::ClusterStatus> status = offer ? daemon.status() : fail(offer.error());
    if (!status)
        return report(status.error(), arguments);
    std::vector<RolloutTarget> targets
        = listRolloutTargets(*loaded.config, *status, arguments.values(u"without"_s));
    if (loaded.config->cluster.election == config::ElectionMode::Etcd
        && !confirmSendingSecretToHosts(targets, arguments))
        return ExitCode::Failed;
    if (const Result<void> areUp = checkHostsAreUp(targets); !areUp)
        return report(areUp.error(), arguments);
    ConfigApplySession localSession(path, daemon, examineLastNets);
    QStringList names;
    for (RolloutTarget &target : targets) {
        names += target.machineName;
        if (target.uri.isEmpty()) {
            target.sendRequest = [&localSession](const QJsonObject &question) {
                return localSession.handleRequest(question);
            };
            continue;
        }
        // Connections are opened on first use, one at a time, since each may ask for a password.
        target.sendRequest
            = [&arguments, path, host = target.uri.host(), ssh = std::shared_ptr<SshCommand>()](
                  const QJsonObject &question) mutable {
                  if (!ssh)
                      ssh = std::make_shared<SshCommand>(readSshOptions(arguments), host, path,
                          QStringList{u"apply"_s, u"--receive"_s});
                  return ssh->sendRequest(question);
              };
    }
    ConfigValidationResult check = validateConfigOnTargets(targets, *offer);
    // Replace the join key on request, or when the cluster secret changes. The secret may be
    // changing because a `clustd join` command has leaked, and every such command also contains the
    // join key.
    if (offer->contains(u"key"_s) && check.refusals.isEmpty()
        && (arguments.isSet(u"new-join-key"_s)
            || check.changedConfigKeys.contains(u"cluster.secret"_s))) {
        check = validateConfigOnTargets(
            targets, buildConfigValidationRequest(loaded, true).value_or(*offer));
        check.changeDescriptions
            += u"the join key is replaced, so earlier join commands no longer work"_s;
    }
    // Refuse if the file has been edited since this command read it. ConfigApplySession detects
    // edits that are made after this point.
    if (source.isEmpty() && config::loadConfig(path).yaml != loaded.yaml)
        check.refusals += Error{{}, path, u"was changed while apply was running"_s, {}};
    const QStringList &changes = check.changeDescriptions;
    for (const Error &refusal : check.refusals)
        printNote(refusal.text());
    if (!check.refusals.isEmpty())
        return report(
            {ErrorCode::Refused, {}, u"the configuration was not applied on any machine"_s,
                u"correct this and apply again; --without ID leaves out a machine that "
                u"is down"_s},
            arguments);
    if (!arguments.isJson())
        printOut(changes.isEmpty() ? u"no setting changes\n"_s : changes.join(u'\n') + u'\n');
    noteSideEffects(*loaded.config, *status);
    const bool isDryRun = arguments.isSet(u"dry-run"_s);
    if (!isDryRun && !changes.isEmpty()
        && !Questions(arguments).askYesOrNo(u"Apply on %1?"_s.arg(names.join(u", "_s)), true))
        return ExitCode::Failed;
    if (const Result<void> allowed = checkRemovalsUnlessForced(*loaded.config, daemon, arguments);
        !allowed)
        return report(allowed.error(), arguments);
    const DeferredSignals deferred;
    if (!isDryRun) {
        Unfinished record(path, Unfinished::Kind::Apply);
        record.setLine(typedLine());
        const Result<void> done = runRollout(targets, check, record);
        storeJoinKeyOrWarn(localSession);
        if (!done)
            return report(done.error(), arguments);
    }
    const QStringList problems = isDryRun
        ? QStringList()
        : awaitAddedDrivers(listAddedDrivers(*loaded.config, *status), daemon);
    if (arguments.isJson())
        printJson({{u"schema"_s, control::kSchema}, {u"ok"_s, true}, {u"dry_run"_s, isDryRun},
            {u"changes"_s, QJsonArray::fromStringList(changes)},
            {u"machines"_s, QJsonArray::fromStringList(names)}});
    else
        printNote(
            isDryRun ? u"dry run: nothing was changed"_s : u"applied on "_s + names.join(u", "_s));
    for (const QString &problem : problems)
        printNote(u"warning: "_s + problem);
    return ExitCode::Done;
}

} // namespace

Command applyCommand()
{
    return {.name = u"apply"_s,
        .summary = u"Apply a changed configuration on all machines, or on none"_s,
        .details
        = u"Without FILE, the command applies the configuration file of this machine. It "
          u"connects to the other machines over SSH, validates the file on each of them "
          u"and shows the changes. It then installs and reloads the file, on the master "
          u"last. If one machine refuses the file, all machines keep the previous "
          u"configuration. The previous file is saved as config.yml.old. Exit code 7 means "
          u"that the command did not finish; run it again to complete it."_s,
        .argumentsSyntax = u"[FILE]"_s,
        .argumentsMax = 1,
        .options = sshOptions()
            + QList<QCommandLineOption>{{u"without"_s, u"Skip this machine. May be repeated."_s,
                                            u"ID"_s},
                {u"new-join-key"_s,
                    u"Replace the key that authenticates joining and leaving. Rotating the secret "
                    u"also replaces it."_s},
                {u"force"_s,
                    u"Remove a machine with replicated data even if there is no master."_s},
                {u"dry-run"_s, u"Validate the file and show the changes without applying them."_s},
                Questions::yesOption()},
        .repeatableOptions = {u"without"_s},
        .isLocal = true,
        .run = executeApply};
}

} // namespace clustd::daemon
