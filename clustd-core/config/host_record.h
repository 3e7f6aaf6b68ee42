#pragma once

#include "config/config.h"
#include "config/host.h"

/// Lets a host behind NAT find its entry after it was renamed. Such a host has neither the name nor
/// the address of its entry. The state directory alone proves nothing, because it may be on a
/// cloned disk, so the host must also have the local address that is recorded there. Thread: any;
/// reads the state directory.
namespace clustd::config {

/// The file in the state directory: "<id> <local address or -> <MAC address>".
inline constexpr auto kHostRecordName = "host";

/// The interface that has the default IPv4 route. Both members are empty if there is none.
struct Uplink
{
    QString address;
    QString mac;

    [[nodiscard]] static Uplink ofThisMachine();
};

/// Returns the new content of the file, or an empty array if the file must stay as it is.
[[nodiscard]] QByteArray hostRecordText(
    const Config &config, const Host &host, const Uplink &uplink);

/// Returns the id under which @p host has run with the file of @p unlisted, or an empty string.
[[nodiscard]] QString recordedIdOf(const Config &unlisted, const Host &host);

} // namespace clustd::config
