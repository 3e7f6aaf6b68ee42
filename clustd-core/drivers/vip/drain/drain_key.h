#pragma once

#include "drivers/contract/combination_check.h"
#include "drivers/contract/finding.h"
#include "yaml/section.h"

#include <QList>

/// The key `drain` of `type: vip`. Thread: any.
namespace clustd::drivers {

/// Each driver runs `nft` in turn, so more drains than these would time out.
inline constexpr int kDrainingDriversMax = 10;

/// Returns zero if the key is absent, turned off or faulty.
[[nodiscard]] Duration readDrain(const yaml::Section &section);

/// Returns zero if none of @p drivers has a drain.
[[nodiscard]] Duration longestDrain(const std::vector<DriverConfig> &drivers);

/// Refuses a drain that would be unsafe, or that could never work.
void checkDrain(
    const DriverConfig &driver, const Combination &combination, const yaml::KeyReport &report);

/// Warns if this machine cannot drain. That is no fault, because the machine can still serve.
[[nodiscard]] QList<Finding> examineDrain(const DriverConfig &driver);

} // namespace clustd::drivers
