#pragma once

/// Keeps the processes that renew the lease running on a starved host. Each function does what its
/// privileges allow and ignores the rest; `clustd doctor` reports the result.
namespace clustd {

/// Gives the calling thread the highest priority short of real time. Threads and processes that it
/// starts get ordinary priority. Async-signal-safe.
void raiseThreadPriority();

/// With autogroup scheduling, a nice level counts only within its session. This raises the whole
/// session, provided that this process leads it. It may sleep for a fraction of a second.
void raiseSessionPriority();

/// Locks the pages that this process uses, now and later, if no limit could make allocations fail.
void lockUsedMemory();

} // namespace clustd
