#include "provisioning/sync_machine.h"

#include "files/file_installer.h"

#include <QFile>

namespace clustd::provisioning {

using namespace Qt::Literals::StringLiterals;

Result<SyncMachine> SyncMachine::open(const config::Config &config)
{
    constexpr std::chrono::seconds kLockPatience{10};
    if (config.cluster.role == election::MachineRole::Witness)
        return fail(ErrorCode::Refused, {}, u"a witness neither sends nor receives files"_s,
            u"use a machine that runs the service"_s);
    if (config::listedPaths(config).empty())
        return fail(ErrorCode::Refused, config.file, u"no driver has the key 'files'"_s,
            u"add the lines that 'clustd doctor' prints, and run 'clustd apply'"_s);
    const Result<files::DigestKey> key = files::DigestKey::of(config.cluster);
    Result<files::SyncStore> store
        = key ? files::SyncStore::open(config.stateDir, kLockPatience) : fail(key.error());
    if (!store)
        return fail(store.error());
    files::removeLeftovers(*store);
    std::vector<files::ScannedTree> trees = files::FileScanner().scan(config);
    const Result<files::Manifest> manifest = files::mergeTrees(trees);
    if (!manifest)
        return fail(manifest.error());
    files::FileHistory history = store->history();
    history.record(trees);
    return SyncMachine{
        config, *key, std::move(*store), std::move(trees), *manifest, std::move(history)};
}

QString SyncMachine::proofFor(const QString &nonce, const QString &id) const
{
    QStringList parts;
    for (const files::DigestRow &row : files::digestsOf(trees, key))
        parts += row.basis;
    return key.sign("receiver", (QStringList{id, parts.join(u' '), nonce}).join(u'\n').toUtf8());
}

QByteArray SyncMachine::transferFile(qsizetype position) const
{
    return QFile::encodeName(store.path(kTransferDirectory)) + '/' + QByteArray::number(position);
}

} // namespace clustd::provisioning
