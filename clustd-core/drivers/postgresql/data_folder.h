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

/// What lies in and around the data directory of a PostgreSQL server, as its documentation has it.
/// It is read and changed with the rights of its owner, who can lay links there. Thread: any.
/// Errors: System.
class DataFolder
{
public:
    DataFolder(QString path, std::optional<Account> owner)
        : m_path(std::move(path))
        , m_owner(std::move(owner))
    {
    }

    [[nodiscard]] const QString &path() const { return m_path; }
    [[nodiscard]] bool hasData() const;

    /// postmaster.pid
    struct Server
    {
        pid_t pid = 0;
        quint16 port = 0;
        QString socketFolder;
        bool isUp = false; ///< The server takes connections
    };
    [[nodiscard]] std::optional<Server> server() const;
    /// The server of that file runs.
    [[nodiscard]] bool isServed() const;

    /// standby.signal: its server is a replica. The server removes it when it becomes a primary.
    [[nodiscard]] bool isStandby() const;
    [[nodiscard]] QString signalFile() const { return m_path + QStringLiteral("/standby.signal"); }
    [[nodiscard]] Result<void> setStandby(bool isStandby) const;
    /// recovery.signal: a backup that has not recovered to the wanted moment yet.
    [[nodiscard]] bool isRestored() const;
    /// A replica's server leaves the file where it is, and would begin there after its promotion.
    [[nodiscard]] Result<void> endRestore() const;
    /// With which its server begins to replay a copy, by its backup_label: the name of a file of
    /// pg_wal; empty: there is none.
    [[nodiscard]] QString firstWalFile() const;
    /// The size of each file of pg_wal, as the first one that is there.
    [[nodiscard]] quint64 walFileSize() const;
    /// 15; 0: there is none
    [[nodiscard]] int version() const;

    /// By pg_control: its primary has written the checkpoint with which a shutdown ends.
    [[nodiscard]] bool isShutDown() const;
    /// Files of WAL that wait for the archive.
    [[nodiscard]] qsizetype unarchivedCount() const;
    /// The names of its replication slots.
    [[nodiscard]] QStringList slotNames() const;

    /// postgresql.auto.conf
    [[nodiscard]] QByteArray autoConfText() const;
    /// What clustd sets in postgresql.auto.conf, where ALTER SYSTEM does it too. The server is
    /// down, or reads it at the next reload. Null: it is not set there.
    using Own = QMap<QString, QString>;
    [[nodiscard]] Result<void> setOwn(const Own &values) const;

    /// By which the server here shows itself to the master's: it would write a password of its
    /// settings into its log.
    [[nodiscard]] QString passwordFile() const
    {
        return m_path + QStringLiteral("/clustd.passfile");
    }
    [[nodiscard]] Result<void> writePassword(const QByteArray &password) const;

    /// Removes what is known of timelines newer than @p own that this copy has no WAL of: its
    /// server would refuse to start where one of them begins before the end of the data.
    void forgetStrangeTimelines(quint32 own) const;

private:
    /// In one step, for the owner of the data alone.
    [[nodiscard]] Result<void> write(const QString &path, const QByteArray &text) const;
    [[nodiscard]] QString recoverySignalFile() const
    {
        return m_path + QStringLiteral("/recovery.signal");
    }

    QString m_path;
    std::optional<Account> m_owner;
};

/// With whose rights a file is changed that the server reads: the owner's, or root's for one beside
/// @p configFile, whose place clustd's own file gives, if that folder is root's.
[[nodiscard]] std::optional<Account> keeperOfFile(
    const QString &file, const QString &configFile, const std::optional<Account> &owner);

/// Debian's start.conf: from now on the system does not start the server, which would be a second
/// one.
/// @return whether it would have
[[nodiscard]] Result<bool> leaveStartToUs(
    const QString &startFile, const std::optional<Account> &keeper);

/// What a pg_hba.conf needs: clustd's own way in, and that of the machines of the cluster.
[[nodiscard]] QString accessLines(const QString &owner);

/// Adds them at the top of a pg_hba.conf that lacks them.
/// @return whether it did
[[nodiscard]] Result<bool> admitReplicas(
    const QString &hbaFile, const QString &owner, const std::optional<Account> &keeper);

} // namespace clustd::drivers
