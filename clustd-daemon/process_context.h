#pragma once

#include "util/result.h"

#include <QStringList>

#include <sys/types.h>

namespace clustd::daemon {

/// Puts this process where @p other stands, for good: a command that is tried here then succeeds or
/// fails as it does there. That is what a service manager has set up: environment, working folder,
/// umask, limits, user and groups, capabilities, and what can be seen of file systems and network
/// (namespaces(7)).
///
/// To be called while this process has no other thread.
/// @return what could not be taken over, for people; such as filters of system calls, which nobody
/// can read
/// Errors: Forbidden, when this user may not look at @p other; nothing has changed then.
[[nodiscard]] Result<QStringList> standWhere(pid_t other);

/// Number of an open file, /proc/PID/environ, from which a command takes its whole environment at
/// its beginning: among the arguments of env(1), every user could read the passwords in it.
inline constexpr const char *kEnvironmentFileName = "CLUSTD_ENVIRONMENT_FILE";
/// False: there should be one, and it says nothing.
[[nodiscard]] bool takeGivenEnvironment();

} // namespace clustd::daemon
