#pragma once

#include "util/result.h"

#include <QHostAddress>
#include <QList>
#include <QString>
#include <QUrl>

/// Inspects this machine's addresses and probes its network, for `init` and `join`. Thread: main;
/// all functions block, for a few seconds at most.
namespace clustd::provisioning {

/// If @p address is a temporary IPv6 address of this machine (RFC 8981), returns the stable address
/// in the same subnet. Otherwise returns @p address.
[[nodiscard]] QHostAddress stableAddressFor(const QHostAddress &address);

/// Returns the stable address from which this machine reaches @p other. It may resolve a host name,
/// but sends nothing to @p other. Errors: Usage.
[[nodiscard]] Result<QString> addressTowards(const QUrl &other);

/// Returns the addresses at which other machines could reach this one. It prefers those in the
/// subnet of the virtual IP @p floating ("10.0.0.100/24"; may be empty), and then IPv4 addresses.
/// None of @p vips is included.
[[nodiscard]] QStringList localAddressesReachableByPeers(
    const QString &floating, const QList<QHostAddress> &vips);

/// Returns the name of the interface that has the address @p host, or an empty string.
[[nodiscard]] QString interfaceOf(const QString &host);

/// Whether the virtual IP @p floating is the only address of its family (IPv4 or IPv6) on
/// @p interface. Link-local addresses and the other @p vips are ignored.
[[nodiscard]] bool isOnlyAddressOnInterface(
    const QString &interface, const QString &floating, const QList<QHostAddress> &vips);

/// Whether @p address is in the subnet of one of this machine's external interfaces.
[[nodiscard]] bool isInLocalSubnet(const QHostAddress &address);

/// Whether @p host accepts a TCP connection on @p port.
[[nodiscard]] bool isListening(const QString &host, int port);

/// Whether @p host accepts or refuses a connection on @p port. Either shows that it is up.
[[nodiscard]] bool isHostUp(const QString &host, int port);

/// Whether another machine on the local network has the virtual IP @p floating. Always false for an
/// IPv6 address that this machine has itself, because the check cannot detect that conflict.
/// @param port the TCP port to try at that address; it need not be open
[[nodiscard]] bool isTakenElsewhere(const QString &floating, int port);

} // namespace clustd::provisioning
