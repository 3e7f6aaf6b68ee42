#pragma once

#include "drivers/processes/account.h"
#include "util/result.h"

#include <QByteArray>
#include <QMap>
#include <QString>
#include <QStringList>

#include <optional>
#include <utility>

#include <sys/types.h>

namespace clustd::drivers {

/// Reads and changes files in a PostgreSQL data directory. It does so as the directory's owner.
/// Otherwise that user could create a symbolic link there and make root access any file.
/// Thread: any. Errors: System.
class DataDirectory
{
public:
    DataDirectory(QString path, std::optional<Account> owner)
        : m_path(std::move(path))
        , m_ownerAccount(std::move(owner))
    {
    }

    [[nodiscard]] const QString &path() const { return m_path; }
    [[nodiscard]] const std::optional<Account> &owner() const { return m_ownerAccount; }
    [[nodiscard]] bool hasData() const;

    /// Returns the content of the file @p name in the directory; empty if it cannot be read.
    [[nodiscard]] QByteArray readFile(const QString &name) const;

    /// The content of postmaster.pid.
    struct PostmasterInfo
    {
        pid_t pid = 0;
        quint16 port = 0;
        QString socketDirectory;
        bool isAcceptingConnections = false; ///< Whether the server accepts connections.
    };
    [[nodiscard]] std::optional<PostmasterInfo> readPostmasterInfo() const;
    /// Whether the server that postmaster.pid names is running.
    [[nodiscard]] bool isServerRunning() const;

    /// Whether standby.signal exists, which makes the server a replica. The server removes the file
    /// when it is promoted.
    [[nodiscard]] bool hasStandbySignal() const;
    [[nodiscard]] QString standbySignalPath() const
    {
        return m_path + QStringLiteral("/standby.signal");
    }
    [[nodiscard]] Result<void> setStandbySignal(bool isStandby) const;
    /// Whether this is a restored backup whose point-in-time recovery has not finished
    /// (recovery.signal exists and standby.signal does not).
    [[nodiscard]] bool isPointInTimeRecoveryPending() const;
    /// Removes recovery.signal from the data directory. A replica does not remove that file itself,
    /// and would enter recovery again after its promotion.
    [[nodiscard]] Result<void> removeRecoverySignal() const;
    /// The name of the WAL file at which replay of a base backup starts, according to backup_label;
    /// empty if there is no such label.
    [[nodiscard]] QString backupStartWalFile() const;
    /// The size of a WAL segment, taken from the first file in pg_wal; 0 if there is none.
    [[nodiscard]] quint64 walSegmentSize() const;
    /// The major version in PG_VERSION, such as 15; 0 if the file is missing.
    [[nodiscard]] int majorVersion() const;

    /// The first fields of pg_control (see PostgreSQL's catalog/pg_control.h).
    struct ControlHeader
    {
        static constexpr qint32 kShutDownAsPrimary = 1; ///< DB_SHUTDOWNED
        static constexpr qint32 kShutDownAsReplica = 2; ///< DB_SHUTDOWNED_IN_RECOVERY

        quint64 systemIdentifier = 0;
        quint32 controlVersion = 0;
        quint32 catalogVersion = 0;
        qint32 state = 0;
        qint64 modifiedAt = 0; ///< In seconds since 1970.
        quint64 checkpointLsn = 0;

        [[nodiscard]] bool isShutDown() const
        {
            return state == kShutDownAsPrimary || state == kShutDownAsReplica;
        }
        friend bool operator==(const ControlHeader &, const ControlHeader &) = default;
    };
    [[nodiscard]] std::optional<ControlHeader> readControlHeader() const;
    /// Whether pg_control shows that the primary has written its shutdown checkpoint.
    [[nodiscard]] bool hasShutdownCheckpoint() const { return shutdownCheckpointLsn().has_value(); }
    /// The WAL position at which that checkpoint begins; empty if there is none.
    [[nodiscard]] std::optional<quint64> shutdownCheckpointLsn() const;
    /// The number of WAL files that are waiting to be archived.
    [[nodiscard]] qsizetype unarchivedWalFileCount() const;
    /// The names of the replication slots in the data directory.
    [[nodiscard]] QStringList slotNames() const;

