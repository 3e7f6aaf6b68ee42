#include "drivers/postgresql/rewind_wal_backup.h"

#include "drivers/postgresql/wal_end.h"
#include "drivers/processes/scoped_file_system_user.h"

#include <QDir>
#include <QFile>
#include <QFileInfo>

#include <tuple>
#include <utility>

#include <unistd.h>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

RewindWalBackup::RewindWalBackup(const QString &dataDirectory, std::optional<Account> owner)
    : m_serverOsAccount(std::move(owner))
    , m_walDirectory(QFileInfo(dataDirectory + u"/pg_wal"_s).canonicalFilePath())
{
    if (m_walDirectory.isEmpty())
        return;
    const QString data = QFileInfo(dataDirectory).canonicalFilePath();
    m_hardLinkDirectory
        = (m_walDirectory.startsWith(data + u'/') ? data : m_walDirectory) + u".clustd-wal"_s;
    m_hardLinkDirectoryAccount
        = chooseSymlinkSafeAccount(QFileInfo(m_hardLinkDirectory).path(), m_serverOsAccount);
    if (const ScopedFileSystemUser fileSystemUser(m_hardLinkDirectoryAccount);
        !QDir().mkpath(m_hardLinkDirectory)
        || (m_serverOsAccount && !m_hardLinkDirectoryAccount
            && ::lchown(QFile::encodeName(m_hardLinkDirectory).constData(), m_serverOsAccount->uid,
                   m_serverOsAccount->gid)
                != 0))
        return;
    const ScopedFileSystemUser fileSystemUser(m_serverOsAccount);
    for (const QString &name : QDir(m_walDirectory).entryList(QDir::Files)) {
        if (WalFile::startLsnFromName(name, 1))
            std::ignore = ::link(QFile::encodeName(m_walDirectory + u'/' + name).constData(),
                QFile::encodeName(m_hardLinkDirectory + u'/' + name).constData());
    }
}

RewindWalBackup::~RewindWalBackup()
{
    if (m_hardLinkDirectory.isEmpty())
        return;
    if (const ScopedFileSystemUser fileSystemUser(m_serverOsAccount);
        QDir(m_hardLinkDirectory).removeRecursively())
        return;
    // The database's user can empty the backup directory, but may lack write access to its parent.
    // Remove the empty directory as the account that created it.
    const ScopedFileSystemUser fileSystemUser(m_hardLinkDirectoryAccount);
    ::rmdir(QFile::encodeName(m_hardLinkDirectory).constData());
}

void RewindWalBackup::restoreDeletedSegments(quint64 divergencePoint, quint64 fileSize) const
{
    if (m_hardLinkDirectory.isEmpty())
        return;
    const ScopedFileSystemUser fileSystemUser(m_serverOsAccount);
    for (const QString &name : QDir(m_hardLinkDirectory).entryList(QDir::Files)) {
        const auto begin = WalFile::startLsnFromName(name, fileSize);
        if (begin && *begin + fileSize <= divergencePoint
            && !QFileInfo::exists(m_walDirectory + u'/' + name))
            (void)QFile::rename(m_hardLinkDirectory + u'/' + name, m_walDirectory + u'/' + name);
    }
}

} // namespace clustd::drivers
