#include "node/health/held_back_drivers.h"

#include <algorithm>

namespace clustd::node {

void releaseDriversStartedElsewhere(const Peers &peers, mastership::Services &services)
{
    const std::vector<control::DriverRow> rows = services.drivers();
    for (const control::DriverRow &own : rows) {
        const auto hasStartedIt = [&own](const auto &peer) {
            return std::ranges::any_of(peer.second.detail.drivers,
                [&own](const auto &row) { return row.name == own.name && row.isUp(); });
        };
        if (own.alarms.contains(drivers::kStopBrokenAlarm.toString())
            && std::ranges::any_of(peers.all(), hasStartedIt))
            services.tell(drivers::ReleaseDriver{own.name});
    }
}

} // namespace clustd::node
