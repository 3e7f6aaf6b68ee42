#include "drivers/contract/earlier_drivers.h"

#include "drivers/contract/driver_type.h"

#include <algorithm>

namespace clustd::drivers {

QList<Finding> examineInList(
    std::span<const DriverConfig> list, const DriverConfig &driver, const ProcessScope &scope)
{
    const auto *type = dynamic_cast<const UsesEarlierDrivers *>(driver.type);
    QList<Finding> findings;
    if (type == nullptr) {
        findings = driver.type->examine(driver, scope);
    } else {
        const auto position = type->defersWork(driver)
            ? list.end()
            : std::ranges::find(list, driver.name, &DriverConfig::name);
        findings = type->examineAfter({list.begin(), position}, driver, scope);
    }
    for (Finding &finding : findings)
        finding.driver = driver.name;
    return findings;
}

} // namespace clustd::drivers
