#include "drivers/contract/process_scope.h"

#include <QCryptographicHash>

namespace clustd::drivers {
namespace {

constexpr qsizetype kPlaceDigits = 8;

/// Short enough for a directory's name, whatever the place is.
QByteArray machine(const ProcessScope &scope, const QByteArray &place)
{
    QByteArray result = scope.node.toUtf8();
    if (!place.isEmpty()) {
        const QByteArray hash = QCryptographicHash::hash(place, QCryptographicHash::Sha256);
        result += '@' + hash.toHex().left(kPlaceDigits);
    }
    return result;
}

} // namespace

// Neither '/' nor ':' can stand in any of the names, so no two drivers share a mark.

QByteArray ProcessScope::mark(const QString &driver) const
{
    return cluster.toUtf8() + '/' + machine(*this, place.toUtf8() + salt) + '/' + driver.toUtf8()
        + '/';
}

QByteArray ProcessScope::cgroupName(const QString &driver) const
{
    return kCgroupPrefix + cluster.toUtf8() + ':' + machine(*this, place.toUtf8() + placeId) + ':'
        + driver.toUtf8();
}

} // namespace clustd::drivers
