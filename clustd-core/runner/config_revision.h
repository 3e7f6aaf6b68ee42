#pragma once

#include "config/config_loader.h"
#include "runner/messages.h"

/// Records when this machine's configuration last changed, and whether `clustd apply` changed it.
/// The machines compare these records to find one that has missed an apply (node/missed_apply.h).
///
/// Thread: any; the functions block.
/// Errors: a failed write is not returned. Its only effect is that a missed apply may raise no
/// alarm.
namespace clustd::runner {

/// The file, in the state directory, that says when and how the configuration last changed.
inline constexpr const char *kRevisionFileName = "revision";

/// Writes to the revision file that `clustd apply` has installed this configuration. Call it before
/// the reload. `loaded.config` must be set. Returns the file's previous content, which is empty if
/// there was no file.
QByteArray recordApply(const config::Loaded &loaded);

/// Restores the revision file to the previous content that recordApply() returned.
void undoApplyRecord(const config::Loaded &loaded, const QByteArray &previous);

/// Returns true if the content of a revision file, as recordApply() returns it, describes the given
/// configuration. `loaded.config` must be set.
[[nodiscard]] bool isRecordOf(const QByteArray &record, const config::Loaded &loaded);

/// Returns when and how the configuration last changed. If the configuration differs from the one
/// in the revision file, the file is first updated to say that it was edited just now, without
/// `clustd apply`. `loaded.config` must be set.
[[nodiscard]] ConfigRevision updateRevision(const config::Loaded &loaded);

} // namespace clustd::runner
