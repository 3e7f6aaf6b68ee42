#pragma once

#include "control/row_fields.h"

#include <QStringList>

#include <cstdint>
#include <optional>

namespace clustd::node {

/// The TLS certificate that a service presents. Times are seconds since 1970.
struct CertificateRow
{
    QStringList names;
    std::int64_t validFrom = 0;
    std::int64_t validUntil = 0;

    [[nodiscard]] static constexpr auto fields()
    {
        using control::Field;
        return fieldList(Field("names", &CertificateRow::names),
            Field("from", &CertificateRow::validFrom), Field("until", &CertificateRow::validUntil));
    }
    friend bool operator==(const CertificateRow &, const CertificateRow &) = default;
};

/// A port on which a driver's service listens on the master.
struct PortRow
{
    QString driver;
    std::int64_t port = 0;
    bool isUdp = false;
    /// The address to which the socket is bound. It is empty if the service runs on all machines.
    QString address = {};
    bool isV6Only = false;
    QStringList closedOn = {}; ///< The followers on which the master cannot reach the port.
    std::optional<CertificateRow> certificate = {};

    [[nodiscard]] bool isEverywhere() const { return address.isEmpty(); }

    [[nodiscard]] static constexpr auto fields()
    {
        using control::Field;
        using control::Shown;
        return fieldList(Field("driver", &PortRow::driver), Field("port", &PortRow::port),
            Field("udp", &PortRow::isUdp, Shown::IfSet),
            Field("address", &PortRow::address, Shown::IfSet),
            Field("v6_only", &PortRow::isV6Only, Shown::IfSet),
            Field("closed_on", &PortRow::closedOn, Shown::IfSet),
            Field("certificate", &PortRow::certificate, Shown::IfSet));
    }
    friend bool operator==(const PortRow &, const PortRow &) = default;
};

} // namespace clustd::node
