#pragma once

#include "etcd/capacity.h"
#include "etcd/servers.h"

#include <QSslCertificate>

#include <functional>
#include <optional>
#include <vector>

namespace clustd::etcd {

/// The information that an etcd server provides without authentication: its database size and its
/// TLS certificate.
struct ServerState
{
    QString server; ///< The server's URL, such as "https://10.0.0.1:2379".
    /// The database size and quota, or nothing if the server does not report them.
    std::optional<Fill> fill;
    /// The server's TLS certificate. Null without TLS, or if the server did not answer.
    QSslCertificate certificate;
};

/// Fetches /metrics from all etcd servers. @p done is called once, asynchronously, with the results
/// in the order of the servers. It is not called if @p servers is destroyed first.
void lookAtServers(
    Servers &servers, const std::function<void(const std::vector<ServerState> &)> &done);

/// The server that uses the largest fraction of its quota, or null if none reports its size.
[[nodiscard]] const ServerState *fullestOf(const std::vector<ServerState> &servers);

} // namespace clustd::etcd
