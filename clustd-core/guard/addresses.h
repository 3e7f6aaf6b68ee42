#pragma once

#include "util/ip_prefix.h"

#include <span>

namespace clustd::guard {

/// Takes an address away from an interface by rtnetlink (RFC 3549), without running a program and
/// without allocation; with every prefix length it may have there. Waits for nothing but the
/// kernel's own lock, which a network driver that hangs may hold for ever. Needs CAP_NET_ADMIN.
///
/// The other addresses stay: where an IPv4 address is the first of its subnet, Linux would take the
/// rest of that subnet away with it, unless promote_secondaries is set. So that is set there.
///
/// @param interface "eth0". Where there is none of that name it may have got another one and kept
/// the address, which is then taken from wherever it is but the loopback.
/// @param address "192.0.2.10/24", see parseIpPrefix()
/// @return 0 when it is gone: now, before, or with its interface; else an errno
[[nodiscard]] int removeAddress(const char *interface, const char *address);

/// The same for many addresses, which share the listings of the kernel's addresses. One that cannot
/// be removed does not keep the others in place.
/// @return 0 when all are gone; else the errno of one that is not
[[nodiscard]] int removeAddresses(const char *interface, std::span<const IpPrefix> addresses);

} // namespace clustd::guard
