#include "drivers/systemd/wrapper_unit.h"

#include "drivers/contract/system_programs.h"
#include "drivers/systemd/unit_names.h"

#include <QRegularExpression>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

/// @param properties one or more dependency types, separated by commas
QStringList relatedServices(const QString &unit, const QString &properties)
{
    // systemctl quotes the names that contain a backslash.
    QStringList units = unitProperty(unit, properties)
                            .remove(u'"')
                            .replace(u"\\\\"_s, u"\\"_s)
                            .simplified()
                            .split(u' ');
    units.removeIf([](const QString &name) { return !name.endsWith(u".service"); });
    units.removeDuplicates();
    units.sort();
    return units;
}

} // namespace

QString unitProperty(const QString &unit, const QString &property)
{
    return systemctl({u"show"_s, u"--property="_s + property, u"--value"_s, u"--"_s, unit})
        .value_or(QString());
}

QStringList unitsBehind(const QString &unit)
{
    static const QRegularExpression onlyTrue(uR"(^\{ path=(\S*/)?(true|echo) ;[^\n]*$)"_s);
    if (unitNameFault(fullUnitName(unit)))
        return {unit};
    if (unitProperty(unit, u"ExecStart"_s).contains(onlyTrue)) {
        const QString other
            = unitProperty(unit, u"ExecStartPre,ExecStartPost,ExecStop,ExecStopPost"_s);
        const QStringList wanted = relatedServices(unit, u"Wants,Requires,BindsTo"_s);
        QStringList parts = relatedServices(unit, u"ConsistsOf,BoundBy"_s);
        parts.removeIf([&wanted](const QString &part) {
            return !wanted.contains(part) && unitProperty(part, u"ActiveState"_s) != u"active";
        });
        if (!parts.isEmpty() && (other.isEmpty() || other.contains(onlyTrue)))
            return parts;
    }
    // Disabling a unit removes its aliases.
    const QString id = unitProperty(unit, u"Id"_s);
    return {unitNameFault(id) || id == fullUnitName(unit) ? unit : id};
}

QString soleWrapperOf(const QString &unit)
{
    for (const QString &starter : relatedServices(unit, u"WantedBy,RequiredBy"_s)) {
        if (unitsBehind(starter) == QStringList{unit})
            return starter;
    }
    return {};
}

} // namespace clustd::drivers
