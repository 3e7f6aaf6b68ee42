#pragma once

#include "drivers/vip/clients/tcp_connection.h"
#include "util/instant.h"
#include "util/interfaces.h"
#include "util/strong_id.h"

#include <QString>

#include <algorithm>
#include <atomic>
#include <map>
#include <memory>
#include <set>

namespace clustd::drivers {

/// The addresses that one vip driver has added. The drivers' thread and the ClientWorker share it.
/// Only `state` changes, so that the worker learns of a change even in the middle of a job.
struct HeldAddresses
{
    enum class State {
        Held,
        Suspended,
        Removed,
        Superseded ///< The driver has added its addresses again, or has other ones.
    };

    QString driver;
    Term token;
    NetworkInterface interface;
    std::vector<IpAddress> addresses;
    std::uint16_t daemonPort = 0;
    bool isTracked = true; ///< The key `reset_connections`.
    bool hasDrainKey = false;
    std::atomic<State> state = State::Held;

    [[nodiscard]] bool contains(const IpAddress &address) const
    {
        return std::ranges::find(addresses, address) != addresses.end();
    }
};
using SharedAddresses = std::shared_ptr<const HeldAddresses>;
using AddressesByDriver = std::map<QString, SharedAddresses>;

/// A graceful stop at the end of a tenure.
struct PlannedMove
{
    /// False if this machine may remain master. Its connections are then left to a successor.
    bool isCertain = false;
    /// New connections to them are refused after the removal, even with `reset_connections: false`.
    std::set<std::uint16_t> databasePorts;
    Duration drain = {}; ///< If not zero, the connections may continue for this long.
    bool awaitsAnnouncement = false; ///< See AnnounceMove.
};

/// Whether packets of this address family that arrive on @p interface are routed on.
[[nodiscard]] bool isForwarding(const NetworkInterface &interface, bool isV6);
/// Whether connections to any of @p held may have their destination translated.
[[nodiscard]] bool mayHaveNatConnections(const AddressesByDriver &held);

} // namespace clustd::drivers
