#include "election/join_name_reservations.h"

#include <algorithm>
#include <cctype>

namespace clustd::election {
namespace {

std::string lowerCaseMachineName(std::string name)
{
    std::ranges::transform(
        name, name.begin(), [](unsigned char letter) { return char(std::tolower(letter)); });
    return name;
}

} // namespace

std::optional<std::string> JoinNameReservations::reserveOrGetHolderAddress(
    const std::string &name, const std::string &address, Instant now)
{
    std::erase_if(
        m_reservationsByName, [now](const auto &entry) { return entry.second.expiresAt <= now; });
    NameReservation &held
        = m_reservationsByName
              .try_emplace(lowerCaseMachineName(name), NameReservation{address, now})
              .first->second;
    if (held.hostAddress != address)
        return held.hostAddress;
    held.expiresAt = now + kLifetime;
    return std::nullopt;
}

void JoinNameReservations::release(const std::string &name)
{
    m_reservationsByName.erase(lowerCaseMachineName(name));
}

void JoinNameReservations::releaseRemoved(const std::function<bool(const std::string &)> &isListed)
{
    std::erase_if(m_reservationsByName,
        [&](const auto &entry) { return entry.second.wasListed && !isListed(entry.first); });
    for (auto &[name, held] : m_reservationsByName)
        held.wasListed = isListed(name);
}

} // namespace clustd::election
