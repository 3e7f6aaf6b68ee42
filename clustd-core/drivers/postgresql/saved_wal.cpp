#include "drivers/postgresql/saved_wal.h"

#include "drivers/postgresql/wal_end.h"
#include "drivers/processes/file_rights.h"

#include <QDir>
#include <QFile>
#include <QFileInfo>

#include <utility>

#include <unistd.h>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

SavedWal::SavedWal(const QString &dataFolder, std::optional<Account> owner)
    : m_owner(std::move(owner))
    , m_walDirectory(QFileInfo(dataFolder + u"/pg_wal"_s).canonicalFilePath())
{
    if (m_walDirectory.isEmpty())
        return;
    const QString data = QFileInfo(dataFolder).canonicalFilePath();
    m_linkDirectory
        = (m_walDirectory.startsWith(data + u'/') ? data : m_walDirectory) + u".clustd-wal"_s;
    m_parentDirectoryAccount = accountForChangesIn(QFileInfo(m_linkDirectory).path(), m_owner);
    if (const FileRights rights(m_parentDirectoryAccount); !QDir().mkpath(m_linkDirectory)
        || (m_owner && !m_parentDirectoryAccount
            && ::lchown(QFile::encodeName(m_linkDirectory).constData(), m_owner->uid, m_owner->gid)
                != 0))
        return;
    const FileRights rights(m_owner);
    for (const QString &name : QDir(m_walDirectory).entryList(QDir::Files)) {
        if (WalFile::beginOf(name, 1))
            (void)::link(QFile::encodeName(m_walDirectory + u'/' + name).constData(),
                QFile::encodeName(m_linkDirectory + u'/' + name).constData());
    }
}

SavedWal::~SavedWal()
{
    if (m_linkDirectory.isEmpty())
        return;
    if (const FileRights rights(m_owner); QDir(m_linkDirectory).removeRecursively())
        return;
    // The removal failed, presumably because the database's user may not write to the parent
    // directory. Remove the emptied directory with the account that created it.
    const FileRights rights(m_parentDirectoryAccount);
    ::rmdir(QFile::encodeName(m_linkDirectory).constData());
}

void SavedWal::restore(quint64 divergencePoint, quint64 fileSize) const
{
    if (m_linkDirectory.isEmpty())
        return;
    const FileRights rights(m_owner);
    for (const QString &name : QDir(m_linkDirectory).entryList(QDir::Files)) {
        const auto begin = WalFile::beginOf(name, fileSize);
        if (begin && *begin + fileSize <= divergencePoint
            && !QFileInfo::exists(m_walDirectory + u'/' + name))
            (void)QFile::rename(m_linkDirectory + u'/' + name, m_walDirectory + u'/' + name);
    }
}

} // namespace clustd::drivers
