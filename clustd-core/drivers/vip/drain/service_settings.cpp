#include "drivers/vip/drain/service_settings.h"

#include <algorithm>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

/// A connection may reach its age, then be idle, and then carry a last request. Each gets a third.
QStringList serviceSettingsFor(Duration drain)
{
    const qint64 seconds = std::max<qint64>(drain / 3 / std::chrono::seconds(1), 1);
    return {u"nginx 1.19.10 or later: 'keepalive_time %1s; keepalive_timeout %1s;'"_s.arg(seconds),
        u"HAProxy 2.6 or later, in each frontend: 'timeout http-keep-alive %1s', "
        u"'http-request set-var(sess.since,ifnotset) date' and 'http-after-response set-header "
        u"Connection close if { date,sub(sess.since) ge %1 }'"_s.arg(seconds)};
}

} // namespace clustd::drivers
