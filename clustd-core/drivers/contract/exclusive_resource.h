#pragma once

#include <QList>
#include <QString>

namespace clustd::drivers {

/// Something that has one owner: where two services have it, they undo each other's work.
struct ExclusiveResource
{
    enum class Kind {
        Address, ///< An IP address, without a prefix length; of the whole network
        Unit, ///< "nginx.service", as systemd itself calls it
        Path, ///< Of data, a device or a socket
        Port, ///< TCP
        Record ///< A name in the DNS
    };
    Kind kind = Kind::Path;
    QString name; ///< One spelling for all that mean the same
    QString key; ///< Below its driver's: "address"

    [[nodiscard]] bool isSame(const ExclusiveResource &other) const
    {
        return kind == other.kind && name == other.name;
    }
};

/// "10.0.0.100/24" as other files may write it.
[[nodiscard]] ExclusiveResource ownedAddress(const QString &address, const QString &key);
/// Links are followed, as far as they are there.
[[nodiscard]] ExclusiveResource ownedPath(const QString &path, const QString &key);

} // namespace clustd::drivers
