#include "drivers/vip/drain/service_settings.h"

#include <algorithm>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

/// A connection may reach its age, then be idle, and then carry a last request. Each gets a third.
/// nginx tests the age when a request begins, so its first third must hold that request too.
QStringList serviceSettingsFor(Duration drain)
{
    const auto secondsIn
        = [](Duration part) { return std::max<qint64>(part / std::chrono::seconds(1), 1); };
    const qint64 third = secondsIn(drain / 3);
    return {
        u"nginx 1.19.10 or later: 'keepalive_time %1s; keepalive_timeout %2s; client_header_timeout %2s;'"_s
            .arg(secondsIn(drain / 7))
            .arg(third),
        u"HAProxy 2.2 or later, in each frontend: 'timeout http-keep-alive %1s', 'timeout "
        u"http-request %1s', "
        u"'tcp-request session set-var(sess.since) date', 'http-after-response set-header "
        u"Connection close if { date,sub(sess.since) ge %1 } !{ status 101 }', and 'alpn http/1.1' on each bind with ssl"_s
            .arg(third)};
}

} // namespace clustd::drivers
