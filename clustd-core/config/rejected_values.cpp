#include "config/rejected_values.h"

#include "drivers/contract/driver_type.h"
#include "drivers/contract/service_validation.h"
#include "yaml/key_report.h"

#include <algorithm>

namespace clustd::config {

using namespace Qt::Literals::StringLiterals;

void refuseRejectedValues(Loaded &loaded, const std::vector<drivers::DriverConfig> &inUse)
{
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

} // namespace clustd::config
