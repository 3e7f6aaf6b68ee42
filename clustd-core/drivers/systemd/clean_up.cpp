#include "drivers/systemd/clean_up.h"

#include "drivers/systemd/systemd_settings.h"

#include <QRegularExpression>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

/// Whether the kill of a Quadlet unit ends its container, and the next start replaces the remains.
/// A fixed address stays in the container's network namespace until the container is removed.
bool isReplaceableQuadlet(const UnitState &unit)
{
    static const QRegularExpression fixedAddress(uR"( --(ip6?|mac-address)[ =]|[:,](ip6?|mac)=)"_s);
    const QString start = unit.list(u"ExecStart"_s).value(0);
    return unit.text(u"SourcePath"_s).endsWith(u".container") && start.contains(u" --replace")
        && start.contains(u" --cgroups=split") && !start.contains(fixedAddress);
}

} // namespace

bool hasEssentialCleanUp(const UnitState &unit, bool isDeclaredDispensable)
{
    static const QRegularExpression removal(uR"(^\S*/podman( \S+)* rm( -v)? -f -i \S+$)"_s);
    QStringList commands = unit.list(u"ExecStopPost"_s);
    // Quadlet appends its command to those of the user.
    if (!commands.isEmpty() && isReplaceableQuadlet(unit) && commands.last().contains(removal))
        commands.removeLast();
    return !isDeclaredDispensable && !commands.isEmpty();
}

QList<Finding> examineCleanUp(const DriverConfig &driver, const QList<UnitState> &units)
{
    QList<Finding> findings;
    const bool isDispensable = driver.own.as<SystemdSettings>().isCleanUpDispensable;
    for (const UnitState &unit : units) {
        if (driver.needsLease() && hasEssentialCleanUp(unit, isDispensable))
            findings += {u"driver"_s, Health::Warning,
                u"%1: a fence waits for the ExecStopPost= of %2, and triggers last_resort if that "
                u"command is late"_s.arg(driver.name, unit.unit()),
                u"if it releases nothing that the next master needs, such as an address or a "
                u"mount, add 'cleanup: dispensable' to the driver"_s};
    }
    return findings;
}

} // namespace clustd::drivers
