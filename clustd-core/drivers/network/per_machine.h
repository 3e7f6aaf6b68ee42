#pragma once

#include "yaml/section.h"

namespace clustd::drivers {

/// Reads a key that holds either this machine's value, or a map with one value for each machine id.
/// Calls @p read with the section and the key that hold the value. With a map, a witness has no
/// value and @p read is not called.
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
