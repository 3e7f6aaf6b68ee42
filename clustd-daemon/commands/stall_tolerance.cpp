#include "commands/stall_tolerance.h"

#include "control/timing_advice.h"
#include "drivers/chain/suspension.h"
#include "drivers/contract/driver_type.h"
#include "output.h"
#include "util/mount_table.h"

#include <algorithm>

namespace clustd::daemon {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

bool hasCgroupV2()
{
    return std::ranges::count(readMountTable(), "cgroup2"_ba, &MountEntry::fileSystemType) > 0;
}

} // namespace

QString whyNotSuspended(const config::Config &config)
{
    if (config.cluster.election != config::ElectionMode::Quorum)
        return u"only election: quorum can suspend a service"_s;
    if (QString why = drivers::whyDriversCannotSuspend(config.drivers); !why.isEmpty())
        return why;
    if (QString why = drivers::whyServicesCannotSuspend(config.drivers); !why.isEmpty())
        return why;
    const auto frozen = std::ranges::find_if(config.drivers, [](const drivers::DriverConfig &one) {
        return one.needsLease() && one.type->hasProcesses();
    });
    return frozen == config.drivers.end() || hasCgroupV2()
        ? QString()
        : frozen->name + u" cannot be suspended: this machine has no cgroup v2"_s;
}

void printSuspensionObstacle(const QString &why)
{
    if (!why.isEmpty())
        printNote(u"a network outage kills the service instead of suspending it, because "_s + why);
}

void printObstacleOfServices(const config::Config &config)
{
    if (config.cluster.election == config::ElectionMode::Quorum)
        printSuspensionObstacle(drivers::whyServicesCannotSuspend(config.drivers));
}

Duration toleratedStallOf(const config::Config &config)
{
    return config.timing.toleratedStall(whyNotSuspended(config).isEmpty());
}

QString tradeOffOf(const config::Config &config)
{
    if (config.cluster.election == config::ElectionMode::Naive)
        return {};
    return control::tradeOffText(
        config.timing.typicalFailover() / 1ms, toleratedStallOf(config) / 1ms);
}

} // namespace clustd::daemon
