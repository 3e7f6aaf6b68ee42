#pragma once

namespace clustd::runner {

/// Version of the protocol between the daemon and the runner (messages.h). `clustd upgrade`
/// replaces the daemon under running services only if both programs have the same version.
///
/// Raise it whenever the bytes or the meaning of a message change. tst_runner_protocol detects the
/// former; CONTRIBUTING.md describes the steps.
inline constexpr const char *kProtocolVersion = "4";

} // namespace clustd::runner
