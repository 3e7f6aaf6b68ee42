#include "commands/command_table.h"
#include "commands/if_needed.h"
#include "commands/ignore_redundancy.h"
#include "commands/load_config.h"
#include "commands/provisioning_support.h"
#include "commands/questions.h"
#include "control/control_api.h"
#include "control/verdict.h"
#include "output.h"
#include "provisioning/cluster_dissolution.h"
#include "provisioning/deferred_signals.h"
#include "provisioning/host_setup.h"
#include "provisioning/membership.h"
#include "provisioning/secret_removal.h"
#include "util/manual_path.h"

#include <QFile>

#include <cerrno>
#include <map>

#include <sys/stat.h>

namespace clustd::daemon {

using namespace Qt::Literals::StringLiterals;
using namespace provisioning;

namespace {

ExitCode printLeaveOutcome(
    const Result<Departure::Outcome> &outcome, const QString &file, const Arguments &arguments)
{
    if (!outcome)
        return report(outcome.error(), arguments);
    if (!outcome->wasLastMachine)
        printNote(withManualPath(
            u"backups and deleted files may still contain the secret, which controls the cluster. "
            u"If the machine leaves your control, rotate the secret on the others "
            u"(/usr/share/doc/clustd/SECURITY.md)"_s));
    for (const QString &warning : outcome->secretWarnings)
        printNote(warning);
    const QString earlier = file + u".old"_s;
    if (arguments.isJson())
        printJson({{u"schema"_s, control::kSchema}, {u"ok"_s, outcome->doServicesWorkWithoutClustd},
            {u"changed"_s, true}, {u"last"_s, outcome->wasLastMachine},
            {u"file"_s, outcome->renamedConfigPath}});
    else
        printOut(u"This machine has left. Its configuration is kept as %1%2%3\n"_s.arg(
            outcome->renamedConfigPath,
            QFile::exists(earlier) ? u", an earlier one as "_s + earlier : QString(),
            outcome->renamedConfigPath == file ? QString() : u", without the secret"_s));
    return outcome->doServicesWorkWithoutClustd ? ExitCode::Done : ExitCode::Failed;
}

/// Handles `leave` when there is no configuration file. Finishes an interrupted `leave`, or undoes
/// an interrupted `init` or `join`. Returns nothing if no command was interrupted.
std::optional<ExitCode> leaveWithoutConfigFile(const QString &file, const Arguments &arguments)
{
    if (const std::optional<Departure::Outcome> outcome
        = Departure::resumeLeaveIfConfigRenamed(file))
        return printLeaveOutcome(*outcome, file, arguments);
    const Result<bool> wasAbandoned = HostSetup::undoInterruptedSetup(file);
    if (!wasAbandoned)
        return report(wasAbandoned.error(), arguments);
    if (!*wasAbandoned)
        return std::nullopt;
    const std::optional<config::Instance> instance = config::Instance::ofFile(file);
    config::Config withoutFile;
    withoutFile.stateDir = instance ? instance->stateFolder() : QString();
    // A member that has lost only its configuration still needs its join key.
    if (instance && storedVoters(withoutFile).isEmpty())
        QFile::remove(withoutFile.stateDir + u'/' + QLatin1StringView(runner::kJoinKeyFileName));
    for (const QString &warning : removeKeptSecrets(file, withoutFile.stateDir))
        printNote(warning);
    printNote(u"the unfinished set-up was rolled back; the system starts the services again"_s);
    if (arguments.isJson())
        printJson({{u"schema"_s, control::kSchema}, {u"ok"_s, true}, {u"changed"_s, true},
            {u"last"_s, false}});
    return ExitCode::Done;
}

/// Whether this machine has left the cluster of @p file, or has never joined it.
bool hasLeftOrNeverJoined(const QString &file)
{
    if (isMembershipUnfinished(file))
        return false;
    // Treat the file as missing only on ENOENT. It may exist although this user cannot access it.
    struct stat info = {};
    if (::lstat(QFile::encodeName(file).constData(), &info) == 0 || errno != ENOENT) {
        // The file may be a restored FILE.left, which is invalid because it lacks the secret.
        const config::Loaded existing = loadFile(file, Uses::State);
        return !existing.isOfOthers && hasLeftCluster(existing.asFarAsRead)
            && !OwnDaemonAccess(existing.asFarAsRead).isRunning();
    }
    const std::optional<config::Instance> instance = config::Instance::ofFile(file);
    if (!instance)
        return true;
    config::Config withoutFile;
    withoutFile.stateDir = instance->stateFolder();
    if (storedVoters(withoutFile).isEmpty())
        return true;
    printNote(u"%1 is missing, but %2 shows that this machine is still a member; restore the "
              u"file from another machine"_s.arg(file, withoutFile.stateDir));
    return false;
}

ExitCode dissolveCluster(const config::Config &config, DaemonAccess &daemon,
    const Departure::Options &options, const Arguments &arguments)
{
    std::map<QString, SshCommand> connections;
    const auto ask = [&](const QString &host, const QJsonObject &question) {
        return connections
            .try_emplace(host, readSshOptions(arguments), host, config.file,
                QStringList{u"leave"_s, u"--receive"_s})
            .first->second.sendRequest(question);
    };
    ClusterDissolution end(config, daemon, ask, options);
    if (const Result<void> checked = end.checkPreconditions(); !checked)
        return report(checked.error(), arguments);
    QStringList consequences = Departure::describeClusterDissolution(config);
    if (!config.cluster.machines.empty())
        consequences
            += u"on the other machines, clustd and its services stop, except for enabled units with 'run_on: all'"_s;
    if (!Questions(arguments).confirm(consequences))
        return ExitCode::Failed;
    const DeferredSignals deferred;
    return printLeaveOutcome(end.run(), config.file, arguments);
}

/// R9. A departure that has begun may always finish, and the last machine keeps its data in use.
Result<void> checkRedundancyForLeave(
    const QString &file, DaemonAccess &daemon, const Arguments &arguments)
{
    if (arguments.isSet(kIgnoreRedundancy) || arguments.isSet(u"force"_s)
        || isMembershipUnfinished(file) || !daemon.isRunning())
        return {};
    const Result<control::ClusterStatus> status = daemon.status();
    if (status && status->nodes.size() > 1 && !status->redundancyGap.isEmpty())
        return fail(ErrorCode::Refused, {}, control::redundancyRefusal(*status));
    return {};
}

ExitCode executeLeave(const Arguments &arguments)
{
    const QString file = meantConfigFile(arguments);
    if (arguments.isSet(u"receive"_s)) {
        OwnDaemonAccess daemon(loadFile(file, Uses::State).asFarAsRead);
        RemoteLeaveHandler departure(file, daemon);
        serveRequestsFromStdin(
            [&](const QJsonObject &question) { return departure.handleRequest(question); });
        return ExitCode::Done;
    }
    const Result<CommandLock> lock = CommandLock::acquire(file);
    if (!lock && lock.error().code == ErrorCode::Refused)
        return report(lock.error(), arguments);
    if (const std::optional<ExitCode> code
        = lock ? leaveWithoutConfigFile(file, arguments) : std::nullopt)
        return *code;
    if (arguments.isSet(u"if-needed"_s) && hasLeftOrNeverJoined(file))
        return reportUnchanged(
            u"this machine is not a member of a cluster"_s, arguments, {{u"last"_s, false}});
    const std::optional<config::Config> config = loadConfigFor(arguments, Uses::State);
    if (!config)
        return ExitCode::Config;
    if (!lock)
        return report(lock.error(), arguments);

    OwnDaemonAccess daemon(*config);
    const Departure::Options options{.force = arguments.isSet(u"force"_s)
            ? Departure::ForcedLeaveMode::EvenWithoutApproval
            : Departure::ForcedLeaveMode::None,
        .retryCommandLine = typedLine(),
        .reportProgress = printNote};
    if (arguments.isSet(u"all"_s))
        return dissolveCluster(*config, daemon, options, arguments);
    if (const auto redundant = checkRedundancyForLeave(config->file, daemon, arguments); !redundant)
        return report(redundant.error(), arguments);
    Departure departure(*config, daemon, options);
    const Result<Departure::Plan> plan = departure.createPlan();
    if (!plan)
        return report(plan.error(), arguments);
    if (!Questions(arguments).confirm(departure.describeConsequences(*plan)))
        return ExitCode::Failed;
    // The prompt may have been open for a long time.
    if (const auto redundant = checkRedundancyForLeave(config->file, daemon, arguments); !redundant)
        return report(redundant.error(), arguments);
    const DeferredSignals deferred;
    return printLeaveOutcome(departure.run(*plan), config->file, arguments);
}

} // namespace

Command leaveCommand()
{
    return {.name = u"leave"_s,
        .summary = u"Remove this machine from its cluster"_s,
        .details
        = u"This command undoes 'clustd init' or 'clustd join'. If this machine is master, "
          u"it switches over first. The other machines remove it from their configuration, "
          u"and clustd stops permanently on this machine. On the last machine of a "
          u"cluster, the services keep running and the system starts them as it did before "
          u"clustd; a database restarts once. On all other machines, the services stay "
          u"stopped. Exit code 7 means that the command did not finish; run it again to "
          u"complete it."_s,
        .options
        = QList<
              QCommandLineOption>{{u"all"_s,
                                      u"Dissolve the cluster: first remove all other machines, over SSH."_s},
              {u"force"_s,
                  u"Leave even if the other machines cannot be reached. This can cause downtime, "
                  u"or the loss of data that only this machine has."_s},
              ignoreRedundancyOption(), ifNeededOption(), Questions::yesOption()}
            + sshOptions(),
        .isLocal = true,
        .run = executeLeave};
}

} // namespace clustd::daemon
