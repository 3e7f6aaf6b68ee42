#pragma once

#include <QHostAddress>

#include <vector>

namespace clustd::link {

/// Returns the source address that the kernel would use for @p destination, or a null address if
/// there is no route. No packet is sent. Thread: any.
[[nodiscard]] QHostAddress kernelSourceAddress(const QHostAddress &destination);

struct SourceCandidate
{
    QHostAddress address;
    int prefixLength = 0;
};

/// Chooses the source address of links to other machines. A link from a virtual IP would break when
/// that address moves, and a peer takes a changing source for a cloned machine.
///
/// The kernel's choice is replaced only by an address of the same network, so machines with several
/// networks or behind NAT keep their routes. Thread: any.
struct SourcePolicy
{
    QHostAddress ownAddress = {}; ///< Null if the configuration has a host name for this machine.
    std::vector<QHostAddress> virtualIps = {};

    [[nodiscard]] bool isVirtualIp(const QHostAddress &address) const;
    /// Returns the address to bind to, or a null address to let the kernel choose.
    [[nodiscard]] QHostAddress sourceFor(const QHostAddress &destination) const;
    /// The decision of sourceFor(), given the kernel's choice and this machine's usable addresses.
    [[nodiscard]] QHostAddress replacementFor(const QHostAddress &kernelChoice,
        const std::vector<SourceCandidate> &local, const QHostAddress &destination) const;
};

} // namespace clustd::link
