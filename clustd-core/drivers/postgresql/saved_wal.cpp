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
    , m_wal(QFileInfo(dataFolder + u"/pg_wal"_s).canonicalFilePath())
{
    if (m_wal.isEmpty())
        return;
    const QString data = QFileInfo(dataFolder).canonicalFilePath();
    m_shelter = (m_wal.startsWith(data + u'/') ? data : m_wal) + u".clustd-wal"_s;
    m_keeper = keeperOf(QFileInfo(m_shelter).path(), m_owner);
    if (const FileRights rights(m_keeper); !QDir().mkpath(m_shelter)
        || (m_owner && !m_keeper
            && ::lchown(QFile::encodeName(m_shelter).constData(), m_owner->uid, m_owner->gid) != 0))
        return;
    const FileRights rights(m_owner);
    for (const QString &name : QDir(m_wal).entryList(QDir::Files)) {
        if (WalFile::beginOf(name, 1))
            (void)::link(QFile::encodeName(m_wal + u'/' + name).constData(),
                QFile::encodeName(m_shelter + u'/' + name).constData());
    }
}

SavedWal::~SavedWal()
{
    if (m_shelter.isEmpty())
        return;
    if (const FileRights rights(m_owner); QDir(m_shelter).removeRecursively())
        return;
    const FileRights rights(m_keeper); // Empty by now, and in a folder that is not the owner's
    ::rmdir(QFile::encodeName(m_shelter).constData());
}

void SavedWal::restore(quint64 parting, quint64 fileSize) const
{
    if (m_shelter.isEmpty())
        return;
    const FileRights rights(m_owner);
    for (const QString &name : QDir(m_shelter).entryList(QDir::Files)) {
        const auto begin = WalFile::beginOf(name, fileSize);
        if (begin && *begin + fileSize <= parting && !QFileInfo::exists(m_wal + u'/' + name))
            (void)QFile::rename(m_shelter + u'/' + name, m_wal + u'/' + name);
    }
}

} // namespace clustd::drivers
