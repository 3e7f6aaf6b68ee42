#include "runner/http_ports.h"

#include <utility>

namespace clustd::daemon {
namespace {

std::vector<http::Endpoint> endpointsOf(const config::Config &config)
{
    std::vector<http::Endpoint> endpoints;
    for (const std::optional<config::HttpBind> &bind :
        {config.http.bind, config.http.agent, config.http.hostAgent}) {
        if (bind)
            endpoints.push_back({bind->address, bind->port});
    }
    return endpoints;
}

} // namespace

void HttpPorts::follow(const config::Config &config)
{
    std::map<QString, Descriptor> kept;
    for (const http::Endpoint &endpoint : endpointsOf(config)) {
        if (auto socket = m_sockets.extract(endpoint.text()))
            kept.insert(std::move(socket));
    }
    m_sockets = std::move(kept);
}

std::vector<int> HttpPorts::open(const config::Config &config)
{
    follow(config);
    std::vector<int> all;
    for (const http::Endpoint &endpoint : endpointsOf(config)) {
        Descriptor &socket = m_sockets[endpoint.text()];
        if (!socket.isOpen()) {
            if (Result<Descriptor> fresh = http::listenOn(endpoint, {}))
                socket = std::move(*fresh);
        }
        if (socket.isOpen())
            all.push_back(socket.get());
    }
    return all;
}

} // namespace clustd::daemon
