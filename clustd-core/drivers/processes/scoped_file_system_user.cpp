#include "drivers/processes/scoped_file_system_user.h"

#include "util/trusted_path.h"

#include <QFile>

#include <algorithm>

#include <sys/fsuid.h>
#include <sys/prctl.h>
#include <unistd.h>

namespace clustd::drivers {

namespace {

/// Changing the file system UID clears the process's dumpable flag, without which clustd could not
/// read its own files in /proc/self. The flag is read only once, because another thread may have
/// just cleared it.
int originalDumpableFlag()
{
    static const int isDumpable = ::prctl(PR_GET_DUMPABLE);
    return isDumpable;
}

} // namespace

ScopedFileSystemUser::ScopedFileSystemUser(const std::optional<Account> &user)
{
    if (!user)
        return;
    m_hasSwitchedUser = true;
    m_accountWithPreviousGroups.groups.resize(std::size_t(std::max(0, ::getgroups(0, nullptr))));
    if (::getgroups(int(m_accountWithPreviousGroups.groups.size()),
            m_accountWithPreviousGroups.groups.data())
        < 0)
        m_accountWithPreviousGroups.groups.clear();
    const int isDumpable = originalDumpableFlag();
    // The next three calls change the credentials of the current thread only.
    (void)takeGroups(*user);
    m_previousGid = gid_t(::setfsgid(user->gid));
    m_previousUid = uid_t(::setfsuid(user->uid));
    ::prctl(PR_SET_DUMPABLE, isDumpable);
}

ScopedFileSystemUser::~ScopedFileSystemUser()
{
    if (!m_hasSwitchedUser)
        return;
    const int isDumpable = originalDumpableFlag();
    ::setfsuid(m_previousUid);
    ::setfsgid(m_previousGid);
    (void)takeGroups(m_accountWithPreviousGroups);
    ::prctl(PR_SET_DUMPABLE, isDumpable);
}

std::optional<Account> chooseSymlinkSafeAccount(
    const QString &directory, const std::optional<Account> &owner)
{
    const bool isTrusted = owner && TrustedFolder::open(QFile::encodeName(directory).toStdString());
    return isTrusted ? std::nullopt : owner;
}

} // namespace clustd::drivers
