#include "drivers/systemd/unstarted_parts.h"

#include "drivers/systemd/gated_parts.h"
#include "util/shell_quoted.h"

#include <algorithm>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

QStringList startedBy(const QList<UnitProperties> &units)
{
    QStringList names = pulledInBy(units);
    for (const UnitProperties &unit : units) {
        for (const QString &property : {u"Triggers"_s, u"OnFailure"_s, u"OnSuccess"_s})
            names += listedIn(unit, property);
    }
    names.removeDuplicates();
    return names;
}

Finding unstartedPartWarning(const GatedPart &part, const QString &unitToStart)
{
    return {u"start gate"_s, Health::Warning,
        u"%1 stops with %2 (PartOf=), but nothing starts it on the master"_s.arg(
            part.unit.value(u"Id"_s), part.mainUnit),
        u"to start it with every future start of %1, run 'systemctl add-wants %2 %3' on every "
        u"machine"_s.arg(part.mainUnit, shellQuoted(part.mainUnit), shellQuoted(unitToStart))};
}

} // namespace

QList<Finding> warnAboutUnstartedParts(
    const QList<UnitProperties> &gated, QList<GatedPart> parts, const UnitQuery &show)
{
    // The search follows the dependencies forwards, because systemd does not list an unloaded unit
    // among the starters of a part.
    QStringList reached;
    QList<UnitProperties> units = gated;
    while (!units.isEmpty()) {
        QStringList names = startedBy(units);
        names.removeIf([&reached](const QString &name) { return reached.contains(name); });
        reached += names;
        parts.removeIf(
            [&names](const GatedPart &part) { return names.contains(part.unit.value(u"Id"_s)); });
        if (parts.isEmpty())
            return {};
        const Result<QList<UnitProperties>> shown = show(names);
        if (!shown)
            return {};
        units = *shown;
    }
    QList<Finding> warnings;
    for (const GatedPart &part : std::as_const(parts)) {
        // The remedy must start the trigger of a job, because the job would run at every failover.
        const QString trigger = listedIn(part.unit, u"TriggeredBy"_s).value(0);
        const bool hasTriggerWarning = std::ranges::any_of(parts,
            [&trigger](const GatedPart &other) { return other.unit.value(u"Id"_s) == trigger; });
        if (!hasTriggerWarning)
            warnings += unstartedPartWarning(
                part, trigger.isEmpty() ? part.unit.value(u"Id"_s) : trigger);
    }
    return warnings;
}

QList<Finding> findUnstartedParts(const ConfiguredUnits &units, const QStringList &foreignUnits)
{
    // The driver's own check reports a systemd that does not answer.
    const auto gated = showUnitsWithJobs(units.gated).value_or(QList<UnitProperties>());
    const auto parts = findGatedParts(gated, units.ungated + foreignUnits, installedGates());
    return warnAboutUnstartedParts(gated, parts.value_or(QList<GatedPart>()), showUnits);
}

} // namespace clustd::drivers
