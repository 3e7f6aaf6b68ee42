#include "config/rejected_values.h"

#include "config/config_checks.h"
#include "drivers/chain/driver_changes.h"
#include "drivers/contract/driver_type.h"
#include "drivers/contract/service_validation.h"
#include "yaml/key_report.h"

#include <algorithm>

namespace clustd::config {

using namespace Qt::Literals::StringLiterals;

void refuseExceededLimits(Loaded &loaded)
{
    if (loaded.config)
        checkCombinations(*loaded.config, true, loaded.lines, loaded.findings);
    loaded.findings.warnings.removeIf(
        [&loaded](const yaml::Finding &one) { return loaded.findings.faults.contains(one); });
    if (!loaded.findings.faults.empty())
        loaded.config.reset();
}

void refuseRejectedValues(Loaded &loaded, const std::vector<drivers::DriverConfig> &inUse)
{
    if (loaded.config && loaded.config->drivers != inUse)
        refuseExceededLimits(loaded);
    if (!loaded.config || loaded.config->cluster.role == election::MachineRole::Witness)
        return;
    for (std::size_t i = 0; i < loaded.config->drivers.size(); ++i) {
        const drivers::DriverConfig &driver = loaded.config->drivers[i];
        const auto *type = dynamic_cast<const drivers::ValidatedByService *>(driver.type);
        if (type == nullptr || std::ranges::find(inUse, driver) != inUse.end())
            continue;
        const yaml::KeyReport report(loaded.lines, loaded.findings, u"drivers[%1]"_s.arg(i));
        const QList<Error> errors = type->findRejectedValues(driver);
        for (const Error &error : errors)
            report.fault(error.where, error.what, error.remedy);
    }
    if (!loaded.findings.faults.empty())
        loaded.config.reset();
}

void refuseFailingRestarts(Loaded &loaded, const std::vector<drivers::DriverConfig> &running)
{
    if (!loaded.config || loaded.config->cluster.role == election::MachineRole::Witness)
        return;
    for (std::size_t i = 0; i < loaded.config->drivers.size(); ++i) {
        const drivers::DriverConfig &driver = loaded.config->drivers[i];
        const auto *type = dynamic_cast<const drivers::ValidatedByService *>(driver.type);
        // The type identifies the driver, because a new name restarts its service too.
        const auto old = std::ranges::find(running, driver.type, &drivers::DriverConfig::type);
        if (type == nullptr || old == running.end() || drivers::goesOn(*old, driver))
            continue;
        if (const std::optional<Error> error = type->findRestartObstacle(*old, driver))
            yaml::KeyReport(loaded.lines, loaded.findings)
                .fault(u"drivers[%1]"_s.arg(i), error->what, error->remedy);
    }
    if (!loaded.findings.faults.empty())
        loaded.config.reset();
}

} // namespace clustd::config
