#pragma once

#include "config/config.h"

namespace clustd::provisioning {

struct WebServerAddresses
{
    QString localMachineHost;
    QString virtualIp;
    quint16 port = 80;
};

/// Checks that this machine's web server and the one at the virtual IP give the same response to
/// `GET /`. Only the status code and the title are compared, since the rest of a page may change
/// with every request. Thread: main; blocks for a few seconds at most.
///
/// @return a warning that tells the user what to do. It is empty if the responses match, or if
/// either server sends no HTTP response.
[[nodiscard]] QString warningIfWebPagesDiffer(const WebServerAddresses &servers);

/// Calls warningIfWebPagesDiffer() for the virtual IPs of @p config, and returns the first warning.
/// Returns an empty string if none of this machine's drivers could be running a web server.
[[nodiscard]] QString webPageWarningFor(const config::Config &config);

} // namespace clustd::provisioning
