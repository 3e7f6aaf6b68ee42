#pragma once

#include "drivers/processes/account.h"

#include <QString>

#include <optional>
#include <vector>

#include <sys/types.h>

namespace clustd::drivers {

/// For as long as it lives, this thread reaches files with the rights of one user. What root does
/// so in a folder of his, he could have done himself: the kernel judges it, whatever links he lays
/// there meanwhile. Thread: the one that makes it, which starts no process meanwhile.
class FileRights
{
public:
    /// @param user nothing: those of this process
    explicit FileRights(const std::optional<Account> &user);
    ~FileRights();
    Q_DISABLE_COPY_MOVE(FileRights)

private:
    bool m_hasSwitchedUser = false;
    uid_t m_previousUid = 0;
    gid_t m_previousGid = 0;
    Account m_previousGroups; ///< As before
};

/// With whose rights names in @p folder are changed, which lies around what is @p owner's: nothing,
/// so as root, where nobody else could have laid a link on the way.
[[nodiscard]] std::optional<Account> keeperOf(
    const QString &folder, const std::optional<Account> &owner);

} // namespace clustd::drivers
