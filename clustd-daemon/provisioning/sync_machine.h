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

    /// Errors: Refused, System.
    [[nodiscard]] static Result<SyncMachine> open(const config::Config &config);

    /// Returns what only machine @p id of this cluster can answer, and only with the same `files`.
    [[nodiscard]] QString proofFor(const QString &nonce, const QString &id) const;
    [[nodiscard]] QByteArray transferFile(qsizetype position) const;

    config::Config config;
    files::DigestKey key;
    files::SyncStore store;
    std::vector<files::ScannedTree> trees;
    files::Manifest manifest;
    files::FileHistory history; ///< It includes the present versions, which may not be stored yet.
};

} // namespace clustd::provisioning
