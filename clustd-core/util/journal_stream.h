#pragma once

namespace clustd {

/// Returns true if standard error is connected to journald. Allocates nothing.
///
/// systemd names the stream as "device:inode" in JOURNAL_STREAM (systemd.exec(5)). The variable
/// alone proves nothing, because a process inherits it even if its output is redirected.
[[nodiscard]] bool isJournalStream();

} // namespace clustd
