#pragma once

#include "config/config_loader.h"
#include "runner/messages.h"

/// Records when this machine's configuration last changed, and whether `clustd apply` changed it.
/// The machines compare these records to detect a machine that has missed a `clustd apply`
/// (node/missed_apply.h).
///
/// Thread: any; the functions block.
/// Errors: write errors are not returned. At worst, a missed `clustd apply` then raises no alarm.
namespace clustd::runner {

/// The file, in the state directory, that says when and how the configuration last changed.
inline constexpr const char *kRevisionFileName = "revision";

/// Marks the configuration in @p loaded as installed by `clustd apply`, in the revision file. Call
/// it before the reload. `loaded.config` must be set. Returns the file's previous content, which is
/// empty if there was no file.
QByteArray recordAppliedRevision(const config::Loaded &loaded);

/// Restores the revision file to the previous content that recordAppliedRevision() returned.
void restoreRevisionFile(const config::Loaded &loaded, const QByteArray &previous);

/// Whether @p record describes the configuration in @p loaded. `loaded.config` must be set.
/// @param record the content of a revision file, as recordAppliedRevision() returns it
[[nodiscard]] bool isRevisionRecordOfConfig(const QByteArray &record, const config::Loaded &loaded);

/// Returns when and how the configuration last changed. If the revision file describes a different
/// configuration, someone has edited the configuration without `clustd apply`. The function then
/// first records that edit, with the current time. `loaded.config` must be set.
[[nodiscard]] ConfigRevision updateRevision(const config::Loaded &loaded);

} // namespace clustd::runner
