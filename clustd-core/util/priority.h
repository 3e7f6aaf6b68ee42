#pragma once

#include <sys/types.h>

/// These functions keep the processes that renew the lease responsive when the host is short of CPU
/// time or memory. Each function silently skips the steps for which it lacks privileges. `clustd
/// doctor` reports the result.
namespace clustd {

/// Gives the calling thread the highest priority short of real time. Threads and processes that it
/// starts get ordinary priority. Async-signal-safe.
void raiseThreadPriority();
/// Does the same for another thread or a new process.
void raisePriorityOf(pid_t thread);

/// Raises the scheduling priority of this process's whole session, if this process is the session
/// leader. This is needed because with Linux autogroup scheduling, a nice level has an effect only
/// within its session. The call may sleep for a fraction of a second.
void raiseSessionPriority();

/// Locks this process's pages in memory as they are used, so that they are never swapped out. Does
/// nothing if RLIMIT_MEMLOCK applies, because later allocations could then fail.
void lockUsedMemory();

/// Keeps this process and its children from taking real-time priority, with which they could starve
/// the guard. It is safe to call after fork().
void forbidRealtimePriority();

} // namespace clustd
