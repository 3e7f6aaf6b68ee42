#include "election/name_claims.h"

#include <algorithm>
#include <cctype>

namespace clustd::election {

std::optional<std::string> NameClaims::claim(
    std::string name, const std::string &address, Instant now)
{
    std::erase_if(m_claims, [now](const auto &entry) { return entry.second.until <= now; });
    std::ranges::transform(
        name, name.begin(), [](unsigned char letter) { return char(std::tolower(letter)); });
    if (const auto held = m_claims.find(name);
        held != m_claims.end() && held->second.address != address)
        return held->second.address;
    m_claims[name] = {address, now + kLifetime};
    return std::nullopt;
}

} // namespace clustd::election
