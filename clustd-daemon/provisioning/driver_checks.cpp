#include "provisioning/driver_checks.h"

#include "drivers/contract/driver_type.h"

namespace clustd::provisioning {

using namespace Qt::Literals::StringLiterals;

QString factOf(const Finding &one)
{
    return one.output.isEmpty() ? one.what : u"%1 (%2)"_s.arg(one.what, one.output);
}

QList<Finding> examineDrivers(const config::Config &config)
{
    QList<Finding> list;
    if (config.cluster.role == election::MachineRole::Witness)
        return list;
    drivers::ProcessScope scope = config::scopeOf(config);
    scope.isReadOnly = true;
    for (const drivers::DriverConfig &driver : config.drivers)
        list += driver.type->examine(driver, scope);
    if (config.lastResort == config::LastResort::Reset)
        list.removeIf([](const Finding &one) { return one.isForLastResort; });
    return list;
}

} // namespace clustd::provisioning
