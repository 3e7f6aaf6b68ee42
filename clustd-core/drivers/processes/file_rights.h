#pragma once

#include "drivers/processes/account.h"

#include <QString>

#include <optional>
#include <vector>

#include <sys/types.h>

namespace clustd::drivers {

/// While this object exists, the current thread accesses files with the privileges of the given
/// user. The kernel then allows only what that user could do, so symbolic links that the user
/// plants cannot misdirect root.
///
/// Thread: the creating thread, which must not start a process while the object exists.
class FileRights
{
public:
    /// @param user the account to use; if empty, the privileges of this process are kept
    explicit FileRights(const std::optional<Account> &user);
    ~FileRights();
    Q_DISABLE_COPY_MOVE(FileRights)

private:
    bool m_hasSwitchedUser = false;
    uid_t m_previousUid = 0;
    gid_t m_previousGid = 0;
    Account m_previousGroups; ///< Holds the supplementary groups to restore.
};

/// Returns the account with which to change entries in @p folder, the parent of a directory that
/// belongs to @p owner. Returns nothing, meaning root, if no other user could have planted a
/// symbolic link in its path. Otherwise returns @p owner.
[[nodiscard]] std::optional<Account> keeperOf(
    const QString &folder, const std::optional<Account> &owner);

} // namespace clustd::drivers
