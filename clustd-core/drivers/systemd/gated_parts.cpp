#include "drivers/systemd/gated_parts.h"

#include <algorithm>
#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

QStringList unitIdsOf(const QList<UnitProperties> &units)
{
    QStringList ids;
    ids.reserve(units.size());
    for (const UnitProperties &unit : units)
        ids += unit.value(u"Id"_s);
    return ids;
}

/// Maps each of @p mainUnits to itself, and each direct or indirect part to its main unit.
QMap<QString, QString> mapToMainUnits(
    const QStringList &mainUnits, const QList<UnitProperties> &candidates)
{
    QMap<QString, QString> members;
    for (const QString &id : mainUnits)
        members.insert(id, id);
    for (qsizetype known = 0; known < members.size();) {
        known = members.size();
        for (const UnitProperties &unit : candidates) {
            // systemd lists dependencies in no fixed order, but a gate's text must be stable.
            QStringList wholes = listedIn(unit, u"PartOf"_s);
            wholes.sort();
            for (const QString &whole : std::as_const(wholes)) {
                if (members.contains(whole) && !members.contains(unit.value(u"Id"_s)))
                    members.insert(unit.value(u"Id"_s), members.value(whole));
            }
        }
    }
    return members;
}

} // namespace

QList<GatedPart> selectGatedParts(const QList<UnitProperties> &gated,
    const QList<UnitProperties> &candidates, const QList<UnitProperties> &others)
{
    const QStringList mainUnits = unitIdsOf(gated);
    // systemd unloads an idle unit, and then no longer lists it among the starters of a part.
    const QStringList excluded = mainUnits + unitIdsOf(others) + pulledInBy(others);
    QList<UnitProperties> remaining = candidates;
    remaining.removeIf(
        [&](const UnitProperties &unit) { return excluded.contains(unit.value(u"Id"_s)); });
    std::ranges::sort(
        remaining, {}, [](const UnitProperties &unit) { return unit.value(u"Id"_s); });
    QMap<QString, QString> members;
    // A target does not need a part. It would only start that part at boot, beside the master's.
    const auto isNeededElsewhere = [&members](const UnitProperties &unit) {
        return std::ranges::any_of(startersOf(unit) + listedIn(unit, u"TriggeredBy"_s),
            [&members](const QString &starter) {
                return !members.contains(starter) && !starter.endsWith(u".target");
            });
    };
    do
        members = mapToMainUnits(mainUnits, remaining);
    while (remaining.removeIf(isNeededElsewhere) > 0);
    QList<GatedPart> parts;
    for (const UnitProperties &unit : std::as_const(remaining)) {
        const QString id = unit.value(u"Id"_s);
        if (members.contains(id) && (id.endsWith(u".service") || id.endsWith(u".timer")))
            parts += GatedPart{unit, members.value(id)};
    }
    return parts;
}

Result<QList<GatedPart>> findGatedParts(
    const QList<UnitProperties> &gated, const QStringList &otherUnits, const GateTexts &installed)
{
    QStringList seen = unitIdsOf(gated);
    QStringList pending;
    for (const UnitProperties &unit : gated)
        pending += listedIn(unit, u"ConsistsOf"_s);
    // ConsistsOf= lacks a part that systemd has unloaded, which must keep its gate.
    for (auto gate = installed.begin(); gate != installed.end(); ++gate) {
        if (seen.contains(mainUnitOfGate(gate.value())))
            pending += gate.key();
    }
    QList<UnitProperties> candidates;
    while (!pending.isEmpty()) {
        pending.removeDuplicates();
        pending.removeIf([&seen](const QString &name) { return seen.contains(name); });
        seen += pending;
        const auto shown = showUnits(std::exchange(pending, {}));
        if (!shown)
            return fail(shown.error());
        candidates += *shown;
        for (const UnitProperties &unit : *shown)
            pending += listedIn(unit, u"ConsistsOf"_s);
    }
    if (candidates.isEmpty())
        return QList<GatedPart>();
    const auto others = showUnitsWithJobs(otherUnits);
    if (!others)
        return fail(others.error());
    // A part of two instances' units stays with the instance that has gated it first.
    const QStringList otherIds = unitIdsOf(*others);
    const QStringList ownIds = unitIdsOf(gated);
    candidates.removeIf([&](const UnitProperties &unit) {
        const QString mainUnit = mainUnitOfGate(installed.value(unit.value(u"Id"_s)));
        return otherIds.contains(mainUnit) && !ownIds.contains(mainUnit);
    });
    return selectGatedParts(gated, candidates, *others);
}

} // namespace clustd::drivers
