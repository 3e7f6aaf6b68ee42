#pragma once

#include "util/instant.h"

#include <functional>
#include <map>
#include <optional>
#include <string>

namespace clustd::election {

/// The machine names that the master has reserved for joining hosts, so that two hosts cannot join
/// under one name (J3). A reservation protects the name until the configuration lists the new
/// machine. Names are case-insensitive, like host names.
class JoinNameReservations
{
public:
    /// How long a name stays reserved after a joining host last claimed it. The host must be added
    /// to the configuration within this time.
    static constexpr Duration kLifetime = std::chrono::minutes(5);

    /// Reserves a machine name for the joining host at the given address.
    /// @return nothing on success, or the address of another host that has already reserved the
    /// name
    [[nodiscard]] std::optional<std::string> reserveOrGetHolderAddress(
        const std::string &name, const std::string &address, Instant now);
    /// Frees the name of a machine that leaves the cluster.
    void release(const std::string &name);
    /// Frees the reservations of machines that the configuration listed at an earlier call, and no
    /// longer lists.
    void releaseRemoved(const std::function<bool(const std::string &name)> &isListed);

private:
    struct NameReservation
    {
        std::string hostAddress;
        Instant expiresAt;
        bool wasListed = false;
    };
    std::map<std::string, NameReservation> m_reservationsByName;
};

} // namespace clustd::election
