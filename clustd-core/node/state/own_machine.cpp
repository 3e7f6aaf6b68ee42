#include "node/state/own_machine.h"

#include "drivers/contract/driver_type.h"

#include <algorithm>

namespace clustd::node {

const drivers::DriverConfig *findReplicatedDataDriver(
    const std::vector<drivers::DriverConfig> &drivers)
{
    const auto found = std::find_if(drivers.begin(), drivers.end(),
        [](const drivers::DriverConfig &one) { return one.type->data(one.own).has_value(); });
    return found == drivers.end() ? nullptr : &*found;
}

/// Hashes the driver's type and data directory, or its type and name if it has no data directory.
std::uint64_t dataDirectoryHash(const drivers::DriverConfig &driver)
{
    QString location = driver.name;
    for (const drivers::ExclusiveResource &one : driver.type->owned(driver.own)) {
        if (one.kind == drivers::ExclusiveResource::Kind::Path)
            location = one.name;
    }
    return qHash(driver.type->name() + location);
}

} // namespace clustd::node
