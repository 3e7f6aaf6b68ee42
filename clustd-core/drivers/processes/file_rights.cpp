#include "drivers/processes/file_rights.h"

#include "util/trusted_path.h"

#include <QFile>

#include <algorithm>

#include <sys/fsuid.h>
#include <sys/prctl.h>
#include <unistd.h>

namespace clustd::drivers {

FileRights::FileRights(const std::optional<Account> &user)
{
    if (!user)
        return;
    m_hasSwitchedUser = true;
    m_previousGroups.groups.resize(std::size_t(std::max(0, ::getgroups(0, nullptr))));
    if (::getgroups(int(m_previousGroups.groups.size()), m_previousGroups.groups.data()) < 0)
        m_previousGroups.groups.clear();
    // Changing the file system UID clears the dumpable flag, which denies clustd access to its own
    // entries in /proc. The flag is restored below.
    static const int isDumpable = ::prctl(PR_GET_DUMPABLE);
    (void)takeGroups(*user); // Affects only this thread, as do the next two calls.
    m_previousGid = gid_t(::setfsgid(user->gid));
    m_previousUid = uid_t(::setfsuid(user->uid));
    ::prctl(PR_SET_DUMPABLE, isDumpable);
}

FileRights::~FileRights()
{
    if (!m_hasSwitchedUser)
        return;
    const int isDumpable = ::prctl(PR_GET_DUMPABLE);
    ::setfsuid(m_previousUid);
    ::setfsgid(m_previousGid);
    (void)takeGroups(m_previousGroups);
    ::prctl(PR_SET_DUMPABLE, isDumpable);
}

std::optional<Account> keeperOf(const QString &folder, const std::optional<Account> &owner)
{
    const bool isTrusted = owner && TrustedFolder::open(QFile::encodeName(folder).toStdString());
    return isTrusted ? std::nullopt : owner;
}

} // namespace clustd::drivers
