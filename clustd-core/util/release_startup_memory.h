#pragma once

namespace clustd {

enum class Keep {
    Nothing,
    OwnCode ///< The program and libc: for a process that must work when no disk answers any more
};

/// Gives back the pages of program and libraries that only the start needed, and the heap that it
/// has freed: of some 20 MiB that a process of ours has touched by then, it goes on to use a few.
/// What is needed again is found in the page cache, or read anew.
void releaseStartupPages(Keep keep = Keep::Nothing);

} // namespace clustd
