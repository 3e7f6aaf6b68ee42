#pragma once

#include "util/result.h"
#include "yaml/section.h"

#include <QByteArray>
#include <QList>
#include <QString>

#include <optional>
#include <vector>

#include <sys/types.h>

namespace clustd::drivers {

/// Who a command runs as, looked up beforehand: names may be asked for over a network, and neither
/// a forked child nor the guard could wait for that.
struct Account
{
    QString user;
    uid_t uid = 0;
    gid_t gid = 0;
    std::vector<gid_t> groups; ///< All of them, `gid` among them
    QByteArray home;
    QByteArray shell;

    /// HOME, USER, LOGNAME and SHELL.
    [[nodiscard]] QList<QByteArray> environment() const;

    friend bool operator==(const Account &, const Account &) = default;
};

/// setgroups(2). In a process from forkAwaited() the function of the C library would look for the
/// parent's threads, and so would those that change the user.
[[nodiscard]] bool takeGroups(const Account &account);
/// Takes the account's group and user: setresgid(2) and setresuid(2).
[[nodiscard]] bool takeUser(const Account &account);

/// @param user its name or number; empty: the user of this process
/// @param group its name or number; empty: that of the user
/// Asked once for each name: a reload on a master must not wait for a directory service that hangs.
/// Thread: any; may wait for whoever knows the names (nsswitch.conf).
/// Errors: Config, where there is none of that name.
[[nodiscard]] Result<Account> findAccount(const QString &user, const QString &group);

/// `user:` and `group:`; nothing where neither is there, or after a fault.
[[nodiscard]] std::optional<Account> readAccount(const yaml::Section &driver);

} // namespace clustd::drivers