    /// The content of postgresql.auto.conf.
    [[nodiscard]] QByteArray autoConfText() const;
    /// Maps setting names to the values that updateAutoConf() writes to postgresql.auto.conf, as
    /// ALTER SYSTEM does. They take effect at the next start or reload. A null value removes the
    /// setting.
    using AutoConfSettings = QMap<QString, QString>;
    [[nodiscard]] Result<void> updateAutoConf(const AutoConfSettings &values) const;

    /// Removes the password file that earlier releases kept here. A base backup or pg_rewind copies
    /// it from a primary that still runs such a release.
    void removeLegacyPasswordFile() const;
    /// Returns the path of an entry that the owner cannot read, which makes every base backup of
    /// this directory fail; empty if there is none. The files of tables are not checked.
    [[nodiscard]] QString findUnreadableEntry() const;

    /// Creates or replaces files in pg_wal. @p files maps their names to their contents.
    [[nodiscard]] Result<void> writeWalFiles(const QMap<QString, QByteArray> &files) const;
    /// Removes the history file of each timeline after @p currentTimeline that has no WAL in
    /// pg_wal. Such a file can prevent PostgreSQL from starting: the server follows the newest
    /// timeline, and fails if the local data extend past that timeline's branch point.
    void removeUnusedTimelineHistories(quint32 currentTimeline) const;

private:
    [[nodiscard]] QString recoverySignalPath() const
    {
        return m_path + QStringLiteral("/recovery.signal");
    }

    QString m_path;
    std::optional<Account> m_ownerAccount;
};

/// Returns the text of postgresql.auto.conf as DataDirectory::updateAutoConf() would write it.
[[nodiscard]] QByteArray withAutoConfSettings(
    const QByteArray &text, const DataDirectory::AutoConfSettings &values);

/// Chooses the account with which clustd edits @p file. Returns std::nullopt, which means root, if
/// all of these conditions hold:
///
/// - @p file is in the same directory as @p configFile.
/// - No user other than root can modify that directory.
/// - @p file is not a symbolic link.
///
/// Otherwise returns @p owner, the database's user. The conditions prevent that user from making
/// root edit an arbitrary file.
/// @param configFile the path of postgresql.conf, taken from clustd's own configuration
[[nodiscard]] std::optional<Account> chooseFileEditingAccount(
    const QString &file, const QString &configFile, const std::optional<Account> &owner);

/// Changes Debian's start.conf from 'auto' to 'manual', so that the system does not start a second
/// server.
/// @return whether the file was changed
[[nodiscard]] Result<bool> disableDebianAutoStart(
    const QString &startFile, const std::optional<Account> &actingAccount);

/// The pg_hba.conf rules that admit clustd's local connections and the other machines' replicas.
[[nodiscard]] QString requiredHbaRules(const QString &owner);

/// Reads pg_hba.conf, which must exist. It may be larger than the other configuration files.
[[nodiscard]] Result<QByteArray> readHbaText(
    const QString &hbaFile, const std::optional<Account> &actingAccount);

/// Replaces pg_hba.conf atomically, and preserves its mode, its owner and symbolic links to it. If
/// @p actingAccount may not give the file to that owner, it becomes the owner itself.
[[nodiscard]] Result<void> replaceHbaFile(
    const QString &hbaFile, const QByteArray &text, const std::optional<Account> &actingAccount);

/// Adds clustd's rules at the top of pg_hba.conf, unless they are already there.
/// @return whether the file was changed
[[nodiscard]] Result<bool> addRequiredHbaRules(
    const QString &hbaFile, const QString &owner, const std::optional<Account> &actingAccount);

} // namespace clustd::drivers
