#pragma once

#include "election/voter_set.h"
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
    /// Records the role of the joining host that reserved @p name. Call this when the host is about
    /// to write its configuration file.
    void recordRole(const std::string &name, MachineRole role);
    /// Frees the name and the reserved role of a machine that leaves the cluster.
    void release(const std::string &name);
    /// Frees the reservations of machines that the configuration listed at an earlier call, and no
    /// longer lists.
    void releaseRemoved(const std::function<bool(const std::string &name)> &isListed);

    /// Returns the recorded roles of all joining hosts except the one that reserved @p name. The
    /// map's keys are machine names in lower case.
    [[nodiscard]] std::map<std::string, MachineRole> rolesOfOtherJoiningHosts(
        const std::string &name, Instant now) const;

private:
    struct NameReservation
    {
        std::string hostAddress;
        Instant expiresAt;
        std::optional<MachineRole> role = {};
        bool wasListed = false;
    };
    std::map<std::string, NameReservation> m_reservationsByName;
};

} // namespace clustd::election
