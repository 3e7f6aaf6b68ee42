#include "commands/command_table.h"
#include "commands/load_config.h"
#include "commands/provisioning_support.h"
#include "commands/questions.h"
#include "config/config_text.h"
#include "drivers/contract/system_programs.h"
#include "output.h"
#include "provisioning/rollout.h"
#include "provisioning/sync_receiver.h"
#include "provisioning/sync_services.h"
#include "provisioning/sync_target.h"
#include "selected_instance.h"
#include "util/and_then.h"
#include "util/find_by.h"

#include <QDateTime>

#include <algorithm>
#include <list>

namespace clustd::daemon {

using namespace Qt::Literals::StringLiterals;
using namespace provisioning;

namespace {

using SyncTargets = std::list<SyncTarget>;

constexpr int kSyncEventsMax = 1000;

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
    SyncMachine &source, const control::ClusterStatus &status, const Arguments &arguments)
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
        isAnyCompared
            = isAnyCompared || (!target.report().error && target.report().skipped.isEmpty());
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
Result<SyncServices::ReloadResult> activateSourceFiles(
    const SyncMachine &source, const SyncServices &services, const QByteArrayList &changed)
{
    return andThen(
        source.store.saveHistory(source.history),
        [&] { return source.store.setUnfinishedBackups({}); },
        [&] { return reloadUnitFiles(changed); }, [&] { return services.reload(changed); });
}

/// Returns when the oldest of the files to send was written, in seconds since 1970, or nothing if
/// there is no change. A deletion has no time, and counts as older than any failure.
std::optional<qint64> oldestChangeTime(const SyncMachine &source, const SyncTargets &targets)
{
    std::optional<qint64> oldest;
    for (const SyncTarget &target : targets) {
        for (const SyncTarget::Change &change : target.report().changes) {
            const files::FileState state = files::stateIn(source.manifest, change.path);
            const qint64 time = state.kind == files::FileState::Kind::Directory
                ? QDateTime::currentSecsSinceEpoch()
                : state.modifiedAt;
            oldest = std::min(oldest.value_or(time), time);
        }
    }
    return oldest;
}

QStringList failedSourceDrivers(
    const SyncMachine &source, const SyncServices &services, const control::ClusterStatus &status)
{
    QStringList senders;
    for (const files::ScannedTree &tree : source.trees)
        senders += tree.listed.driver;
    return services.failedDrivers(status, senders);
}

/// Fails if a driver that is not in @p failedBefore fails soon. A reload may only send a signal, so
/// its success does not show that the service accepts the files.
Result<void> watchReloadedServices(
    const SyncMachine &source, const SyncServices &services, const QStringList &failedBefore)
{
    constexpr std::chrono::milliseconds kWatchMin = std::chrono::seconds(2);
    constexpr std::chrono::milliseconds kWatchMax = std::chrono::seconds(30);
    std::chrono::milliseconds checking{};
    for (const drivers::DriverConfig &driver : source.config.drivers) {
        if (services.runningDrivers.contains(driver.name))
            checking = std::max(checking,
                std::chrono::ceil<std::chrono::milliseconds>(
                    driver.checkInterval * (driver.retries + 1)));
    }
    Result<void> result;
    const auto hasFailed = [&] {
        const Result<control::ClusterStatus> status = OwnDaemonAccess(source.config).status();
        QStringList failed
            = status ? failedSourceDrivers(source, services, *status) : QStringList();
        failed.removeIf([&](const QString &name) { return failedBefore.contains(name); });
        if (!status)
            result = fail(status.error());
        else if (!failed.isEmpty())
            result = fail(ErrorCode::Refused, failed.join(u", "_s),
                u"failed or stopped here after the reload, so nothing was copied"_s,
                u"see 'clustd events', and correct the files; to get the previous ones back, begin "
                u"with 'clustd sync --dry-run' on another machine"_s);
        return !result;
    };
    return drivers::waitUntil(hasFailed, std::min(kWatchMin + checking, kWatchMax))
        ? result
        : Result<void>();
}

QJsonObject syncReportJson(const SyncTarget::Report &result)
{
    const QString error = result.error ? result.error->text() : result.skipped.join(u'\n');
    QJsonArray changes;
    for (const SyncTarget::Change &change : result.changes)
        changes += QJsonObject{{u"path"_s, QString::fromUtf8(change.path)},
            {u"action"_s, change.action}, {u"conflict"_s, change.isConflict}};
    return {{u"id"_s, result.machine}, {u"ok"_s, error.isEmpty()}, {u"changes"_s, changes},
        {u"reachable"_s, !result.error || result.error->code != ErrorCode::Unreachable},
        {u"error"_s, error}, {u"backup"_s, result.backup},
        {u"notes"_s, QJsonArray::fromStringList(result.notes)}};
}

QStringList syncReportLines(const SyncTarget::Report &result)
{
    if (result.error)
        return result.skipped + QStringList{forSelectedInstance(result.error->text())};
    if (!result.backup.isEmpty())
        return QStringList{u"updated; the previous files are in "_s + result.backup} + result.notes
            + result.skipped;
    if (!result.skipped.isEmpty())
        return result.notes + result.skipped;
    return QStringList{result.changes.empty() ? u"has the same files"_s
                                              : u"not changed, because this is a dry run"_s}
    + result.notes;
}

ExitCode reportSync(const SyncMachine &source, QStringList ownNotes, const SyncTargets &targets,
    const Arguments &arguments)
{
    const QString self = QString::fromStdString(source.config.cluster.id.value());
    ExitCode code = source.unreadable.empty() ? ExitCode::Done : ExitCode::Failed;
    for (const auto &[path, error] : source.unreadable)
        ownNotes += u"%1 is skipped: %2"_s.arg(files::shownPath(path), error.text());
    QJsonArray machines;
    QString text;
    for (const QString &note : std::as_const(ownNotes))
        text += u"%1: %2\n"_s.arg(self, note);
    for (const SyncTarget &target : targets) {
        const SyncTarget::Report &result = target.report();
        machines += syncReportJson(result);
        for (const QString &line : syncReportLines(result))
            text += u"%1: %2\n"_s.arg(result.machine, line);
        if (!result.skipped.isEmpty())
            code = ExitCode::Failed;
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
    Result<SyncMachine> source = SyncMachine::open(config, arguments.positional());
    const Result<control::ClusterStatus> status
        = source ? OwnDaemonAccess(config).status() : fail(source.error());
    if (!status)
        return report(status.error(), arguments);
    if (source->trees.empty())
        return report(source->unreadable.begin()->second, arguments);
    if (!source->store.unfinishedBackups().isEmpty() && !arguments.isSet(u"force"_s))
        return report(
            {ErrorCode::Refused, {},
                u"a copy to this machine was interrupted, so its files may be a mixture"_s,
                u"run 'clustd sync' again on the machine that sent them, or check the files and preview the copy from here with --dry-run --force"_s},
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
    if (const std::optional<qint64> oldest = oldestChangeTime(*source, targets)) {
        services.crashedDrivers
            = driversCrashedSince(OwnDaemonAccess(config)
                                      .request(u"events"_s, {{u"limit"_s, kSyncEventsMax}})
                                      .value_or(QCborMap()),
                status->self, *oldest);
        if (const QStringList failed = failedSourceDrivers(*source, services, *status);
            !failed.isEmpty() && !arguments.isSet(u"force"_s))
            return report(
                {ErrorCode::Refused, failed.join(u", "_s),
                    u"has failed on this machine, so its files may be faulty and are not copied"_s,
                    u"to get working files, begin with 'clustd sync --dry-run' on a machine where "
                    u"it "
                    u"works; if you know that these are right, preview the copy with --dry-run --force"_s},
                arguments);
    }
    if (arguments.isSet(u"dry-run"_s))
        return reportSync(*source, notes, targets, arguments);
    QStringList names;
    for (const SyncTarget &target : targets) {
        if (!target.report().error && !target.report().changes.empty())
            names += target.report().machine;
    }
    if (!names.isEmpty()
        && !Questions(arguments).askYesOrNo(
            u"Change these files on %1?"_s.arg(names.join(u", "_s)), true))
        return ExitCode::Failed;
    source->skipChangedPaths();
    if (source->trees.empty())
        return report(source->unreadable.begin()->second, arguments);
    for (SyncTarget &target : targets)
        target.updatePlan();
    services.reportsRestarts = !names.isEmpty();
    const Result<SyncServices::ReloadResult> reloaded
        = activateSourceFiles(*source, services, pathsToReloadHere(*source, targets));
    if (!reloaded)
        return report(reloaded.error(), arguments);
    if (!names.isEmpty() && reloaded->hasReloaded) {
        if (const Result<void> stayed = watchReloadedServices(
                *source, services, failedSourceDrivers(*source, services, *status));
            !stayed)
            return report(stayed.error(), arguments);
    }
    for (SyncTarget &target : targets)
        target.install(driversRunningOn(target.report().machine, *status));
    return reportSync(*source, notes + reloaded->notes, targets, arguments);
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
          u"SSH, or only those that you name. It lists the changes first, and keeps what it "
          u"replaces or deletes. It "
          u"restores a machine on which a preflight command then fails. It reloads the "
          u"services, but restarts none. It copies nothing if a service has failed here. Exit code "
          u"1 means that a machine has a conflict "
          u"or an error, and 4 that one was unreachable. The other machines are still updated."_s,
        .argumentsSyntax = u"[PATH...]"_s,
        .argumentsMax = 64,
        .options = sshOptions()
            + QList<QCommandLineOption>{{u"without"_s, u"Skip this machine. May be repeated."_s,
                                            u"ID"_s},
                {u"force"_s,
                    u"Also overwrite changes that this machine has never had, and copy although a service has failed here."_s},
                {u"dry-run"_s, u"List the changes without making them."_s}, Questions::yesOption()},
        .repeatableOptions = {u"without"_s},
        .isLocal = true,
        .run = executeSync};
}

} // namespace clustd::daemon
