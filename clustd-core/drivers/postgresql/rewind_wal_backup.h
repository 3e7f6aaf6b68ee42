#pragma once

#include "drivers/processes/account.h"

#include <QString>

#include <optional>

namespace clustd::drivers {

/// Protects a replica's WAL files from pg_rewind, which deletes WAL that the primary no longer has,
/// even if the replica needs it to start. While this object exists, it keeps hard links to the WAL
/// files in a separate directory.
///
/// Thread: any. Errors: none; if the links cannot be created, a base backup may become necessary.
class RewindWalBackup
{
public:
    /// @param dataDirectory the data directory, whose server must be stopped
    RewindWalBackup(const QString &dataDirectory, std::optional<Account> owner);
    ~RewindWalBackup();
    Q_DISABLE_COPY_MOVE(RewindWalBackup)

    /// Restores the WAL segments that pg_rewind deleted. Only segments that end at or before
    /// @p divergencePoint are restored, because those are identical on all machines.
    /// @param fileSize the size of one WAL segment in bytes
    void restoreDeletedSegments(quint64 divergencePoint, quint64 fileSize) const;

private:
    const std::optional<Account> m_serverOsAccount;
    QString m_walDirectory;
    QString m_hardLinkDirectory; ///< The directory with the hard links; empty if there is none.
    /// The account with whose privileges m_hardLinkDirectory is created and removed; std::nullopt
    /// means root.
    std::optional<Account> m_hardLinkDirectoryAccount;
};

} // namespace clustd::drivers
