#pragma once

namespace clustd {

enum class Keep {
    NoPages,
    /// Makes releaseStartupPages() keep the pages of the executable and libc. Use this in a process
    /// that must keep running when the disk hangs, because reloading a page would block it.
    OwnCode
};

/// Reduces resident memory after startup. It releases freed heap memory and the read-only pages of
/// the executable and its libraries. A clustd process touches about 20 MiB during startup and uses
/// only a few MiB afterwards. The kernel reloads a page from the page cache or from disk if it is
/// needed again.
void releaseStartupPages(Keep keep = Keep::NoPages);

} // namespace clustd
