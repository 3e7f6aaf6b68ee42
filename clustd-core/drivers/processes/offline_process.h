#pragma once

namespace clustd::drivers {

/// Lets the calling process and its future children create only Unix and netlink sockets. This
/// guards against mistakes, and is no security boundary. Async-signal-safe.
/// @return false, with errno set, if the kernel refuses
[[nodiscard]] bool forbidNetworkSockets();

} // namespace clustd::drivers
