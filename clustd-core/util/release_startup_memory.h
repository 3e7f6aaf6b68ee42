#pragma once

namespace clustd {

enum class Keep {
    Nothing,
    /// Keeps the executable and libc in memory, for a process that must work when the disks hang.
    OwnCode
};

/// Reduces resident memory after startup. It releases freed heap memory and the read-only pages of
/// the executable and its libraries. A clustd process touches about 20 MiB during startup and uses
/// only a few MiB afterwards. The kernel reloads a page from the page cache or from disk if it is
/// needed again.
void releaseStartupPages(Keep keep = Keep::Nothing);

} // namespace clustd
