#pragma once

#include "drivers/dns/dns_record.h"
#include "util/instant.h"
#include "yaml/section.h"

#include <QString>

#include <chrono>
#include <cstdint>
#include <optional>

namespace clustd::drivers {

/// The keys of `type: dns`.
struct DnsSettings
{
    enum class Provider { Cloudflare, Rfc2136 };

    Provider provider = Provider::Cloudflare;
    QString name; ///< "www.example.com": small letters, no last dot
    DnsRecords wanted; ///< To where it points while this machine is master
    QString zone; ///< Empty: to be found
    Duration lookEvery = std::chrono::seconds(30);
    QString secretFile; ///< Cloudflare's token, or the TSIG key; see SecretFile
    QString baseUrl; ///< Cloudflare, without a last slash
    std::optional<bool> isProxied; ///< Cloudflare; if empty, the name keeps its setting.
    QString server; ///< RFC 2136: the zone's primary server
    std::uint16_t port = 53;
    int machineCount = 1; ///< How many machines have a target.

    /// Returns the records that must replace @p found: `wanted`, with Cloudflare's proxy setting.
    [[nodiscard]] DnsRecords replacementFor(const DnsRecords &found) const;

    friend bool operator==(const DnsSettings &, const DnsSettings &) = default;
};

[[nodiscard]] DnsSettings readDns(const yaml::Section &driver, yaml::Reading &reading);

} // namespace clustd::drivers
