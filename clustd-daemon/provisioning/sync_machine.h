#pragma once

#include "files/file_digests.h"
#include "files/sync_store.h"

namespace clustd::provisioning {

/// One machine's listed files, locked and read for `clustd sync`. Thread: main; blocks.
struct SyncMachine
{
    /// The subdirectory of the store through which the contents travel. Each file there is named
    /// after the position of its change in the plan, so that rsync never sees a user's name or
    /// link.
    static constexpr QLatin1StringView kTransferDirectory{"transfer"};

    /// Errors: Usage, Refused, System.
    /// @param selection the listed paths to work on; all if it is empty
    [[nodiscard]] static Result<SyncMachine> open(
        const config::Config &config, const QStringList &selection = {});

    /// Moves those of `trees` that have changed since open() to `unreadable`, so that a certificate
    /// and its key do not come from different renewals. Returns whether there were any.
    bool skipChangedPaths();

    /// Returns what only machine @p id of this cluster can answer, and only with the same `files`.
    [[nodiscard]] QString proofFor(const QString &nonce, const QString &id) const;
    [[nodiscard]] QByteArray transferFile(qsizetype position) const;

    config::Config config;
    files::DigestKey key;
    files::SyncStore store;
    files::FileHistory history = {}; ///< It includes the present versions, even if not stored yet.
    QStringList bases = {}; ///< See files::DigestRow::basis; for all listed paths.
    std::vector<files::ScannedTree> trees = {}; ///< The selected paths that are readable.
    files::Manifest manifest = {}; ///< The entries of `trees`.
    std::map<QByteArray, Error> unreadable = {}; ///< The selected paths that are not.
};

} // namespace clustd::provisioning
