#pragma once

#include "config/config_loader.h"
#include "runner/messages.h"

/// Records when this machine's configuration last changed, and whether `clustd apply` changed it.
/// The machines compare these records to detect a machine that has missed a `clustd apply`
/// (node/state/missed_apply.h).
///
/// Thread: any; the functions block.
/// Errors: write errors are not returned. At worst, a missed `clustd apply` then raises no alarm.
namespace clustd::runner {

/// The file, in the state directory, that says when and how the configuration last changed.
inline constexpr const char *kRevisionFileName = "revision";

/// Records in the revision file that the configuration in @p loaded comes from `clustd apply`. Call
/// it before the reload, which would otherwise record a manual edit. `loaded.config` must be set.
/// @return the file's previous content; empty if there was no file
QByteArray recordAppliedRevision(const config::Loaded &loaded);

/// Restores the revision file to the previous content that recordAppliedRevision() returned.
void restoreRevisionFile(const config::Loaded &loaded, const QByteArray &previous);

/// Whether @p record describes the configuration in @p loaded. `loaded.config` must be set.
/// @param record the content of a revision file, as recordAppliedRevision() returns it
[[nodiscard]] bool isRevisionRecordOfConfig(const QByteArray &record, const config::Loaded &loaded);

/// Brings the revision file up to date, and returns when and how the configuration last changed. If
/// the file does not match the configuration in @p loaded, the change is recorded as a manual edit
/// made now. `loaded.config` must be set.
[[nodiscard]] ConfigRevision updateRevision(const config::Loaded &loaded);

} // namespace clustd::runner
