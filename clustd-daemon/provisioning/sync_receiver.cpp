#include "provisioning/sync_receiver.h"

#include "files/file_installer.h"
#include "provisioning/deferred_signals.h"
#include "provisioning/sync_services.h"
#include "util/and_then.h"

#include <algorithm>

namespace clustd::provisioning {

using namespace Qt::Literals::StringLiterals;

SyncReceiver::SyncReceiver(config::Config config)
    : m_config(std::move(config))
{
}

SyncReceiver::~SyncReceiver()
{
    if (m_machine)
        m_machine->store.removeDirectory(SyncMachine::kTransferDirectory);
}

Result<QJsonObject> SyncReceiver::handleRequest(const QJsonObject &request)
{
    const QString step = request[u"step"].toString();
    if (step == u"hello")
        return greet(request);
    if (m_machine && step == u"plan")
        return plan(request);
    if (m_machine && step == u"prepare")
        return prepare();
    if (m_machine && step == u"install")
        return install(request);
    return fail(ErrorCode::Usage, step, u"is not an expected step"_s,
        u"install the same version of clustd on all machines"_s);
}

Result<QJsonObject> SyncReceiver::greet(const QJsonObject &request)
{
    Result<SyncMachine> machine = SyncMachine::open(m_config);
    if (!machine)
        return fail(machine.error());
    m_machine.emplace(std::move(*machine));
    return QJsonObject{{u"ok"_s, true},
        {u"proof"_s,
            m_machine->proofFor(request[u"nonce"].toString(),
                QString::fromStdString(m_config.cluster.id.value()))}};
}

Result<QJsonObject> SyncReceiver::plan(const QJsonObject &request)
{
    m_sourceHistory = files::FileHistory::fromJson(request[u"history"].toObject());
    const files::Manifest source = files::manifestFromJson(request[u"manifest"].toObject());
    // Version 0.10.0 sends no paths, and would not report the skipped ones.
    const bool canSkip = request.contains(u"paths"_s);
    const QJsonArray paths = request[u"paths"].toArray();
    std::vector<config::ListedPath> listed;
    QJsonArray kept;
    for (const auto &[one, entries] : m_machine->trees) {
        if (canSkip && !paths.contains(files::bytesToJson(one.path)))
            continue;
        listed.push_back(one);
        if (files::hasContent(*entries, one.path) && !files::hasContent(source, one.path))
            kept += files::shownPath(one.path);
    }
    m_changes = files::planChanges(listed, source, m_machine->manifest);
    const std::map<QByteArray, Error> obstacles = findObstacles(source);
    QJsonArray skipped;
    for (const auto &obstacle : obstacles) {
        if (!canSkip)
            return fail(obstacle.second);
        skipped
            += u"%1 is skipped: %2"_s.arg(files::shownPath(obstacle.first), obstacle.second.text());
        std::erase_if(listed, [&](const auto &one) { return one.path == obstacle.first; });
        std::erase_if(m_changes, [&](const auto &one) { return one.root == obstacle.first; });
    }
    // The installation reloads the files of an interrupted copy, so it must complete all of them.
    const std::vector<config::ListedPath> all = config::listedPaths(m_config);
    for (const QByteArray &path : files::unfinishedPaths(m_machine->store)) {
        const auto covers = [&path](const config::ListedPath &one) { return one.covers(path); };
        if (std::ranges::any_of(all, covers) && std::ranges::none_of(listed, covers))
            return fail(ErrorCode::Refused, files::shownPath(path),
                u"belongs to an interrupted copy, which this one would not complete"_s,
                skipped.isEmpty() ? u"repeat that copy first"_s : skipped.first().toString());
    }
    QJsonArray changes;
    for (const files::FileChange &change : m_changes)
        changes.append(QJsonArray{files::bytesToJson(change.path), change.action(),
            m_machine->history.isAheadOf(m_sourceHistory, change.path)});
    return QJsonObject{
        {u"ok"_s, true}, {u"changes"_s, changes}, {u"kept"_s, kept}, {u"skipped"_s, skipped}};
}

std::map<QByteArray, Error> SyncReceiver::findObstacles(const files::Manifest &source) const
{
    std::map<QByteArray, Error> obstacles = m_machine->unreadable;
    std::erase_if(obstacles, [&source](const auto &one) {
        return std::ranges::none_of(source,
            [&one](const auto &entry) { return config::isAtOrBelow(one.first, entry.first); });
    });
    const auto wasMountPoint = [this](const QByteArray &path) {
        return m_sourceHistory.wasMountPoint(path) || m_machine->history.wasMountPoint(path);
    };
    for (const files::FileChange &change : m_changes) {
        const Result<void> possible = andThen(files::checkChange(change), [&] {
            return files::checkSideEffects(change, source, m_machine->manifest, wasMountPoint);
        });
        if (!possible)
            obstacles.emplace(change.root, possible.error());
    }
    return obstacles;
}

Result<QJsonObject> SyncReceiver::prepare() const
{
    qint64 bytes = 0;
    for (const files::FileChange &change : m_changes)
        bytes += change.after.size;
    if (const Result<void> made
        = m_machine->store.makeDirectory(SyncMachine::kTransferDirectory, bytes);
        !made)
        return fail(made.error());
    return QJsonObject{
        {u"ok"_s, true}, {u"directory"_s, m_machine->store.path(SyncMachine::kTransferDirectory)}};
}

Result<QJsonObject> SyncReceiver::install(const QJsonObject &request)
{
    const DeferredSignals deferred; // The sender may vanish at any time.
    const files::SyncStore &store = m_machine->store;
    const Result<QString> backup = m_changes.empty() ? QString() : files::backUp(store, m_changes);
    if (!backup)
        return fail(backup.error());
    // These include the changes of an interrupted run, which nothing has tested or reloaded yet.
    const QByteArrayList changed = files::unfinishedPaths(store);
    const SyncServices services{m_config, request[u"running"].toVariant().toStringList()};
    const Result<void> installed = andThen(
        applyChanges(), [&] { return reloadUnitFiles(changed); },
        [&] { return changed.isEmpty() ? Result<void>() : services.runPreflight(); });
    store.removeDirectory(SyncMachine::kTransferDirectory);
    if (!installed)
        return fail(restore(installed.error()));
    // For a service without `preflight`, the reload is the only test.
    const Result<SyncServices::ReloadResult> reloaded = services.reload(changed);
    if (!reloaded) {
        const Error restored = restore(reloaded.error());
        static_cast<void>(
            services.reload(changed)); // Another service may have taken the new files.
        return fail(restored);
    }

    for (const files::FileChange &change : m_changes)
        m_machine->manifest[change.path] = change.after;
    m_machine->history.adopt(m_sourceHistory, m_machine->manifest);
    const Result<void> ended = andThen(
        store.saveHistory(m_machine->history), [&] { return store.setUnfinishedBackups({}); });
    if (!ended)
        return fail(ErrorCode::System, {}, u"the files are in place, but "_s + ended.error().text(),
            u"correct this, and run the command again"_s);
    return QJsonObject{{u"ok"_s, true}, {u"backup"_s, *backup},
        {u"notes"_s, QJsonArray::fromStringList(reloaded->notes)}};
}

Result<void> SyncReceiver::applyChanges() const
{
    qsizetype position = 0;
    for (const files::FileChange &change : m_changes) {
        if (Result<void> applied = files::applyChange(change, m_machine->transferFile(position++));
            !applied)
            return applied;
    }
    return {};
}

Error SyncReceiver::restore(Error cause) const
{
    const files::SyncStore &store = m_machine->store;
    const QByteArrayList changed = files::unfinishedPaths(store);
    const Result<void> restored
        = andThen(files::restoreUnfinished(store), [&] { return reloadUnitFiles(changed); });
    cause.what += restored ? u", so the previous files were restored"_s
                           : u", and the previous files in %1 could NOT be restored (%2)"_s.arg(
                               store.path({}), restored.error().text());
    return cause;
}

} // namespace clustd::provisioning
