#include "drivers/contract/exclusive_resource.h"

#include <QDir>
#include <QFileInfo>
#include <QHostAddress>

namespace clustd::drivers {

using Kind = ExclusiveResource::Kind;

ExclusiveResource ownedAddress(const QString &address, const QString &key)
{
    QHostAddress host(address.section(u'/', 0, 0));
    bool isIpv4 = false;
    if (const quint32 ipv4 = host.toIPv4Address(&isIpv4); isIpv4)
        host = QHostAddress(ipv4);
    return {Kind::Address, host.toString(), key};
}

ExclusiveResource ownedPath(const QString &path, const QString &key)
{
    const QString canonicalPath = QFileInfo(path).canonicalFilePath();
    return {Kind::Path, canonicalPath.isEmpty() ? QDir::cleanPath(path) : canonicalPath, key};
}

} // namespace clustd::drivers
