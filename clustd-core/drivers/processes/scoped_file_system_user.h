#pragma once

#include "drivers/processes/account.h"

#include <QString>

#include <optional>
#include <vector>

#include <sys/types.h>

namespace clustd::drivers {

/// While this object exists, the current thread accesses files with the privileges of the given
/// user. This keeps that user from using a symbolic link to trick root into changing other files.
///
/// Thread: the creating thread, which must not start a process while the object exists.
class ScopedFileSystemUser
{
public:
    /// Switches the thread's file access to the given user. If no user is given, nothing changes.
    explicit ScopedFileSystemUser(const std::optional<Account> &user);
    ~ScopedFileSystemUser();
    Q_DISABLE_COPY_MOVE(ScopedFileSystemUser)

private:
    bool m_hasSwitchedUser = false;
    uid_t m_previousUid = 0;
    gid_t m_previousGid = 0;
    Account m_accountWithPreviousGroups; ///< Holds the supplementary groups to restore.
};

/// Chooses the account with which to create, rename or remove a subdirectory of @p directory.
/// Returns std::nullopt, which means root, if no other user can place a symbolic link in the path.
/// Otherwise returns @p owner, so that such a link is not followed with root's privileges.
/// @param owner the owner of the subdirectory
[[nodiscard]] std::optional<Account> chooseSymlinkSafeAccount(
    const QString &directory, const std::optional<Account> &owner);

} // namespace clustd::drivers
