#pragma once

#include "control/control_api.h"

/// Texts for a cluster that has a quorum but no master. Thread: any.
namespace clustd::control {

/// Describes what the election is doing, as seen by a machine that may campaign.
/// @param refusal why a voter last refused this machine; may be empty
[[nodiscard]] QString electionStateText(const ClusterStatus &status, const QString &refusal);

/// Whether an ordinary election would have ended by now.
[[nodiscard]] bool isElectionOverdue(const ClusterStatus &status);

} // namespace clustd::control
