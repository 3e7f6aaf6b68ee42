#include "util/ipv6_brackets.h"

#include "util/ip_prefix.h"

namespace clustd {

using namespace Qt::Literals::StringLiterals;

namespace {

/// In an IPv6 address without brackets, the number after the last colon may be a port or part of
/// the address. It is read as a port if it has at least this many digits, or if it equals the
/// default port.
constexpr qsizetype kPortDigitsMin = 3;

bool isIpv6(const QString &text)
{
    const std::optional<IpPrefix> address = parseIpPrefix((text + u"/0"_s).toStdString());
    return address && address->isV6;
}

} // namespace

QString bracketed(const QString &text, int usualPort)
{
    const qsizetype scheme = text.indexOf(u"://"_s);
    const qsizetype begin = scheme < 0 ? 0 : scheme + 3;
    const qsizetype slash = text.indexOf(u'/', begin);
    const qsizetype end = slash < 0 ? text.size() : slash;
    QString address = text.sliced(begin, end - begin);
    QString port = usualPort == 0 ? QString() : QString::number(usualPort);
    const qsizetype colon = address.lastIndexOf(u':');
    const QString last = address.sliced(colon + 1);
    if (colon > 0 && isIpv6(address.first(colon)) && last.toUShort() != 0
        && (last.size() >= kPortDigitsMin || last == port)) {
        port = last;
        address.truncate(colon);
    }
    if (!isIpv6(address))
        return {};
    return text.first(begin) + u'[' + address + u']' + (port.isEmpty() ? port : u':' + port)
        + text.sliced(end);
}

} // namespace clustd
