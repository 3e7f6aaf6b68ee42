#include "config/config_differences.h"

#include "config/config_keys.h"
#include "drivers/chain/driver_changes.h"
#include "drivers/chain/suspension.h"
#include "drivers/check_only/check_settings.h"

#include <algorithm>

namespace clustd::config {

using namespace Qt::Literals::StringLiterals;

namespace {

QString describeDriverChange(
    const drivers::DriverChange &change, const Config &old, const Config &fresh)
{
    using drivers::DriverConfig;
    const auto before = std::ranges::find(old.drivers, change.name, &DriverConfig::name);
    const auto after = std::ranges::find(fresh.drivers, change.name, &DriverConfig::name);
    if (after == fresh.drivers.end())
        return toText(change.kind);
    if (before != old.drivers.end() && !isCheckOnly(*before) && isCheckOnly(*after))
        return u"now only checks: its service will be stopped, and clustd will not start it again"_s;
    if (std::ranges::any_of(
            old.drivers, [&after](const DriverConfig &mount) { return isRemount(mount, *after); }))
        return toText(change.kind) + u"; the drivers after this mount will be restarted with it"_s;
    return toText(change.kind);
}

} // namespace

QList<Difference> configDifferences(const Config &old, const Config &fresh)
{
    QList<Difference> found;
    const bool isOtherTiming = old.timing.failoverWithin != fresh.timing.failoverWithin;
    for (const KeyRow &row : keyTable()) {
        for (const Setting &setting : row.settings) {
            // Times that merely follow from failover_within are not worth a line each.
            if (!setting.change || (isOtherTiming && setting.key.startsWith(u"timing.")))
                continue;
            const QString what = setting.change(old, fresh);
            if (what.isEmpty())
                continue;
            const bool needsRestart = row.applies == KeyRow::AtStart;
            if (!found.isEmpty() && found.last().key == setting.key)
                found.last().needsRestart |= needsRestart;
            else
                found += {setting.key, what, needsRestart};
        }
    }
    const bool wasSuspended = old.cluster.election == ElectionMode::Quorum && !old.drivers.empty()
        && drivers::whyDriversCannotSuspend(old.drivers).isEmpty();
    for (const drivers::DriverChange &change : drivers::driverChanges(old.drivers, fresh.drivers)) {
        QString what = describeDriverChange(change, old, fresh);
        const auto driver
            = std::ranges::find(fresh.drivers, change.name, &drivers::DriverConfig::name);
        if (wasSuspended && driver != fresh.drivers.end()) {
            if (const QString why = drivers::whyDriversCannotSuspend({*driver}); !why.isEmpty())
                what
                    += u"; a network outage will now kill the service instead of suspending it, because "_s
                    + why;
        }
        found += {u"drivers."_s + change.name, what, false};
    }
    return found;
}

} // namespace clustd::config
