#include "drivers/chain/driver_changes.h"

#include "drivers/contract/mount_provider.h"
#include "util/find_by.h"

#include <algorithm>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

QString toText(DriverChange::Kind kind)
{
    switch (kind) {
    case DriverChange::Kind::Added:
        return u"is new: it will be started"_s;
    case DriverChange::Kind::Removed:
        return u"was removed: it will be stopped"_s;
    case DriverChange::Kind::Restarted:
        return u"has changed: it will be restarted where it is running"_s;
    case DriverChange::Kind::Moved:
        return u"has a new run_on: it will be stopped, then started on the matching machines"_s;
    case DriverChange::Kind::Adjusted:
        return u"is updated without a restart"_s;
    }
    return {};
}

bool goesOn(const DriverConfig &old, const DriverConfig &fresh)
{
    return old.name == fresh.name && old.type == fresh.type && old.runOn == fresh.runOn
        && old.type->isSameService(old.own, fresh.own);
}

bool isRemount(const DriverConfig &old, const DriverConfig &fresh)
{
    const QString path = providedMount(old);
    return !path.isEmpty() && path == providedMount(fresh) && old.onFailure == OnFailure::Handover
        && !goesOn(old, fresh);
}

QList<DriverChange> driverChanges(
    const std::vector<DriverConfig> &old, const std::vector<DriverConfig> &fresh)
{
    using Kind = DriverChange::Kind;
    QList<DriverChange> changes;
    for (const DriverConfig &driver : fresh) {
        const DriverConfig *before = findBy(old, &DriverConfig::name, driver.name);
        if (before == nullptr)
            changes += {driver.name, Kind::Added};
        else if (before->runOn != driver.runOn)
            changes += {driver.name, Kind::Moved};
        else if (!goesOn(*before, driver))
            changes += {driver.name, Kind::Restarted};
        else if (*before != driver)
            changes += {driver.name, Kind::Adjusted};
    }
    for (const DriverConfig &driver : old) {
        if (findBy(fresh, &DriverConfig::name, driver.name) == nullptr)
            changes += {driver.name, Kind::Removed};
    }
    return changes;
}

std::vector<DriverConfig> both(
    std::vector<DriverConfig> old, const std::vector<DriverConfig> &fresh)
{
    for (const DriverConfig &driver : fresh) {
        if (std::find(old.begin(), old.end(), driver) == old.end())
            old.push_back(driver);
    }
    return old;
}

} // namespace clustd::drivers
