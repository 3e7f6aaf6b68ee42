#include "commands/command_table.h"
#include "commands/load_config.h"
#include "commands/provisioning_support.h"
#include "commands/questions.h"
#include "config/config_text.h"
#include "output.h"
#include "provisioning/rollout.h"
#include "provisioning/sync_receiver.h"
#include "provisioning/sync_services.h"
#include "provisioning/sync_target.h"
#include "selected_instance.h"
#include "util/and_then.h"
#include "util/find_by.h"

#include <algorithm>
#include <list>

namespace clustd::daemon {

using namespace Qt::Literals::StringLiterals;
using namespace provisioning;

namespace {

using SyncTargets = std::list<SyncTarget>;

QStringList driversRunningOn(const QString &id, const control::ClusterStatus &status)
{
    QStringList names;
    if (const control::NodeRow *node = status.find(id)) {
        for (const control::DriverRow &row : node->drivers) {
            if (row.isUp())
                names += row.name;
        }
    }
    return names;
}

SyncTargets planSync(
    const SyncMachine &source, const control::ClusterStatus &status, const Arguments &arguments)
{
    SyncTargets targets;
    for (const RolloutTarget &machine :
        listRolloutTargets(source.config, status, arguments.values(u"without"_s))) {
        const auto *entry
            = findBy(source.config.cluster.machines, &config::Machine::uri, machine.uri);
        const control::NodeRow *row = status.find(machine.machineName);
        if (machine.uri.isEmpty() || (entry && entry->role == election::MachineRole::Witness)
            || (row && row->role == u"witness"))
            continue;
        SyncTarget &target = targets.emplace_back(
            source, readSshOptions(arguments), machine.machineName, machine.uri);
        target.plan(machine.isConnectedToLocalDaemon, arguments.isSet(u"force"_s));
        for (const SyncTarget::Change &change : target.report().changes) {
            if (!arguments.isJson())
                printOut(u"%1: %2 %3%4\n"_s.arg(machine.machineName, change.action,
                    files::shownPath(change.path),
                    change.isConflict ? u" (conflict)"_s : QString()));
        }
    }
    return targets;
}

/// Returns the paths that may have changed on this machine since its services read them.
QByteArrayList pathsToReloadHere(const SyncMachine &source, const SyncTargets &targets)
{
    QByteArrayList paths;
    bool isAnyCompared = false;
    for (const SyncTarget &target : targets) {
        isAnyCompared = isAnyCompared || !target.report().error;
        for (const SyncTarget::Change &change : target.report().changes)
            paths += change.path;
    }
    // A renewed certificate must take effect even if all other machines are down.
    if (!isAnyCompared && paths.isEmpty()) {
        for (const auto &entry : source.manifest)
            paths += entry.first;
    }
    return paths;
}

/// Stores the history and reloads the services here, before any other machine gets the files.
Result<QStringList> activateSourceFiles(
    const SyncMachine &source, const SyncServices &services, const QByteArrayList &changed)
{
    // A certificate and its key must not come from different renewals.
    if (files::mergeTrees(files::FileScanner().scan(source.config)).value_or(files::Manifest())
        != source.manifest)
        return fail(ErrorCode::Refused, {},
            u"the files have changed in the meantime, so nothing was copied"_s,
            u"run the command again"_s);
    return andThen(
        source.store.saveHistory(source.history),
        [&] { return source.store.setUnfinishedBackups({}); },
        [&] { return reloadUnitFiles(changed); }, [&] { return services.reload(changed); });
}

QJsonObject syncReportJson(const SyncTarget::Report &result)
{
    QJsonArray changes;
    for (const SyncTarget::Change &change : result.changes)
        changes += QJsonObject{{u"path"_s, QString::fromUtf8(change.path)},
            {u"action"_s, change.action}, {u"conflict"_s, change.isConflict}};
    return {{u"id"_s, result.machine}, {u"ok"_s, !result.error}, {u"changes"_s, changes},
        {u"reachable"_s, !result.error || result.error->code != ErrorCode::Unreachable},
        {u"error"_s, result.error ? result.error->text() : QString()}, {u"backup"_s, result.backup},
        {u"notes"_s, QJsonArray::fromStringList(result.notes)}};
}

QStringList syncReportLines(const SyncTarget::Report &result)
{
    if (result.error)
        return {forSelectedInstance(result.error->text())};
    if (!result.backup.isEmpty())
        return QStringList{u"updated; the previous files are in "_s + result.backup} + result.notes;
    return QStringList{result.changes.empty() ? u"has the same files"_s
                                              : u"not changed, because this is a dry run"_s}
    + result.notes;
}

ExitCode reportSync(const QString &self, const QStringList &ownNotes, const SyncTargets &targets,
    const Arguments &arguments)
{
    ExitCode code = ExitCode::Done;
    QJsonArray machines;
    QString text;
    for (const QString &note : ownNotes)
        text += u"%1: %2\n"_s.arg(self, note);
    for (const SyncTarget &target : targets) {
        const SyncTarget::Report &result = target.report();
        machines += syncReportJson(result);
        for (const QString &line : syncReportLines(result))
            text += u"%1: %2\n"_s.arg(result.machine, line);
        if (result.error && code != ExitCode::Failed)
            code = result.error->code == ErrorCode::Unreachable ? ExitCode::Unreachable
                                                                : ExitCode::Failed;
    }
    if (arguments.isJson())
        printJson({{u"schema"_s, control::kSchema}, {u"ok"_s, code == ExitCode::Done},
            {u"dry_run"_s, arguments.isSet(u"dry-run"_s)},
            {u"notes"_s, QJsonArray::fromStringList(ownNotes)}, {u"machines"_s, machines}});
    else
        printOut(text);
    return code;
}

/// Names the listed paths that only other machines have, because the command leaves those alone.
QStringList missingSourceNotes(const SyncTargets &targets)
{
    QStringList notes;
    for (const SyncTarget &target : targets) {
        for (const QString &path : target.report().keptPaths)
            notes += u"%1 is missing or empty here, and stays as it is on %2"_s.arg(
                path, target.report().machine);
    }
    return notes;
}

ExitCode sendFiles(const config::Config &config, const Arguments &arguments)
{
    const Result<SyncMachine> source = SyncMachine::open(config);
    const Result<control::ClusterStatus> status
        = source ? OwnDaemonAccess(config).status() : fail(source.error());
    if (!status)
        return report(status.error(), arguments);
    if (!source->store.unfinishedBackups().isEmpty() && !arguments.isSet(u"force"_s))
        return report(
            {ErrorCode::Refused, {},
                u"a copy to this machine was interrupted, so its files may be a mixture"_s,
                u"run 'clustd sync' again on the machine that sent them, or check the files and add --force"_s},
            arguments);
    for (const QString &id : arguments.values(u"without"_s)) {
        if (status->find(id) == nullptr)
            return report({ErrorCode::Usage, u"--without"_s, u"there is no machine '%1'"_s.arg(id),
                              u"see 'clustd status'"_s},
                arguments);
    }
    SyncServices services{config, driversRunningOn(status->self, *status)};
    if (const Result<void> passed = services.runPreflight(); !passed)
        return report(passed.error(), arguments);

    SyncTargets targets = planSync(*source, *status, arguments);
    const QStringList notes = missingSourceNotes(targets);
    if (arguments.isSet(u"dry-run"_s))
        return reportSync(status->self, notes, targets, arguments);
    QStringList names;
    for (const SyncTarget &target : targets) {
        if (!target.report().error && !target.report().changes.empty())
            names += target.report().machine;
    }
    if (!names.isEmpty()
        && !Questions(arguments).askYesOrNo(
            u"Change these files on %1?"_s.arg(names.join(u", "_s)), true))
        return ExitCode::Failed;
    services.reportsRestarts = !names.isEmpty();
    const Result<QStringList> reloaded
        = activateSourceFiles(*source, services, pathsToReloadHere(*source, targets));
    if (!reloaded)
        return report(reloaded.error(), arguments);
    for (SyncTarget &target : targets)
        target.install(driversRunningOn(target.report().machine, *status));
    return reportSync(status->self, notes + *reloaded, targets, arguments);
}

ExitCode executeSync(const Arguments &arguments)
{
    const Result<QString> file = config::findConfigFile(arguments.config());
    if (!file)
        return report(file.error(), arguments);
    const config::Loaded loaded = loadFile(*file, Uses::State);
    if (!loaded.config) {
        refuse(loaded, arguments);
        return ExitCode::Config;
    }
    if (!arguments.isSet(u"receive"_s))
        return sendFiles(*loaded.config, arguments);
    SyncReceiver receiver(*loaded.config);
    serveRequestsFromStdin(
        [&receiver](const QJsonObject &request) { return receiver.handleRequest(request); });
    return ExitCode::Done;
}

} // namespace

Command syncCommand()
{
    return {.name = u"sync"_s,
        .summary = u"Copy the services' files from this machine to the others"_s,
        .details
        = u"The command copies the paths that the drivers list in 'files', with rsync over "
          u"SSH. It lists the changes first, and keeps what it replaces or deletes. It "
          u"restores a machine on which a preflight command then fails. It reloads the "
          u"services, but restarts none. Exit code 1 means that a machine has a conflict "
          u"or an error, and 4 that one was unreachable. The other machines are still updated."_s,
        .options = sshOptions()
            + QList<QCommandLineOption>{{u"without"_s, u"Skip this machine. May be repeated."_s,
                                            u"ID"_s},
                {u"force"_s, u"Also overwrite changes that this machine has never had."_s},
                {u"dry-run"_s, u"List the changes without making them."_s}, Questions::yesOption()},
        .repeatableOptions = {u"without"_s},
        .isLocal = true,
        .run = executeSync};
}

} // namespace clustd::daemon
