// What drivers need of this machine, as far as their types can tell without starting them.

#include "commands/doctor_checks.h"

namespace clustd::daemon {

using namespace Qt::Literals::StringLiterals;

QString factOf(const Finding &one)
{
    return one.output.isEmpty() ? one.what : u"%1 (%2)"_s.arg(one.what, one.output);
}

QList<Finding> examineDrivers(const config::Config &config)
{
    QList<Finding> list;
    for (const drivers::DriverConfig &driver : config.drivers)
        list += driver.type->examine(driver, config::scopeOf(config));
    if (config.lastResort == config::LastResort::Reset)
        list.removeIf([](const Finding &one) { return one.isForLastResort; });
    return list;
}

} // namespace clustd::daemon
