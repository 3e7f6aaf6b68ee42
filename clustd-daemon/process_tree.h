#pragma once

#include <string>
#include <string_view>

#include <sys/types.h>

/// Processes and their children, from /proc. Thread: any.
namespace clustd::daemon {

/// Returns the child of @p parent that is named @p name, or 0 if there is none.
[[nodiscard]] pid_t childOf(pid_t parent, std::string_view name);
/// What it is called among the processes (comm); empty: there is none.
[[nodiscard]] std::string nameOf(pid_t pid);

/// SIGKILL to @p pid and all below it. Each is stopped before its children are read, so that
/// nothing starts anything while the tree is walked. Reaps none of them.
void killTree(pid_t pid);

/// Ends a machine as a power cut does: killTree() of a guard, and the fencer, which stands beside
/// it to survive it.
void cutPowerOf(pid_t guard);

/// Whether a signal holds @p pid (state T of /proc/PID/stat).
[[nodiscard]] bool isStopped(pid_t pid);

} // namespace clustd::daemon
