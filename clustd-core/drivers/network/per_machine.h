#pragma once

#include "yaml/section.h"

namespace clustd::drivers {

/// Reads this machine's value of @p key from a driver's YAML section. The key holds either a single
/// value or a map from machine id to value. A witness skips the map, because it runs no drivers.
/// @param read a callback that parses the value, given the YAML section and key that hold it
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

/// Returns the number of machines for which @p key has a value, or 1 if it has a single value.
[[nodiscard]] inline int countMachinesIn(const yaml::Section &driver, const QString &key)
{
    const yaml::YamlNode *node = driver.find(key);
    return node != nullptr && node->kind == yaml::YamlNode::Kind::Map ? int(node->children.size())
                                                                      : 1;
}

} // namespace clustd::drivers
