#include "election/name_claims.h"

#include <algorithm>
#include <cctype>

namespace clustd::election {
namespace {

std::string claimKey(std::string name)
{
    std::ranges::transform(
        name, name.begin(), [](unsigned char letter) { return char(std::tolower(letter)); });
    return name;
}

} // namespace

std::optional<std::string> NameClaims::claim(
    const std::string &name, const std::string &address, Instant now)
{
    std::erase_if(m_claims, [now](const auto &entry) { return entry.second.until <= now; });
    NameReservation &held
        = m_claims.try_emplace(claimKey(name), NameReservation{address, now}).first->second;
    if (held.address != address)
        return held.address;
    held.until = now + kLifetime;
    return std::nullopt;
}

void NameClaims::commit(const std::string &name, MachineRole role)
{
    if (const auto held = m_claims.find(claimKey(name)); held != m_claims.end())
        held->second.role = role;
}

void NameClaims::release(const std::string &name)
{
    m_claims.erase(claimKey(name));
}

std::map<std::string, MachineRole> NameClaims::rolesOfOtherJoiningHosts(
    const std::string &name, Instant now) const
{
    std::map<std::string, MachineRole> roles;
    for (const auto &[key, held] : m_claims) {
        if (held.role && now < held.until && key != claimKey(name))
            roles[key] = *held.role;
    }
    return roles;
}

} // namespace clustd::election
