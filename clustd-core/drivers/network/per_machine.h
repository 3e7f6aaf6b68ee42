#pragma once

#include "yaml/section.h"

namespace clustd::drivers {

/// Reads a configuration key whose value can differ between machines. The key holds either a single
/// value, or a map from machine id to value. Calls @p read with the YAML section and key at which
/// this machine's value is found. On a witness, @p read is not called for a map.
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
