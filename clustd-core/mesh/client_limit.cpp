#include "mesh/client_limit.h"

#include <algorithm>
#include <limits>
#include <tuple>

namespace clustd::mesh {

using crypto::PeerRole;

namespace {

struct Limits
{
    std::size_t all = 0;
    std::size_t perName = ClientLimit::kPerNameMax;
};

Limits limitsOf(const ClientLimit::Client &client)
{
    switch (client.role) {
    case PeerRole::Observer:
        return {ClientLimit::kObserversMax};
    case PeerRole::Admin:
        return {ClientLimit::kAdminsMax};
    case PeerRole::Joiner:
        return {ClientLimit::kJoinersMax, 1};
    case PeerRole::Driver:
    case PeerRole::Node:
        break;
    }
    return {};
}

} // namespace

std::optional<ClientLimit::Arrival> ClientLimit::arrive(const Client &client, Instant now)
{
    // Those with whom it shares its places.
    const auto isOfItsKind = [&](const Place &place) { return place.client.role == client.role; };
    std::size_t all = 0;
    std::map<std::string, std::size_t> ofName;
    for (const auto &[number, place] : m_places) {
        if (!isOfItsKind(place))
            continue;
        ++all;
        ++ofName[place.client.name];
    }
    const Limits limits = limitsOf(client);
    const std::size_t own = ofName[client.name];
    const bool isNameFull = own >= limits.perName;

    std::optional<Number> displaced;
    if (isNameFull || all >= limits.all) {
        auto goes = m_places.end();
        const auto isIdle = [&](const Place &place) { return now - place.usedAt >= kIdle; };
        // Idle ones first, then those of the name that has most, then the one not used for longest.
        const auto rank = [&](const auto &entry) {
            const std::size_t count = ofName[entry.second.client.name];
            return std::tuple(!isIdle(entry.second),
                std::numeric_limits<std::size_t>::max() - count, entry.second.usedAt);
        };
        for (auto it = m_places.begin(); it != m_places.end(); ++it) {
            if (!isOfItsKind(it->second) || (isNameFull && it->second.client.name != client.name))
                continue;
            if (goes == m_places.end() || rank(*it) < rank(*goes))
                goes = it;
        }
        if (goes == m_places.end())
            return std::nullopt;
        // One that is in use stays, or two programs would displace each other for ever; but nobody
        // keeps others out by coming many times.
        const bool hasMore = ofName[goes->second.client.name] > own + 1;
        if (!isIdle(goes->second) && !hasMore)
            return std::nullopt;
        displaced = goes->first;
        m_places.erase(goes);
    }
    const Number number = m_next++;
    m_places[number] = {client, now};
    return Arrival{number, displaced};
}

void ClientLimit::use(Number number, Instant now)
{
    if (const auto place = m_places.find(number); place != m_places.end())
        place->second.usedAt = now;
}

void ClientLimit::leave(Number number)
{
    m_places.erase(number);
}

} // namespace clustd::mesh
