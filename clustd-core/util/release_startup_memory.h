#pragma once

namespace clustd {

enum class Keep {
    Nothing,
    /// Keeps the executable and libc in memory, for a process that must work when the disks hang.
    OwnCode
};

/// Releases the pages of the executable and libraries that only startup needed, and the freed heap.
/// A clustd process touches about 20 MiB during startup and uses only a few afterwards. Pages that
/// are needed again come from the page cache or from disk.
void releaseStartupPages(Keep keep = Keep::Nothing);

} // namespace clustd
