#include "config/config_differences.h"

#include "config/config_keys.h"
#include "drivers/chain/driver_changes.h"
#include "drivers/chain/suspension.h"

#include <algorithm>

namespace clustd::config {

using namespace Qt::Literals::StringLiterals;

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
        QString what = toText(change.kind);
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
