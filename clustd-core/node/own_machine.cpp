#include "node/own_machine.h"

#include "drivers/contract/driver_type.h"

#include <algorithm>

namespace clustd::node {

const drivers::DriverConfig *OwnMachine::dataDriver() const
{
    const auto found = std::find_if(config.drivers.begin(), config.drivers.end(),
        [](const drivers::DriverConfig &one) { return one.type->data(one.own).has_value(); });
    return found == config.drivers.end() ? nullptr : &*found;
}

} // namespace clustd::node
