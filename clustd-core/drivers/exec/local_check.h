#pragma once

#include "drivers/exec/exec_settings.h"
#include "drivers/exec/second_copy_watch.h"

namespace clustd::drivers {

/// How a follower can run the check of an `exec` driver without reaching the master's service.
enum class LocalCheck {
    Impossible,
    Loopback, ///< The check's text shows that it connects only to this machine.
    Offline ///< The check might connect anywhere, so it must run without a network.
};

/// @param sharesNetwork see ProcessScope; the loopback interface is then also the master's
[[nodiscard]] LocalCheck localCheckOf(const ExecSettings &own, bool sharesNetwork);

/// Returns the check of @p driver in the form that localCheckOf() demands, or nothing if that is
/// impossible.
[[nodiscard]] std::optional<SecondCopyProbe> localProbeOf(
    const Driver &driver, const ExecSettings &own);

/// Returns the user and environment for a check on a follower, where CLUSTD_TERM is 0.
[[nodiscard]] ChildSpec followerCheckSpec(const Driver &driver, const ExecSettings &own);

} // namespace clustd::drivers
