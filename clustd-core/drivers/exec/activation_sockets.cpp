#include "drivers/exec/activation_sockets.h"

#include <QFileInfo>
#include <QRegularExpression>

#include <algorithm>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

QStringList socketListCommand()
{
    if (!QFileInfo::exists(u"/run/systemd/system"_s)) // See sd_booted(3).
        return {};
    return {u"systemctl"_s, u"list-sockets"_s, u"--show-types"_s, u"--full"_s, u"--no-legend"_s};
}

bool reachesActivationSocket(const CheckReach &reach, const QStringList &listing)
{
    // A line looks like "127.0.0.1:8080 Stream app.socket app.service".
    static const QRegularExpression row(uR"(^(.+?) (?:Stream|SequentialPacket) (.+)$)"_s);
    static const QRegularExpression loopback(
        uR"(^(?:0\.0\.0\.0|127\.[\d.]+|\[::1?\]|\[::ffff:127\.[\d.]+\]):(\d+))"_s);
    return std::ranges::any_of(listing, [&reach](const QString &line) {
        const QRegularExpressionMatch socket = row.match(line.simplified());
        QString address = socket.captured(1);
        if (const QRegularExpressionMatch tcp = loopback.match(address); tcp.hasMatch())
            return reach.loopbackPorts.contains(tcp.captured(1).toInt());
        if (address.startsWith(u'@'))
            address.remove(0, 1);
        else if (!address.startsWith(u'/'))
            return false;
        const QStringList units = socket.captured(2).remove(u',').split(u' ');
        return reach.commandText.contains(address)
            || std::ranges::any_of(reach.units, [&units](const QString &name) {
                   return units.contains(name) || units.contains(name + u".service"_s);
               });
    });
}

} // namespace clustd::drivers
