#pragma once

#include "config/config_loader.h"
#include "runner/messages.h"

/// Records when this machine's configuration last changed, and whether `clustd apply` changed it.
/// The machines compare these records to find one that has missed an apply (node/missed_apply.h).
///
/// Thread: any; the functions block. Errors: a record that cannot be stored only costs the alarm.
namespace clustd::runner {

inline constexpr const char *kRevisionName = "revision"; ///< In the state directory

/// Records that `clustd apply` has brought @p loaded, which must have a config, to this machine. To
/// be called before the reload. Returns the previous record, which is empty if there was none.
QByteArray recordApply(const config::Loaded &loaded);

/// Reverts recordApply(), which returned @p previous.
void undoApplyRecord(const config::Loaded &loaded, const QByteArray &previous);

/// Returns true if @p record, from recordApply(), describes @p loaded, which must have a config.
[[nodiscard]] bool isRecordOf(const QByteArray &record, const config::Loaded &loaded);

/// Returns the revision of @p loaded, which must have a config. Unless it is the recorded one, it
/// is recorded as a change that was made just now by other means than `clustd apply`.
[[nodiscard]] ConfigRevision updateRevision(const config::Loaded &loaded);

} // namespace clustd::runner
