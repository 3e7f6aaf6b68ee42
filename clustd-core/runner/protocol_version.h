#pragma once

namespace clustd::runner {

/// Version of the protocol between the daemon and the runner (messages.h). `clustd upgrade`
/// replaces the daemon without stopping the services only if the old and the new clustd binary have
/// the same protocol version.
///
/// Raise the version whenever the encoding or the meaning of a message changes, unless a row only
/// gains a field at its end. tst_runner_protocol detects only changes of the encoding. RECIPES.md
/// describes the steps.
inline constexpr const char *kProtocolVersion = "17";

} // namespace clustd::runner
