#include "drivers/vip/service_port.h"

#include <QHostAddress>
#include <QRegularExpression>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

QString ServicePort::protocol() const
{
    return isUdp ? u"udp"_s : u"tcp"_s;
}

std::optional<ServicePort> parseServicePort(const QString &text)
{
    static const QRegularExpression form(
        uR"(\A(?|(\d+\.\d+\.\d+\.\d+):|\[(.+)\]:)?(\d+)(?:/(tcp|udp))?\z)"_s);
    const QRegularExpressionMatch match = form.match(text.toLower());
    const quint16 number = match.capturedView(2).toUShort();
    const QHostAddress address(match.captured(1));
    if (number == 0 || (address.isNull() && !match.capturedView(1).isEmpty()))
        return std::nullopt;
    return ServicePort{number, match.capturedView(3) == u"udp", address.toString()};
}

} // namespace clustd::drivers
