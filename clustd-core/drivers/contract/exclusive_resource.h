#pragma once

#include <QList>
#include <QString>

namespace clustd::drivers {

/// A resource that only one service may own. Two services that share it would undo each other's
/// work.
struct ExclusiveResource
{
    enum class Kind {
        Address, ///< An IP address without prefix length; exclusive across the network.
        Unit, ///< A unit by its full systemd name, such as "nginx.service".
        Path, ///< The path of a data directory, device or socket.
        Port, ///< A TCP port.
        Record ///< A DNS name.
    };
    Kind kind = Kind::Path;
    QString name; ///< Canonical form, so that equal resources have equal names.
    QString key; ///< The driver's configuration key that names the resource, such as "address".

    [[nodiscard]] bool isSame(const ExclusiveResource &other) const
    {
        return kind == other.kind && name == other.name;
    }
};

/// Returns the resource for an address such as "10.0.0.100/24", in canonical form and without the
/// prefix length.
[[nodiscard]] ExclusiveResource ownedAddress(const QString &address, const QString &key);
/// Returns the resource for @p path. Symbolic links are resolved if the path exists.
[[nodiscard]] ExclusiveResource ownedPath(const QString &path, const QString &key);

} // namespace clustd::drivers
