#pragma once

#include <QString>

#include <optional>

namespace clustd::drivers {

/// An entry of `ports`: a port on which clients reach the service.
struct ServicePort
{
    quint16 number = 0;
    bool isUdp = false;
    /// A virtual IP in canonical form. If it is empty, any address of the driver will do.
    QString address = {};

    [[nodiscard]] QString protocol() const; ///< "tcp" or "udp"

    friend bool operator==(const ServicePort &, const ServicePort &) = default;
};

/// Parses "80", "53/udp", "10.0.0.100:80/tcp" or "[fd00::100]:80".
[[nodiscard]] std::optional<ServicePort> parseServicePort(const QString &text);

} // namespace clustd::drivers
