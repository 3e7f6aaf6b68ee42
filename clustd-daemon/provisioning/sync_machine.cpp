#include "provisioning/sync_machine.h"

#include "files/file_installer.h"
#include "util/find_by.h"

#include <QDir>
#include <QFile>

#include <algorithm>

namespace clustd::provisioning {

using namespace Qt::Literals::StringLiterals;

namespace {

void selectReadable(SyncMachine &machine, const std::vector<files::ScannedTree> &trees)
{
    for (const files::ScannedTree &tree : trees) {
        if (!tree.entries)
            machine.unreadable.emplace(tree.listed.path, tree.entries.error());
    }
    machine.trees = files::readableTrees(trees);
    machine.manifest = *files::mergeTrees(machine.trees);
    for (auto &[path, state] : machine.manifest)
        state.hasAcl = files::hasAcl(path);
}

Result<void> checkUnchanged(const files::Manifest &before, const files::ScannedTree &now)
{
    if (!now.entries)
        return fail(now.entries.error());
    files::Manifest both = *now.entries;
    both.insert(before.begin(), before.end());
    for (const auto &entry : both) {
        if (files::stateIn(*now.entries, entry.first) != files::stateIn(before, entry.first))
            return fail(ErrorCode::Refused, files::shownPath(entry.first),
                u"has changed in the meantime"_s,
                u"run the command again; if it keeps changing, add an exception to 'files'"_s);
    }
    return {};
}

} // namespace

Result<SyncMachine> SyncMachine::open(const config::Config &config, const QStringList &selection)
{
    constexpr std::chrono::seconds kLockPatience{10};
    if (config.cluster.role == election::MachineRole::Witness)
        return fail(ErrorCode::Refused, {}, u"a witness neither sends nor receives files"_s,
            u"use a machine that runs the service"_s);
    if (config::listedPaths(config).empty())
        return fail(ErrorCode::Refused, config.file, u"no driver has the key 'files'"_s,
            u"add the lines that 'clustd doctor' prints, and run 'clustd apply'"_s);
    const std::vector<config::ListedPath> listed = config::listedPaths(config);
    QByteArrayList selected;
    for (const QString &path : selection) {
        selected += QFile::encodeName(QDir::cleanPath(QDir().absoluteFilePath(path)));
        if (findBy(listed, &config::ListedPath::path, selected.last()) == nullptr)
            return fail(ErrorCode::Usage, path, u"is not an entry of 'files'"_s,
                u"name a path as %1 lists it"_s.arg(config.file));
    }
    const Result<files::DigestKey> key = files::DigestKey::of(config.cluster);
    Result<files::SyncStore> store
        = key ? files::SyncStore::open(config.stateDir, kLockPatience) : fail(key.error());
    if (!store)
        return fail(store.error());
    files::removeLeftovers(*store);
    std::vector<files::ScannedTree> trees = files::FileScanner().scan(config);
    SyncMachine machine{config, *key, std::move(*store)};
    machine.history = machine.store.history();
    machine.history.record(trees);
    for (const files::DigestRow &row : files::digestsOf(trees, *key))
        machine.bases += row.basis;
    std::erase_if(trees, [&selected](const files::ScannedTree &tree) {
        return !selected.isEmpty() && std::ranges::none_of(selected, [&](const QByteArray &path) {
            return config::isAtOrBelow(tree.listed.path, path);
        });
    });
    selectReadable(machine, trees);
    return machine;
}

bool SyncMachine::skipChangedPaths()
{
    std::vector<files::ScannedTree> checked = trees;
    for (const files::ScannedTree &now : files::FileScanner().scan(config)) {
        for (files::ScannedTree &then : checked) {
            if (then.listed.path != now.listed.path || then.listed.driver != now.listed.driver)
                continue;
            if (const Result<void> same = checkUnchanged(*then.entries, now); !same)
                then.entries = fail(same.error());
        }
    }
    const std::size_t before = trees.size();
    selectReadable(*this, checked);
    return trees.size() < before;
}

QString SyncMachine::proofFor(const QString &nonce, const QString &id) const
{
    return key.sign("receiver", (QStringList{id, bases.join(u' '), nonce}).join(u'\n').toUtf8());
}

QByteArray SyncMachine::transferFile(qsizetype position) const
{
    return QFile::encodeName(store.path(kTransferDirectory)) + '/' + QByteArray::number(position);
}

} // namespace clustd::provisioning
