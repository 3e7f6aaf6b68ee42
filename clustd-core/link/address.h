#pragma once

#include <QAbstractSocket>
#include <QHostAddress>
#include <QList>
#include <QString>
#include <QUrl>

#include <vector>

namespace clustd::link {

/// A dual-stack listener shows IPv4 peers as ::ffff:a.b.c.d; this is them as IPv4, without a scope.
/// Others as they are.
[[nodiscard]] QHostAddress plainAddress(const QHostAddress &address);

/// What a listener takes for @p text of the configuration: "::" is IPv6 and IPv4 together, which
/// Qt means by Any and not by AnyIPv6.
[[nodiscard]] QHostAddress addressToListenOn(const QString &text);

/// Whether the other end of @p socket is on this machine too.
[[nodiscard]] bool isFromThisMachine(const QAbstractSocket &socket);
/// Whether a connection is from this machine, by both of its addresses as plainAddress() gives
/// them.
[[nodiscard]] bool isFromThisMachine(const QHostAddress &from, const QHostAddress &to);

/// "10.0.0.1:3001", "[fe80::1]:3001".
[[nodiscard]] QString addressText(const QHostAddress &address, quint16 port);

/// "host:port" in lower case, so that two spellings of one `ws://` URI compare equal.
[[nodiscard]] QString endpointOf(const QUrl &uri);

/// In which order the addresses of one name are tried: the families take turns, beginning with the
/// one that the resolver put first (RFC 8305, section 4). Those in @p failed, as plainAddress()
/// gives them, come last in its order.
[[nodiscard]] std::vector<QHostAddress> orderToTry(
    const QList<QHostAddress> &resolved, const std::vector<QHostAddress> &failed);

} // namespace clustd::link
