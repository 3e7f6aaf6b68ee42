#include "util/expiry.h"

#include <algorithm>

namespace clustd {

using namespace Qt::Literals::StringLiterals;

namespace {
constexpr qint64 kSecondsPerHour = 3600;
constexpr qint64 kSecondsPerDay = 24 * kSecondsPerHour;
} // namespace

bool endsSoon(const QDateTime &begin, const QDateTime &end, const QDateTime &now)
{
    const qint64 lifetime = begin.secsTo(end);
    return now >= end || now.secsTo(end) < std::min(lifetime / 4, 14 * kSecondsPerDay);
}

QString expiryText(const QDateTime &end, const QDateTime &now)
{
    const qint64 left = now.secsTo(end);
    const QString day = end.toUTC().date().toString(Qt::ISODate);
    if (left <= 0)
        return u"expired on "_s + day;
    const bool isDays = left >= 2 * kSecondsPerDay;
    return u"expires on %1, in %2 %3"_s.arg(day)
        .arg(isDays ? left / kSecondsPerDay : left / kSecondsPerHour + 1)
        .arg(isDays ? u"days"_s : u"h"_s);
}

} // namespace clustd
