#pragma once

#include <string_view>

#include <sys/types.h>

/// G4: repeats the marks of a process's environment in soft resource limits that Linux does not
/// enforce. Unlike the environment, a limit is visible during exec, and survives `env -i`. PAM may
/// reset it, and older releases did not set it, so a search must accept either form of a mark.
///
/// The functions allocate nothing, and are safe after fork().
namespace clustd::guard {

using LimitMark = unsigned long;

/// @param entry the environment entry, "NAME=value"
[[nodiscard]] LimitMark limitMarkFor(std::string_view entry);

/// Sets RLIMIT_RSS, which ProcessStat shows. A check replaces it with its tag (check_tag.h).
void setGuardLimitMark(LimitMark mark);

/// Sets RLIMIT_LOCKS.
void setDriverLimitMark(LimitMark mark);
/// Returns 0 if the process has no such mark.
[[nodiscard]] LimitMark readDriverLimitMark(pid_t pid);

} // namespace clustd::guard
