#pragma once

#include "util/result.h"

#include <QList>
#include <QString>
#include <QUrl>

/// This machine in its network, as `init` and `join` must know it. Thread: main; all block, for a
/// few seconds at most.
namespace clustd::provisioning {

/// The address from which this machine connects to @p other. Sends nothing there; a name is looked
/// up. Errors: Usage.
[[nodiscard]] Result<QString> addressTowards(const QUrl &other);

/// Those by which others could know this machine, IPv4 if it has any. Where some are in the network
/// of @p floating ("10.0.0.100/24"; may be empty), only these, and never that address itself.
[[nodiscard]] QStringList ownAddresses(const QString &floating);

/// Which has the address @p host; empty: none.
[[nodiscard]] QString interfaceOf(const QString &host);

/// Whether @p interface has @p floating and no other address of its family, link-local ones aside.
[[nodiscard]] bool isOnlyAddressOf(const QString &interface, const QString &floating);

/// Whether a connection to that port of @p host can be made.
[[nodiscard]] bool isListening(const QString &host, int port);

/// Whether the host accepts or refuses a connection to that port, which shows that it is up.
[[nodiscard]] bool isHostUp(const QString &host, int port);

/// Whether another machine of this link has @p floating. If this machine has it too, that can be
/// found out for IPv4 only.
[[nodiscard]] bool isTakenElsewhere(const QString &floating, int port);

} // namespace clustd::provisioning
