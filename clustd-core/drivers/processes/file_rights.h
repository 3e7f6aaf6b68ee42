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
class FileRights
{
public:
    /// Switches the thread's file access to the given user. If no user is given, nothing changes.
    explicit FileRights(const std::optional<Account> &user);
    ~FileRights();
    Q_DISABLE_COPY_MOVE(FileRights)

private:
    bool m_hasSwitchedUser = false;
    uid_t m_previousUid = 0;
    gid_t m_previousGid = 0;
    Account m_previousGroups; ///< Holds the supplementary groups to restore.
};

/// Chooses the user as whom to create, rename or remove a directory inside its parent directory.
/// Returns no account (act as root) if no other user can have put a symbolic link into the parent's
/// path. Otherwise returns the owner.
/// @param folder the parent directory
/// @param owner the owner of the directory inside it
[[nodiscard]] std::optional<Account> accountForChangesIn(
    const QString &folder, const std::optional<Account> &owner);

} // namespace clustd::drivers
