#pragma once

#include "election/voter_set.h"
#include "util/instant.h"

#include <map>
#include <optional>
#include <string>

namespace clustd::election {

/// J3: the names that joining hosts have claimed at the master and that no configuration lists yet.
/// Names are compared without regard to case, as host names are.
class NameClaims
{
public:
    /// The time that a host has from its last claim until its entry is in the configuration.
    static constexpr Duration kLifetime = std::chrono::minutes(5);

    /// Reserves @p name for the host at @p address.
    /// @return the address of another host that holds the name; then nothing is reserved
    [[nodiscard]] std::optional<std::string> claim(
        const std::string &name, const std::string &address, Instant now);
    /// Records that the holder of @p name is about to write its configuration with @p role.
    void commit(const std::string &name, MachineRole role);
    /// Frees the name and the reserved role of a machine that leaves the cluster.
    void release(const std::string &name);

    /// The roles of all committed claims except that of @p name, by name in lower case.
    [[nodiscard]] std::map<std::string, MachineRole> rolesBeside(
        const std::string &name, Instant now) const;

private:
    struct Claim
    {
        std::string address;
        Instant until;
        std::optional<MachineRole> role = {};
    };
    std::map<std::string, Claim> m_claims;
};

} // namespace clustd::election
