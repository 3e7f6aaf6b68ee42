#pragma once

#include "config/config.h"

namespace clustd::provisioning {

struct WebServers
{
    QString ownAddress;
    QString virtualIp;
    quint16 port = 80;
};

/// Compares the answers of both @p servers to `GET /`. Only the status and the title count, since
/// the rest of a page may change with every request. Thread: main; blocks for a few seconds at
/// most.
///
/// @return a warning with its remedy. It is empty if the answers agree, or if either server does
/// not answer in HTTP.
[[nodiscard]] QString webPageWarning(const WebServers &servers);

/// Returns the first webPageWarning() for a virtual IP of @p config, provided that a driver on this
/// machine may run a web server.
[[nodiscard]] QString webPageWarningFor(const config::Config &config);

} // namespace clustd::provisioning
