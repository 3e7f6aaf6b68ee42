#include "drivers/postgresql/config/user_directory.h"

#include "drivers/processes/scoped_file_system_user.h"

#include <QFile>
#include <QFileInfo>

#include <cstdio>
#include <cstdlib>

#include <sys/stat.h>
#include <unistd.h>

namespace clustd::drivers {

bool createDirectoryForUser(const QString &path, const std::optional<Account> &owner, mode_t mode)
{
    const QFileInfo entry(path);
    if (entry.exists() || entry.isSymLink())
        return entry.isDir();
    const ScopedFileSystemUser fsUser(chooseSymlinkSafeAccount(entry.path(), owner));
    // The directory gets its name last, so that a crash cannot leave it with the wrong owner.
    const QByteArray name = QFile::encodeName(path);
    QByteArray draft = name + ".XXXXXX";
    if (::mkdtemp(draft.data()) == nullptr)
        return false;
    // clustd's unit forbids the set-group-ID bit.
    const bool isCreated = ::chmod(draft.constData(), mode & 01777U) == 0
        && (!owner || ::lchown(draft.constData(), owner->uid, owner->gid) == 0)
        && ::rename(draft.constData(), name.constData()) == 0;
    if (!isCreated)
        ::rmdir(draft.constData());
    return isCreated;
}

} // namespace clustd::drivers
