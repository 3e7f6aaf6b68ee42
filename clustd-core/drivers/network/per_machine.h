#pragma once

#include "yaml/section.h"

namespace clustd::drivers {

/// Reads a configuration key that holds either a single value or a map from machine id to value.
/// Calls `read(driver, key)` for a single value, and `read(map, localMachineId)` for a map. A
/// witness skips the map, because it runs no drivers.
template <typename Read>
void readPerMachine(
    const yaml::Section &driver, const QString &key, yaml::Reading &reading, Read read)
{
    const yaml::YamlNode *node = driver.find(key);
    if (node == nullptr || node->kind != yaml::YamlNode::Kind::Map)
        read(driver, key);
    else if (!reading.servingMachine.isEmpty())
        read(yaml::Section::ofAnyKeys(node, driver.path(key), reading), reading.servingMachine);
}

} // namespace clustd::drivers
