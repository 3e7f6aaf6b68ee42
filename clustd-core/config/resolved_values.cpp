#include "config/resolved_values.h"

#include "drivers/contract/service_files.h"
#include "util/find_by.h"

namespace clustd::config {

ResolvedValues collectResolvedValues(const Config &config)
{
    ResolvedValues values;
    for (const drivers::DriverConfig &driver : config.drivers) {
        if (const auto *type = dynamic_cast<const drivers::ReadsServiceFiles *>(driver.type))
            values[driver.name] = type->resolvedValues(driver);
    }
    return values;
}

void applyResolvedValues(Config &config, const ResolvedValues &values)
{
    for (drivers::DriverConfig &driver : config.drivers) {
        const auto *type = dynamic_cast<const drivers::ReadsServiceFiles *>(driver.type);
        if (type != nullptr && values.contains(driver.name))
            type->setResolvedValues(driver, values[driver.name]);
    }
}

void keepUnreadableValues(Loaded &loaded, const std::vector<drivers::DriverConfig> &previous)
{
    if (!loaded.config)
        return;
    for (drivers::DriverConfig &driver : loaded.config->drivers) {
        const auto *type = dynamic_cast<const drivers::ReadsServiceFiles *>(driver.type);
        const auto *before = findBy(previous, &drivers::DriverConfig::name, driver.name);
        if (type != nullptr && before != nullptr && before->type == driver.type)
            type->keepUnreadableValues(driver, *before);
    }
    loaded.asFarAsRead.drivers = loaded.config->drivers;
}

} // namespace clustd::config
