#pragma once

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
        std::string name, const std::string &address, Instant now);

private:
    struct Claim
    {
        std::string address;
        Instant until;
    };
    std::map<std::string, Claim> m_claims;
};

} // namespace clustd::election
