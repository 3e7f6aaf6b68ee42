#pragma once

#include "crypto/key_schedule.h"
#include "util/instant.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

namespace clustd::mesh {

/// How many clients may be linked at a time, and who gives way when one more comes: whoever has not
/// been idle for the longest; if nobody is, then one of a name that has more of them. The operator
/// of this machine needs none: commands use its socket (serving/local_clients.h).
///
/// Thread: any one; no I/O.
class ClientLimit
{
public:
    using Number = std::uint64_t; ///< Of one link; from 1

    static constexpr std::size_t kObserversMax = 64;
    static constexpr std::size_t kAdminsMax = 8;
    static constexpr std::size_t kJoinersMax = 8;
    /// The connections of one name.
    static constexpr std::size_t kPerNameMax = 4;
    /// Without a request, an answer or news for so long, a link is idle. Subscribers hear something
    /// every second.
    static constexpr Duration kIdle = std::chrono::seconds(2);

    struct Client
    {
        crypto::PeerRole role = crypto::PeerRole::Observer;
        std::string name;
    };
    struct Arrival
    {
        Number number = 0;
        std::optional<Number> displaced; ///< Must be closed; has left already
    };

    /// Nothing: there is no place, since all are in use.
    [[nodiscard]] std::optional<Arrival> arrive(const Client &client, Instant now);
    /// The client asked something, or was told something.
    void use(Number number, Instant now);
    /// Harmless when it has left already.
    void leave(Number number);

private:
    struct Place
    {
        Client client;
        Instant usedAt;
    };
    std::map<Number, Place> m_places;
    Number m_next = 1;
};

} // namespace clustd::mesh
