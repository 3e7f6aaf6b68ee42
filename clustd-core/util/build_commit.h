#pragma once

namespace clustd {

/// Returns the abbreviated commit from which the program was built, followed by "-dirty" if the
/// sources had uncommitted changes. Returns "unknown" if they came neither from git nor its
/// archive.
[[nodiscard]] const char *buildCommit();

} // namespace clustd
