#include "drivers/network/server_wait.h"

#include "util/duration_text.h"

namespace clustd::drivers {

QString ServerWait::text() const
{
    return QStringLiteral("%1; the server allows a retry in %2")
        .arg(serverReply,
            durationText(std::chrono::ceil<std::chrono::seconds>(retryAt - clusterNow())));
}

} // namespace clustd::drivers
